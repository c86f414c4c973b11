package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.decision.Obstacle;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/** The member that an operator has chosen as the next primary. */
record Target(ClusterView view, Member member) {
    static final Condition<Target> NO_MAINTENANCE_REQUESTED = Condition.single(
            "maintenance has not been requested for the target",
            target -> ClusterConditions.when(
                    target.member.isMaintenanceRequested(),
                    Eligibility.maintenance(target.node()).message()));

    static Target of(ClusterView view, NodeId node) {
        return new Target(
                view, Objects.requireNonNull(view.state().members().get(node), "the target must be a cluster member"));
    }

    NodeId node() {
        return member.id();
    }

    /**
     * Returns the reasons why the target is not eligible, limited to the obstacles that {@code counts} selects as
     * relevant to this request.
     */
    List<String> obstacles(Predicate<Obstacle> counts) {
        return Eligibility.obstacles(view, member).stream()
                .filter(counts)
                .map(Obstacle::message)
                .toList();
    }
}
