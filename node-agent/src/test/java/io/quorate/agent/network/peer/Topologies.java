package io.quorate.agent.network.peer;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import java.util.Map;

/** Creates cluster states and bootstrap commands for data members with the given API addresses. */
public final class Topologies {
    private Topologies() {}

    public static ClusterState of(Map<NodeId, String> apiAddresses) {
        return ClusterState.EMPTY
                .change()
                .cluster("orders")
                .members(apiAddresses.entrySet().stream()
                        .map(node -> member(node.getKey(), node.getValue()))
                        .toList())
                .build();
    }

    public static ClusterCommand bootstrapCommand(Map<NodeId, String> apiAddresses) {
        return new ClusterCommand.FoundCluster(
                "orders",
                apiAddresses.entrySet().stream()
                        .map(entry -> member(entry.getKey(), entry.getValue()))
                        .sorted((left, right) -> left.id().compareTo(right.id()))
                        .toList(),
                ClusterSettings.DEFAULT);
    }

    private static Member member(NodeId node, String apiAddress) {
        return new Member(node, MemberKind.DATA, node + ":7001", apiAddress, node + ":5432", 50, 1);
    }
}
