package io.quorate.agent.core.observation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.Optional;

/**
 * The input of the node's rules: the state of one node at one moment.
 *
 * @param state the latest cluster state that this node has applied; it may be stale, so the lease view decides whether
 *     the node may accept writes
 * @param isCaughtUp whether the node has applied everything that was committed to the Raft log before this agent
 *     started
 * @param others the statuses that the other nodes have reported
 * @param isLogDead whether the Raft server in this process has failed
 */
public record NodeView(
        NodeId self,
        ClusterState state,
        boolean isLogDead,
        boolean isCaughtUp,
        ServerObservation server,
        LeaseView lease,
        GuardView guard,
        RenewalView renewal,
        NodeMemory memory,
        Map<NodeId, SeenStatus> others) {
    public NodeView {
        others = Map.copyOf(others);
    }

    /**
     * Returns the renewal count of another node's lease while that lease is suspected. The holder does not take part in
     * that election.
     */
    public Optional<Long> suspicionOfOtherHolder() {
        return state.lease()
                .filter(lease -> lease.isSuspected() && !lease.holder().equals(self))
                .map(Lease::renewals);
    }
}
