package io.quorate.agent.api.http.ui;

import io.quorate.agent.core.decision.operator.AnswerSource;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.agent.network.rpc.ApiIdentity;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Builds the page models of node-b while node-c is the coordinator. */
final class PageModels {
    static final ApiIdentity IDENTITY = new ApiIdentity("orders", ClusterStates.NODE_B, "0.1.0");

    private PageModels() {}

    static PageModel healthy() {
        return of(ClusterStates.quorum(ClusterStates.healthy()), nodes());
    }

    /** Returns the statuses of all nodes, with the primary first. */
    static List<StatusBuilder> nodes() {
        return List.of(
                StatusBuilder.primary("node-a"),
                StatusBuilder.standby("node-b", "node-a"),
                StatusBuilder.standby("node-c", "node-a"));
    }

    /**
     * Returns the model for the given state.
     *
     * @param nodes the nodes that report their status
     */
    static PageModel of(ClusterState state, List<StatusBuilder> nodes) {
        Map<NodeId, SeenStatus> seen = nodes.stream()
                .map(StatusBuilder::build)
                .collect(Collectors.toMap(NodeStatus::node, status -> new SeenStatus(status, Duration.ofMillis(100))));
        return PageModel.of(
                new ClusterView(state, seen, SeenStatus.FRESH),
                isConfirmed -> new AnswerSource(
                        IDENTITY.node(), Optional.of(ClusterStates.NODE_C), 3, false, isConfirmed, Optional.empty()));
    }
}
