package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/** The PostgreSQL server of the node that an operator request targets. */
public record TargetServer(ClusterView view, NodeId node) {
    /** The conditions for any request that stops the server. */
    static final Conditions<TargetServer> CONDITIONS = ClusterConditions.CHANGE_IN_PAUSE
            .<TargetServer>within(TargetServer::view)
            .and(Condition.single(
                    "the node is a member that runs PostgreSQL, and maintenance has not been requested for it",
                    TargetServer::refusal))
            .and(Condition.single(
                    "the node's agent can start PostgreSQL's programs",
                    server -> ClusterConditions.unavailablePrograms(server.view(), server.node())));

    /** Returns the reason why the cluster does not manage a PostgreSQL server on this node, or empty if it does. */
    public Optional<String> refusal() {
        Member member = view.state().members().get(node);
        if (member == null) {
            return Optional.of(node + " is not a member of the cluster");
        }
        if (member.isMaintenanceRequested()) {
            return Optional.of(Eligibility.maintenance(node).message());
        }
        return ClusterConditions.when(
                !member.isData(), Eligibility.witness(node).message());
    }

    boolean isHolder() {
        return view.holder().equals(Optional.of(node));
    }
}
