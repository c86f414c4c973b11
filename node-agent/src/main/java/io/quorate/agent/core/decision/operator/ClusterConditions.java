package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.common.Hint;
import io.quorate.common.status.SourceStatus;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import java.util.List;
import java.util.Optional;

/** The conditions that must hold for any operator request that changes the servers. */
public final class ClusterConditions {
    static final Conditions<ClusterView> ANY_CHANGE = with(Condition.single(
            "the cluster is not paused",
            view -> stopped(view)
                    .or(() -> when(
                            view.state().pause().kind() == PauseState.Kind.PAUSED,
                            "the cluster is paused: "
                                    + PausedLease.ofUnreachableHolder(view)
                                            .map(Hint::text)
                                            .orElse("run 'clusterctl resume' first")))));

    /** The conditions for a restart, rebuild or switchover that an operator requests, which a pause allows. */
    static final Conditions<ClusterView> CHANGE_IN_PAUSE =
            with(Condition.single("the cluster is not stopped", ClusterConditions::stopped));

    static final Condition<ClusterView> PRIMARY_HAS_PROGRAMS = Condition.single(
            "the primary's agent can start PostgreSQL's programs",
            view -> view.primary().flatMap(node -> unavailablePrograms(view, node)));

    static final Condition<ClusterView> NOT_STANDBY_CLUSTER = Condition.single(
            "the cluster is not a standby cluster", view -> when(view.state().isFollowing(), SourceStatus.NO_PRIMARY));

    private ClusterConditions() {}

    private static Conditions<ClusterView> with(Condition<ClusterView> pause) {
        return Conditions.<ClusterView>of(Condition.single(
                        "the cluster has been created",
                        view -> when(!view.state().isBootstrapped(), "the cluster has not been created yet")))
                .and(Condition.single(
                        "the cluster is not being detached",
                        view -> view.state().release().map(ClusterRelease::describe)))
                .and(pause)
                .and(Condition.single(
                        "the cluster is not still resuming",
                        view -> when(
                                view.state().pause().kind() == PauseState.Kind.RESUMING,
                                "the cluster is still resuming: "
                                        + PausedLease.ofResume(view)
                                                .orElse(Hint.NONE)
                                                .text())))
                .and(Condition.single(
                        "no switchover or failover is pending",
                        view -> view.state().switchover().map(Wording::pending)));
    }

    /** Returns the refusals of a change that no operator is requesting now, and that a pause therefore forbids. */
    public static List<String> refusalsIfPaused(ClusterView view) {
        return view.state().pause().blocksLeaseChanges() ? ANY_CHANGE.refusals(view) : List.of();
    }

    static Optional<String> stopped(ClusterView view) {
        return when(view.state().pause().isStopped(), "the cluster is stopped: run 'clusterctl start' first");
    }

    /** Returns a refusal if the node has reported that it could not start PostgreSQL again. */
    static Optional<String> unavailablePrograms(ClusterView view, NodeId node) {
        return view.fresh(node).flatMap(status -> status.remarks().health()).stream()
                .flatMap(health -> health.issues().stream())
                .filter(issue -> issue.condition() == HealthCondition.PROGRAMS_UNAVAILABLE)
                .map(issue -> "on " + node + ", " + issue.text())
                .findFirst();
    }

    static Optional<String> when(boolean isTrue, String refusal) {
        return isTrue ? Optional.of(refusal) : Optional.empty();
    }
}
