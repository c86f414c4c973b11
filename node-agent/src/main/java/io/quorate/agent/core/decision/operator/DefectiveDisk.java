package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.CatchUpTime;
import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.decision.GivingWay;
import io.quorate.agent.core.decision.PortEvidence;
import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DiskWork;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerVersion;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * Decides whether a primary {@linkplain GivingWay gives way} because of its disk. That needs positive evidence of a defect, because
 * load would follow the clients to the next primary. This class has no side effects.
 */
public final class DefectiveDisk {
    /** Earlier versions copy a logical slot only from time to time, so only a switchover is certain to keep its position. */
    private static final int FAILOVER_SLOTS_VERSION = 170_000;

    private DefectiveDisk() {}

    /** Returns true if the limits that only the primary can check, outside its control loop, hold in this epoch. */
    public static boolean isClearedToGiveWay(Latencies own, ClusterState state) {
        return own.workload().mayGiveWayIn().equals(Optional.of(state.lastEpoch()));
    }

    /** Returns true if this node should kill its server now, given the statuses of all nodes. */
    public static boolean shouldGiveWay(NodeView node, ClusterView cluster) {
        return node.server().process() == ServerProcess.PRIMARY
                && cluster.primary().equals(Optional.of(node.self()))
                && isClearedToGiveWay(cluster.latencies(node.self()), cluster.state())
                && obstacle(cluster, node.self()).isEmpty()
                && GivingWay.successor(node)
                        .filter(next -> isGoodSuccessor(cluster, next))
                        .isPresent();
    }

    /** Returns why the primary's slow disk is left to the operator, as far as every node can know it. */
    public static Optional<String> obstacle(ClusterView view, NodeId primary) {
        return missingEvidence(view, primary)
                .or(() -> DegradedSwitchover.obstacle(view, primary))
                .or(() -> failoverObstacle(view, primary));
    }

    private static Optional<String> missingEvidence(ClusterView view, NodeId primary) {
        Optional<DiskWork> work = view.latencies(primary).workload().disks();
        if (work.isEmpty()) {
            return Optional.of("it is unknown how busy its disks are");
        }
        return switch (work.get().verdict()) {
            case SATURATED -> Optional.of("its disks are saturated");
            case THROTTLED -> Optional.of("a control group limits the server's I/O");
            case INCONCLUSIVE -> Optional.of("the kernel's counters have not shown a defect for 20 s");
            case DEFECTIVE ->
                ClusterConditions.when(
                        !DegradedSwitchover.has(view, primary, Degradation.Resource.WAL_DISK),
                        "the other disks are not known to be faster");
        };
    }

    private static Optional<String> failoverObstacle(ClusterView view, NodeId primary) {
        ClusterState state = view.state();
        if (state.settings().isAsync() || state.activeSettings().isAsync()) {
            return Optional.of("it could lose commits with durability async");
        }
        Optional<PortReport> own = view.fresh(primary).flatMap(NodeStatus::ports);
        if (own.flatMap(PortReport::gaveWay).isPresent()) {
            return Optional.of("a blocked port caused one less than 10 minutes ago");
        }
        Candidacy election = Candidacy.of(view);
        boolean hasSuccessor = election.choice()
                .chosen()
                .filter(next -> isGoodSuccessor(view, next.node()))
                .isPresent();
        return ClusterConditions.when(state.switchover().isPresent(), "a switchover is in progress")
                .or(() -> ClusterConditions.when(
                        !PortEvidence.answersLocally(view, primary), "the primary is overloaded"))
                .or(() -> logicalSlot(view, primary))
                .or(() -> election.candidates().stream()
                        .flatMap(each -> SlotProtection.obstacle(view, each.node()).stream())
                        .findFirst())
                .or(() -> ClusterConditions.when(!hasSuccessor, "no fast standby is certain to be elected"))
                .or(() -> election.candidates().stream()
                        .map(Promise::node)
                        .filter(node -> !isPassedOver(view, election, node))
                        .flatMap(node -> obstacleIfElected(view, node).stream())
                        .findFirst());
    }

    /** Returns true if a better standby is elected, whatever their WAL positions are at the moment of the kill. */
    private static boolean isPassedOver(ClusterView view, Candidacy election, NodeId node) {
        boolean isImpaired =
                PortEvidence.seemsBlocked(view, node) || Unfitness.in(view).isLessFit(node);
        return election.isLastResort(node) || (isImpaired && Candidacy.isNotNeeded(view.state(), node));
    }

    private static Optional<String> obstacleIfElected(ClusterView view, NodeId node) {
        return ClusterConditions.when(
                        !isGoodSuccessor(view, node),
                        node + " could be elected, and is not known to be fast and healthy")
                .or(() -> CatchUpTime.obstacle(view, node));
    }

    private static Optional<String> logicalSlot(ClusterView view, NodeId primary) {
        boolean hasFailoverSlots = view.fresh(primary)
                .filter(status -> ServerVersion.number(status.postgresVersion()) >= FAILOVER_SLOTS_VERSION)
                .isPresent();
        return SlotProtection.onPrimary(view).slots().stream()
                .filter(slot -> !hasFailoverSlots && !slot.plugin().isEmpty())
                .map(slot -> "the consumer of logical slot " + slot.name() + " could miss changes before PostgreSQL 17")
                .findFirst();
    }

    private static boolean isGoodSuccessor(ClusterView view, NodeId next) {
        boolean isReachable = !PortEvidence.reachingNodes(view, next).isEmpty() && !PortEvidence.isBlocked(view, next);
        boolean isFast =
                view.latencies(next).walDisk().filter(Degradation::isFast).isPresent()
                        && !Degradation.isLikely(view, next);
        return isReachable
                && isFast
                && DiskSwitchover.isSound(view, next)
                && !Unfitness.in(view).isLessFit(next)
                && DegradedSwitchover.hasFastStandbys(view, next);
    }
}
