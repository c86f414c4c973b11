package io.quorate.agent.feature.quorumrecovery;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.statemachine.QuorumRecovery;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Describes a recovery order for the operator who must confirm it. This class has no side effects.
 *
 * @param self the node on which the description is shown
 */
public record RecoveryPlan(RecoveryOrder order, NodeId self) {
    /** Returns the description as lines without terminators. */
    public List<String> lines() {
        ClusterState state = order.command().state();
        String lastSeen = state.vacancy()
                .map(vacancy -> "primary " + vacancy.lastHolder() + position(vacancy.position()))
                .orElse("a standby cluster");
        List<String> lines = new ArrayList<>(List.of(
                "recovery " + order.number() + " of cluster " + order.cluster() + ", as seen from " + self,
                "  survivors  " + String.join(", ", names(order.survivors())),
                "  Raft log   up to term " + order.command().logTerm() + ", index "
                        + order.command().logIndex() + " (use the survivor with the most recent Raft log)",
                "  last seen  " + lastSeen + ", " + state.history().size() + " promotions",
                "  begins at  epoch " + state.lastEpoch().next() + ", timelines above "
                        + state.lastTimeline().orElseThrow().timeline()));
        if (order.members().stream().anyMatch(member -> member.moves() > 0)) {
            order.members()
                    .forEach(member ->
                            lines.add("  addresses  " + member.id() + ": " + String.join(", ", member.addresses())));
        }
        if (state.isFollowing()) {
            lines.addAll(notesOnStandbyCluster());
        } else {
            lines.addAll(QuorumRecovery.keepsAllMembers(state) ? notesOnNewAddresses() : notesOnLostNodes());
        }
        return lines;
    }

    private static List<String> notesOnStandbyCluster() {
        return List.of(
                "",
                "PostgreSQL restarts on each survivor, and the cluster remains a standby cluster.",
                "Any other node is treated as permanently lost. Its host must be powered off or unreachable for all clients.",
                "");
    }

    private static List<String> notesOnNewAddresses() {
        return List.of(
                "",
                "No node is treated as lost. Before you confirm, note that:",
                "  - All nodes must be stopped, and every node needs the same recovery order.",
                "  - Copies of the nodes must never run at the old addresses again. They could elect a second primary.",
                "  - The node with the most WAL becomes the primary once every node with data has reported its WAL position.",
                "");
    }

    private static List<String> notesOnLostNodes() {
        return List.of(
                "",
                "PostgreSQL is killed on each survivor when it receives the recovery order, and starts again with its agent.",
                "Nodes that are not listed as survivors are treated as permanently lost. Before you confirm, note that:",
                "  - Their hosts must be powered off or unreachable for all clients. Until they contact a survivor, Quorate cannot",
                "    prevent them from accepting writes. After that, they stay fenced.",
                "  - Commits that they acknowledged and that no survivor has are lost. The survivor with the most WAL becomes the",
                "    primary once every survivor with data has reported its WAL position.",
                "");
    }

    private static String position(Optional<WalPosition> position) {
        return position.map(at -> " at " + at).orElse("");
    }

    private static List<String> names(Set<NodeId> nodes) {
        return new TreeSet<>(nodes).stream().map(NodeId::name).toList();
    }
}
