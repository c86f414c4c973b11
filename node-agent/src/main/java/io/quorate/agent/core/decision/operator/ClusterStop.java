package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.Hint;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.PauseState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Implements rule O12, which checks a stop of the whole cluster, and reports a stopped cluster in the status. */
public final class ClusterStop {
    private static final Conditions<ClusterView> STOP = Conditions.<ClusterView>of(Condition.single(
                    "the cluster has had a primary",
                    view -> when(view.state().systemIdentifier().isEmpty(), "the cluster has not had a primary yet")))
            .and(Condition.single(
                    "the agent of the lease holder responds",
                    view -> view.holder()
                            .filter(holder -> !view.isReachable(holder))
                            .map(holder -> holder + " holds the lease, but its agent does not respond, so it cannot"
                                    + " shut down PostgreSQL: see 'clusterctl status'")))
            .and(ClusterConditions.PRIMARY_HAS_PROGRAMS)
            .then(Condition.checkedBy("the Raft log", "no switchover or detach is pending"));

    static final List<Conditions<?>> CONDITIONS = List.of(STOP);

    /** The problems that only follow from the stop, and whose hints would be wrong. */
    private static final Set<ProblemCode> CONSEQUENCES = Set.of(
            ProblemCode.PAUSED,
            ProblemCode.NO_LEASE_HOLDER,
            ProblemCode.PROMOTION_PENDING,
            ProblemCode.NO_FAILOVER_CANDIDATE,
            ProblemCode.NOT_STREAMING);

    private ClusterStop() {}

    /** Returns the reasons that prevent a stop. Repeating a stop is always possible. */
    public static List<String> check(ClusterView view) {
        return view.state().pause().isStopped() ? List.of() : STOP.refusals(view);
    }

    /**
     * Refuses a pause or a resume of a stopped cluster and a start of a paused one, so that neither command ends the other state
     * by accident.
     */
    public static Optional<String> resumeRefusal(ClusterView view, boolean isStart) {
        PauseState pause = view.state().pause();
        return isStart
                ? when(
                        pause.kind() == PauseState.Kind.PAUSED && !pause.isStopped(),
                        "the cluster is not stopped, but paused by " + pause.requestedBy()
                                + ": run 'clusterctl resume'")
                : ClusterConditions.stopped(view).map(stopped -> "the cluster is stopped: run 'clusterctl start'");
    }

    /** Replaces the consequences of a stop with the stop itself. */
    static Stream<Finding> explain(ClusterView view, Stream<Finding> findings) {
        if (!view.state().pause().isStopped()) {
            return findings;
        }
        String by = view.state().pause().requestedBy();
        Finding stop = view.holder()
                .map(holder -> Finding.ofCluster(
                                ProblemCode.CLUSTER_STOPPED,
                                "the cluster is being stopped by " + by + ": " + holder
                                        + " has not released its lease yet")
                        .withHint(Hint.of(
                                "run 'clusterctl stop' to follow the shutdown, or 'clusterctl start' to start the cluster again",
                                "clusterctl start")))
                .orElseGet(() -> Finding.ofCluster(
                        ProblemCode.CLUSTER_STOPPED, LegacyText.NO_PRIMARY + ": the cluster was stopped by " + by));
        return Stream.concat(
                Stream.of(stop), findings.filter(finding -> !CONSEQUENCES.contains(ProblemCode.of(finding.code()))));
    }
}
