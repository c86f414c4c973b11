package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.LastCopy;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.WalPosition;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Derives the latest acknowledged position that this node's WAL contains. It is always the end of a complete record, because
 * a promotion discards an incomplete one. Confined to the loop thread.
 */
final class AcknowledgementTracker {
    /** PostgreSQL flushes and sends a part of a record only up to a page boundary, and no WAL page is smaller than this. */
    private static final int MIN_PAGE_BYTES = 1024;

    private static final int MAX_RECORD_ENDS = 1000;

    /** The observed ends of records on the timeline of {@link #sampled} that are not acknowledged yet. */
    private final NavigableSet<Lsn> recordEnds = new TreeSet<>();

    private Optional<Promotion> sampled = Optional.empty();

    /** Returns the flush record with a later acknowledged position, if there is one. */
    Optional<FlushedWal> next(NodeView view) {
        Optional<Promotion> promotion = view.server()
                .position()
                .flatMap(end -> view.state().history().stream()
                        .filter(each -> each.timeline().equals(end.timeline()))
                        .findFirst());
        boolean isRecordable = view.isCaughtUp() && view.state().formatVersion() >= Acknowledgements.FORMAT;
        boolean hasClusterData =
                view.server().systemIdentifier().equals(view.state().systemIdentifier());
        if (promotion.isEmpty() || !isRecordable || !hasClusterData) {
            return Optional.empty();
        }
        Optional<AcknowledgedWal> known = LastCopy.acknowledged(view);
        return (view.server().process() == ServerProcess.PRIMARY
                        ? ofPrimary(view, promotion.get())
                        : ofStandby(view, promotion.get()))
                .filter(lsn -> lsn.isAfter(promotion.get().forkLsn()))
                .map(lsn -> AcknowledgedWal.after(promotion.get(), lsn)
                        .under(view.state().policies().activeNumber()))
                .filter(next -> known.filter(before -> before.position().reaches(next.position()))
                        .isEmpty())
                .flatMap(next -> view.memory()
                        .flushedWal()
                        .filter(flushed -> flushed.appliesTo(view.server()))
                        .map(flushed -> flushed.withAcknowledged(next)));
    }

    /**
     * Requires the standbys of both PostgreSQL's setting and the record in the Raft log. They differ while the synchronous
     * standbys change, and an election is certain to find only the WAL that satisfies both.
     */
    private Optional<Lsn> ofPrimary(NodeView view, Promotion promotion) {
        ClusterState state = view.state();
        Replication replication = view.server().replication();
        Optional<SyncReplication> record =
                state.established().filter(sync -> sync.holder().equals(view.self()));
        boolean isSynchronous =
                replication.configured().isPresent() && !state.activeSettings().isAsync();
        boolean isCurrentPrimary = state.primary().equals(Optional.of(promotion));
        if (record.isEmpty() || !isSynchronous || !isCurrentPrimary) {
            return Optional.empty();
        }
        if (!sampled.equals(Optional.of(promotion))) {
            sampled = Optional.of(promotion);
            recordEnds.clear();
        }
        replication.recordEnd().filter(_ -> recordEnds.size() < MAX_RECORD_ENDS).ifPresent(recordEnds::add);
        SyncSet configured = replication.configured().get();
        Lsn flushed = view.server().position().orElseThrow().lsn();
        Optional<Lsn> confirmed = Stream.concat(
                        Stream.of(flushed),
                        replication.standbys().stream().flatMap(standby -> standby.flushed().stream()))
                .filter(lsn -> !lsn.isAfter(flushed))
                .filter(lsn -> {
                    Set<NodeId> copies = replication.confirmed(promotion.epoch(), lsn);
                    return copies.stream()
                                            .filter(configured.standbys()::contains)
                                            .count()
                                    >= configured.acknowledgements()
                            && copies.stream()
                                            .filter(record.get().members()::containsKey)
                                            .count()
                                    >= record.get().copies();
                })
                .max(Comparator.naturalOrder());
        Optional<Lsn> end = confirmed.flatMap(
                lsn -> isRecordEnd(lsn) ? Optional.of(lsn) : Optional.ofNullable(recordEnds.floor(lsn)));
        end.ifPresent(lsn -> recordEnds.headSet(lsn).clear());
        return end;
    }

    /** Takes the primary's position, or as much of it as has arrived. The record of a lost history is never replaced. */
    private static Optional<Lsn> ofStandby(NodeView view, Promotion promotion) {
        if (view.server().process() != ServerProcess.IN_RECOVERY
                || LastCopy.kept(view).isPresent()
                || LastCopy.hasAmbiguousTimeline(view)) {
            return Optional.empty();
        }
        Lsn own = view.server().position().orElseThrow().lsn();
        Optional<WalPosition> reported = Optional.ofNullable(view.others().get(promotion.holder()))
                .map(SeenStatus::status)
                .filter(status -> status.role() == NodeRole.PRIMARY)
                .flatMap(status -> status.acknowledged());
        return Stream.concat(view.state().acknowledgements().position().stream(), reported.stream())
                .filter(position -> position.timeline().equals(promotion.timeline()))
                .map(WalPosition::lsn)
                .max(Comparator.naturalOrder())
                .flatMap(lsn -> lsn.isAfter(own)
                        ? Optional.of(own)
                                .filter(AcknowledgementTracker::isRecordEnd)
                                .or(view.server()::replayLsn)
                        : Optional.of(lsn));
    }

    private static boolean isRecordEnd(Lsn flushed) {
        return flushed.value() % MIN_PAGE_BYTES != 0;
    }
}
