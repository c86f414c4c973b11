package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.MissingVolumes;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Determines which nodes a standby may be cloned from. */
public final class CloneSources {
    private static final Set<ProblemCode> CANNOT_STREAM =
            Set.of(ProblemCode.WAL_DIVERGED, ProblemCode.WAL_REMOVED, ProblemCode.ARCHIVE_CATCH_UP);

    private CloneSources() {}

    /** Returns the usable standbys, those that have replayed the most WAL first. An intact primary in the target's site is better than any remote standby. */
    public static List<NodeId> standbys(ClusterView view, NodeId target) {
        Layout layout = view.state().layout();
        boolean isPrimaryNear = view.holder()
                .filter(primary -> !view.isDamaged(primary) && layout.isInSite(primary, layout.siteOf(target)))
                .isPresent();
        return view.dataMembersExcept(view.holder()).stream()
                .map(Member::id)
                .filter(node -> !isPrimaryNear || !layout.areRemote(node, target))
                .filter(node ->
                        !view.isDamaged(node) && refusal(view, target, node).isEmpty())
                .filter(node ->
                        view.fresh(node).filter(MissingVolumes::lacksVolume).isEmpty())
                .sorted(Comparator.comparing((NodeId node) ->
                                view.fresh(node).flatMap(NodeStatus::replayLsn).orElse(new Lsn(0)))
                        .reversed())
                .toList();
    }

    /** Returns why the target cannot be cloned from the source, or empty if it can. */
    public static Optional<String> refusal(ClusterView view, NodeId target, NodeId source) {
        if (view.state().isFollowing() && source.equals(Source.NODE)) {
            return Optional.empty();
        }
        List<String> others = view.dataMembersExcept(Optional.of(target)).stream()
                .map(member -> member.id().name())
                .toList();
        if (!others.contains(source.name())) {
            return Optional.of("invalid value \"" + source
                    + "\" for --from: expected backup or one of the other data nodes " + String.join(", ", others));
        }
        if (view.holder().equals(Optional.of(source))) {
            return Optional.empty();
        }
        return obstacle(view, source).map(why -> source + " cannot be cloned because " + why);
    }

    /**
     * Returns true if the standby was up to date a moment ago and is connecting to the primary. A standby can do that just
     * before a rebuild, because the primary may end all WAL senders when the target leaves the synchronous standbys.
     */
    private static boolean isReconnecting(ClusterView view, NodeId standby) {
        boolean isSynchronous = view.state()
                .established()
                .filter(sync -> sync.members().containsKey(standby))
                .isPresent();
        return view.lagOf(standby)
                        .filter(lag -> isSynchronous || lag <= StandbySelection.CAUGHT_UP_LAG_BYTES)
                        .isPresent()
                && view.fresh(standby)
                        .filter(status -> status.state() == NodeState.CATCHING_UP
                                && status.upstream().equals(view.followed()))
                        .filter(status -> status.remarks()
                                .cause()
                                .map(Remark::code)
                                .filter(CANNOT_STREAM::contains)
                                .isEmpty())
                        .isPresent();
    }

    private static Optional<String> obstacle(ClusterView view, NodeId standby) {
        if (!view.streamsFromPrimary(standby) && !isReconnecting(view, standby)) {
            return Optional.of("it is not streaming from the primary");
        }
        if (view.isDamaged(standby) && view.holder().filter(view::isDamaged).isEmpty()) {
            return Optional.of("it has damaged table or index files");
        }
        NodeStatus status = view.fresh(standby).orElseThrow();
        if (status.leavesSync() || status.isInMaintenance()) {
            return Optional.of("it is in maintenance, or is about to be stopped or rebuilt");
        }
        if (status.state() == NodeState.STREAMING && !status.admitsClients().orElse(true)) {
            return Optional.of("it rejects clients, and therefore closes its PostgreSQL port");
        }
        return status.replayPaused() || status.replayDelay().isPresent()
                ? Optional.of("its WAL replay is paused or delayed")
                : Optional.empty();
    }
}
