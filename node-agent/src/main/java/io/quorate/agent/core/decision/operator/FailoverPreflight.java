package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.MissingVolumes;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Implements rule O02, which checks whether an operator may fail over to a node without the cooperation of the old
 * primary.
 */
public final class FailoverPreflight {
    private static final Conditions<Target> TARGET = ClusterConditions.ANY_CHANGE
            .after(ClusterConditions.NOT_STANDBY_CLUSTER)
            .<Target>within(Target::view)
            .and(Condition.single(
                    "the target does not hold the lease",
                    target -> ClusterConditions.when(holdsLease(target), target.node() + " already holds the lease")))
            .and(Condition.single(
                    "the lease holder is not a healthy primary, or the target keeps commits that the primary lacks",
                    FailoverPreflight::healthy))
            .and(Target.NO_MAINTENANCE_REQUESTED)
            .and(new Condition<>(
                    "the target can be promoted: it runs PostgreSQL with this cluster's data, is reachable and replays WAL, and its agent reports no obstacle; its priority and any missing WAL are ignored",
                    target -> target.obstacles(obstacle -> !obstacle.isWaivable() && !holdsLease(target))));

    static final List<Conditions<?>> CONDITIONS = List.of(TARGET);

    private FailoverPreflight() {}

    /**
     * Checks a manual failover to the given node.
     *
     * @param target a cluster member
     */
    public static Preflight check(ClusterView view, NodeId target) {
        List<String> refusals = TARGET.refusals(Target.of(view, target));
        return refusals.isEmpty()
                ? new Preflight.Ready(view.holder(), target, findings(view, target))
                : new Preflight.Refused(refusals);
    }

    private static boolean holdsLease(Target target) {
        return target.view().holder().equals(Optional.of(target.node()));
    }

    private static Optional<String> healthy(Target target) {
        return target.view()
                .holder()
                .filter(holder -> !holdsLease(target)
                        && isHealthy(target.view(), holder)
                        && !keepsLostCommits(target.view(), target.node()))
                .map(holder -> holder + " is a healthy primary: use a switchover instead, which loses no data");
    }

    /** Returns true for a node to which no switchover is possible, because it has another history. */
    private static boolean keepsLostCommits(ClusterView view, NodeId node) {
        return view.state().formatVersion() >= Acknowledgements.FORMAT
                && view.fresh(node).filter(NodeStatus::isRewindRefused).isPresent();
    }

    private static boolean isHealthy(ClusterView view, NodeId holder) {
        return view.fresh(holder)
                .filter(status -> status.role() == NodeRole.PRIMARY && status.state() == NodeState.RUNNING)
                .isPresent();
    }

    private static List<String> findings(ClusterView view, NodeId target) {
        String old = view.holder()
                .map(node -> isHealthy(view, node)
                        ? node + " is the primary and will be stopped: all its commits since it left the history of "
                                + target + " will be lost"
                        : node + " holds the lease but is not a healthy primary: its lease must end first")
                .orElse("no node holds the lease");
        String position = view.fresh(target)
                .flatMap(NodeStatus::lsn)
                .map(lsn -> "its WAL ends at " + lsn)
                .orElse("its WAL position is unknown");
        Stream<String> always = Stream.of(
                old, target + " is reachable; " + position, "writes that exist only on another node will be lost");
        Optional<String> volume = view.fresh(target)
                .filter(MissingVolumes::lacksVolume)
                .map(
                        status -> target
                                + " lacks a volume: the tables on that volume cannot be read, and can be overwritten on the nodes that still have them");
        return Stream.of(always, volume.stream(), FitnessProblems.exclusion(view, target).stream())
                .flatMap(each -> each)
                .toList();
    }
}
