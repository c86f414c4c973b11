package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.LogFormats;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * Plans the switch to a later Raft log format during a rolling upgrade of the agents. First, every node stores its log
 * so that no older agent can open it; only then does the cluster use the format. A node that is downgraded therefore
 * cannot start, and never applies a command differently from the others. Nothing changes while any member is
 * unreachable or does not support a later format.
 *
 * @param storable the format version in which every node may store its Raft log
 * @param usable the format version that the cluster may use
 */
public record FormatPlan(int storable, int usable) {

    public static FormatPlan of(ClusterState state, Map<NodeId, SeenStatus> statuses) {
        // A read replica does not hear from the other replicas, so it must not wait for them before it stores the
        // format.
        List<NodeId> heard = state.members().keySet().stream()
                .filter(node -> state.layout().placementOf(node).isVoter()
                        || Optional.ofNullable(statuses.get(node))
                                .filter(SeenStatus::isFresh)
                                .isPresent())
                .toList();
        return new FormatPlan(
                commonVersion(state, heard, statuses, LogFormats::known),
                commonVersion(state, state.members().keySet(), statuses, LogFormats::stored));
    }

    /**
     * Returns the latest format version that all members have reached, but never one earlier than the cluster's current
     * version.
     */
    private static int commonVersion(
            ClusterState state,
            Collection<NodeId> members,
            Map<NodeId, SeenStatus> statuses,
            ToIntFunction<LogFormats> format) {
        int minimum = ClusterState.FORMAT_VERSION;
        for (NodeId member : members) {
            SeenStatus seen = statuses.get(member);
            if (seen == null || !seen.isFresh()) {
                return state.formatVersion();
            }
            minimum = Math.min(minimum, format.applyAsInt(seen.status().formats()));
        }
        return Math.max(minimum, state.formatVersion());
    }

    /**
     * Returns the members whose agents prevent the cluster from using the latest format that another member supports.
     * The list is empty if that format is in use or about to be. A member that has never reported also blocks the
     * switch, but is reported to operators as unreachable instead.
     */
    public static List<NodeId> blockingMembers(ClusterState state, Map<NodeId, SeenStatus> statuses) {
        int latest = state.members().keySet().stream()
                .mapToInt(member -> known(statuses, member).orElse(0))
                .max()
                .orElse(0);
        return state.members().keySet().stream()
                .filter(member -> latest > state.formatVersion())
                .filter(member ->
                        known(statuses, member).filter(known -> known < latest).isPresent())
                .toList();
    }

    private static Optional<Integer> known(Map<NodeId, SeenStatus> statuses, NodeId member) {
        return Optional.ofNullable(statuses.get(member))
                .map(seen -> seen.status().formats().known());
    }
}
