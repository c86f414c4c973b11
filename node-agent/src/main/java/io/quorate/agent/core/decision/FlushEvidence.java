package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Shows that this node's data directory has flushed its WAL up to a position. If its recovery ends earlier, its storage
 * has lost WAL.
 *
 * @param source names the origin of the evidence for operators
 */
public record FlushEvidence(WalPosition position, String source) {
    private static final String RAFT_LOG = "the Raft log";

    /**
     * Collects the evidence about the current incarnation of the data directory.
     *
     * @param responses the positions that the standbys have just returned; see {@link #latestOwnTimeline}
     * @param statuses the current statuses of the other nodes, which count in addition to those of the view
     */
    public static List<FlushEvidence> of(
            NodeView view, Map<NodeId, WalPosition> responses, Map<NodeId, SeenStatus> statuses) {
        ClusterState state = view.state();
        List<FlushEvidence> all = new ArrayList<>();
        ownRecord(view).ifPresent(own -> all.add(new FlushEvidence(own.position(), "its own agent")));
        state.lease()
                .filter(lease -> isThisData(view, lease.holder(), lease.incarnation()))
                .flatMap(Lease::completeness)
                .ifPresent(elected -> all.add(new FlushEvidence(elected.position(), RAFT_LOG)));
        state.vacancy()
                .flatMap(last -> last.completeness()
                        .filter(elected -> isThisData(view, last.lastHolder(), Optional.of(elected.incarnation()))))
                .ifPresent(elected -> all.add(new FlushEvidence(elected.position(), RAFT_LOG)));
        ownTimeline(view)
                .ifPresent(own -> recordedPositions(state)
                        .filter(position -> position.timeline().equals(own))
                        .forEach(position -> all.add(new FlushEvidence(position, RAFT_LOG))));
        latestOwnTimeline(view)
                .ifPresent(own -> standbyPositions(view, responses, statuses)
                        .filter(standby -> standby.position.timeline().equals(own))
                        .forEach(all::add));
        return all;
    }

    /**
     * Returns the cluster's latest timeline if this data directory was its primary. A primary sends only flushed WAL,
     * so every standby's position on that timeline is evidence.
     */
    public static Optional<Timeline> latestOwnTimeline(NodeView view) {
        return ownTimeline(view)
                .filter(own -> view.state().walHistory().newest().equals(Optional.of(own)));
    }

    /** Returns the last timeline on which this incarnation is known to have been the primary. */
    private static Optional<Timeline> ownTimeline(NodeView view) {
        Optional<Timeline> observed = ownRecord(view).flatMap(FlushedWal::ownTimeline);
        Optional<Epoch> established = view.state()
                .sync()
                .filter(record -> isThisData(view, record.holder(), Optional.of(record.incarnation())))
                .map(SyncReplication::epoch);
        return view.state().history().stream()
                .filter(promotion -> promotion.holder().equals(view.self()))
                .filter(promotion -> observed.equals(Optional.of(promotion.timeline()))
                        || established.equals(Optional.of(promotion.epoch())))
                .map(Promotion::timeline)
                .reduce((earlier, later) -> later);
    }

    private static Optional<FlushedWal> ownRecord(NodeView view) {
        return view.memory().flushedWal().filter(flushed -> flushed.appliesTo(view.server()));
    }

    private static boolean isThisData(NodeView view, NodeId node, Optional<Incarnation> incarnation) {
        return node.equals(view.self())
                && incarnation.isPresent()
                && incarnation.equals(view.server().incarnation());
    }

    /** Returns the position of the last primary's last renewal, and the fork of each promotion on both of its timelines. */
    private static Stream<WalPosition> recordedPositions(ClusterState state) {
        Optional<WalPosition> renewed = state.lease()
                .flatMap(Lease::position)
                .or(() -> state.lease()
                        .flatMap(Lease::predecessor)
                        .or(state::vacancy)
                        .flatMap(Vacancy::position));
        // A promotion in the epoch of a restore or an upgrade may belong to the replaced data.
        Stream<WalPosition> starts = state.history().stream()
                .filter(promotion -> state.lastReplacement()
                        .filter(last -> last.epoch().compareTo(promotion.epoch()) >= 0)
                        .isEmpty())
                .map(promotion -> new WalPosition(promotion.timeline(), promotion.forkLsn()));
        return Stream.concat(
                Stream.concat(renewed.stream(), starts),
                state.history().stream()
                        .map(promotion -> new WalPosition(promotion.parentTimeline(), promotion.forkLsn())));
    }

    /** Returns the responses together with the reported positions, which remain evidence however old they are. */
    private static Stream<FlushEvidence> standbyPositions(
            NodeView view, Map<NodeId, WalPosition> responses, Map<NodeId, SeenStatus> statuses) {
        Stream<Map.Entry<NodeId, WalPosition>> reported = Stream.of(view.others(), statuses)
                .flatMap(each -> new TreeMap<>(each).values().stream())
                .map(SeenStatus::status)
                .filter(status -> status.role() == NodeRole.STANDBY
                        && status.systemIdentifier().equals(view.server().systemIdentifier()))
                .flatMap(status -> status
                        .timeline()
                        .flatMap(timeline ->
                                status.lsn().map(lsn -> Map.entry(status.node(), new WalPosition(timeline, lsn))))
                        .stream());
        // An operator may have written to a server that is in maintenance mode.
        return Stream.concat(responses.entrySet().stream(), reported)
                .distinct()
                .filter(standby -> !view.state().isInMaintenance(standby.getKey()))
                // The timeline of a node with a lost history can have the same number but other contents.
                .filter(standby -> !view.state().acknowledgements().keptBy().contains(standby.getKey()))
                .map(standby -> new FlushEvidence(standby.getValue(), "standby " + standby.getKey()));
    }
}
