package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Tracks the other agents that may be restarting. The lease holder keeps its extended lease until they are back, because it must shorten its
 * own deadline before it sends an ordinary renewal, and that renewal needs a majority. Confined to the loop thread.
 */
final class PeerRestarts {
    private final NodeId self;
    private final Stopwatch sinceLast;

    /** The agent processes that have announced their exit. */
    private final Map<NodeId, String> exiting = new HashMap<>();

    PeerRestarts(NodeId self, LongSupplier nanoTime) {
        this.self = self;
        this.sinceLast = new Stopwatch(nanoTime);
        // The previous agent on this node may have received announcements.
        sinceLast.restart();
    }

    void announce(NodeId node, String agentIncarnation) {
        exiting.put(node, agentIncarnation);
        sinceLast.restart();
    }

    /** Returns true until all other agents are back, but for no longer than an extended lease after the last announcement. */
    boolean areUnderWay(ClusterState state, StatusSink statuses) {
        if (sinceLast.elapsed().compareTo(Renewals.RESTART_LEASE_DURATION) >= 0) {
            return false;
        }
        Map<NodeId, SeenStatus> others = statuses.others();
        return state.members().keySet().stream()
                .filter(node -> !node.equals(self))
                .anyMatch(node -> {
                    SeenStatus seen = others.get(node);
                    return seen == null
                            || !seen.isFresh()
                            || seen.status().agentIncarnation().equals(exiting.get(node));
                });
    }
}
