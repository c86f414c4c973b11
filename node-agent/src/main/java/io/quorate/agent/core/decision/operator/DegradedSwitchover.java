package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.decision.PortEvidence;
import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.Workload;
import io.quorate.common.OperationKind;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Decides whether a primary with a bad link or a blocked port should hand over, and to which standby. {@link DefectiveDisk} shares the
 * obstacles. This class has no side effects. */
public final class DegradedSwitchover {
    /** The operations whose load can explain a slow link, and which a switchover would interrupt. */
    private static final Set<OperationKind> LOADS = Set.of(
            OperationKind.BACKUP,
            OperationKind.DUMP,
            OperationKind.VERIFICATION,
            OperationKind.REINIT,
            OperationKind.ANALYZE);

    private DegradedSwitchover() {}

    /** Returns the target if this node is the primary and should hand over by itself. */
    public static Optional<NodeId> target(ClusterView given, NodeId self) {
        ClusterView view = given.toleratingGaps();
        return view.primary().equals(Optional.of(self))
                        && isNeeded(view, self)
                        && networkObstacle(view, self).isEmpty()
                ? successor(view, self)
                : Optional.empty();
    }

    /**
     * Returns false if the primary may have recovered. The target does not depend on this, because each good period of a
     * flapping link would then restart the wait for the switchover.
     */
    public static boolean isReasonOngoing(ClusterView given, NodeId primary) {
        ClusterView view = given.toleratingGaps();
        return PortEvidence.isPrimaryUnreachable(view)
                || severeDelays(view, primary).anyMatch(Degradation::isOngoing);
    }

    private static boolean isNeeded(ClusterView view, NodeId primary) {
        return PortEvidence.isPrimaryUnreachable(view)
                || severeDelays(view, primary).findAny().isPresent();
    }

    private static Stream<Degradation> severeDelays(ClusterView view, NodeId primary) {
        boolean isIdle = view.latencies(primary).workload().isNetworkIdle();
        return Degradation.of(view, primary).stream()
                .filter(each -> each.resource() == Degradation.Resource.NETWORK && each.isSevere() && isIdle);
    }

    /** Returns the best healthy standby, preferably one that leaves the primary role in its site. */
    static Optional<NodeId> successor(ClusterView view, NodeId primary) {
        return view.promotableExcept(Optional.of(primary)).stream()
                .sorted(Comparator.comparing(
                                (Member member) -> view.state().layout().areRemote(primary, member.id()))
                        .thenComparing(SwitchoverPreflight.byRank(view)))
                .map(Member::id)
                .filter(node -> isFast(view, node) && DiskSwitchover.isSound(view, node))
                .filter(node -> SwitchoverPreflight.check(view, Optional.of(node)) instanceof Preflight.Ready)
                .findFirst();
    }

    /** Returns why a bad link or a blocked port is left to the operator, as far as every node can know it. */
    static Optional<String> networkObstacle(ClusterView view, NodeId primary) {
        boolean isRemote = successor(view, primary)
                .filter(to -> view.state().layout().areRemote(primary, to))
                .isPresent();
        return obstacle(view, primary)
                .or(() -> ClusterConditions.when(
                        !isNeeded(view, primary),
                        whyNotNeeded(view.latencies(primary).workload())))
                .or(() -> ClusterConditions.when(
                        isRemote, "the clients may be on the primary's side of the link between the sites"));
    }

    private static String whyNotNeeded(Workload workload) {
        return workload.isNetworkIdle()
                ? "the delay of its commits is small"
                : "its own traffic or CPU load may be the cause";
    }

    /** Returns why no degraded resource may move the primary, as far as every node can know it. */
    static Optional<String> obstacle(ClusterView view, NodeId primary) {
        if (!view.state().settings().degradedSwitchover()) {
            return Optional.of("degraded_switchover is off");
        }
        if (view.state().pause().blocksLeaseChanges()) {
            return Optional.of("the cluster is paused");
        }
        // A coordinator of an earlier version does not flag that failover in the promotion history.
        Optional<PortReport> own = view.fresh(primary).flatMap(NodeStatus::ports);
        if (own.flatMap(PortReport::gaveWayForDisk).isPresent()) {
            return Optional.of("the last one was less than an hour ago");
        }
        Optional<NodeId> successor = successor(view, primary);
        if (successor.isEmpty()) {
            return Optional.of("no healthy standby can take over");
        }
        NodeId to = successor.get();
        return ClusterConditions.when(!hasFastStandbys(view, to), "too few fast synchronous standbys would remain")
                .or(() -> SlotProtection.warnings(view).stream().findFirst())
                .or(() -> SlotProtection.obstacle(view, to))
                .or(() -> OperationConflicts.refusals(view, OperationKind.SWITCHOVER, primary, to).stream()
                        .findFirst());
    }

    /** Returns the load that can delay the replies of the primary without much traffic on its link. */
    public static Optional<String> load(ClusterView view, NodeId primary) {
        boolean isOverloaded = view.fresh(primary).stream()
                .flatMap(status -> status.remarks().notes().stream())
                .anyMatch(note -> note.code() == ProblemCode.POSTGRES_SLOW);
        return ClusterOperations.of(view).stream()
                .filter(each -> each.kind().filter(LOADS::contains).isPresent())
                .map(each -> "operation " + each.id() + " can explain the delay")
                .findFirst()
                .or(() -> ClusterConditions.when(
                        isOverloaded && has(view, primary, Degradation.Resource.NETWORK), "the primary is overloaded"));
    }

    public static boolean has(ClusterView view, NodeId node, Degradation.Resource resource) {
        return Degradation.of(view, node).stream().anyMatch(each -> each.resource() == resource);
    }

    /** Returns true if the commits of the given primary would not have to wait for a degraded standby. */
    static boolean hasFastStandbys(ClusterView view, NodeId primary) {
        ClusterSettings settings = view.state().settings();
        List<NodeId> available = synchronousCandidates(view, primary);
        List<NodeId> electable = available.stream()
                .filter(node -> view.holder().equals(Optional.of(node))
                        || Eligibility.obstacles(view, Target.of(view, node).member())
                                .isEmpty())
                .toList();
        Set<NodeId> chosen = new SiteSelection(view.state(), primary)
                .select(electable.size() >= settings.acknowledgements() ? electable : available);
        return settings.isAsync()
                || chosen.stream().filter(node -> isFast(view, node)).count()
                        >= Math.max(
                                settings.requiredStandbys(),
                                Math.min(settings.acknowledgements(), Math.max(1, chosen.size())));
    }

    /** Returns the running nodes that could confirm the commits of the given primary. */
    static List<NodeId> synchronousCandidates(ClusterView view, NodeId primary) {
        return view.promotableExcept(Optional.of(primary)).stream()
                .filter(Member::canBeSynchronous)
                .map(Member::id)
                .filter(node -> view.streamsFromPrimary(node) || view.holder().equals(Optional.of(node)))
                .toList();
    }

    private static boolean isFast(ClusterView view, NodeId node) {
        return view.latencies(node).walDisk().isPresent() && !Degradation.isLikely(view, node);
    }
}
