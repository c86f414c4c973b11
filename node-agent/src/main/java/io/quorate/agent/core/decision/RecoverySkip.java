package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;

/**
 * Decides whether the server of a primary that was shut down cleanly stays down until its node holds the lease. It can
 * then be promoted without recovery, which would empty its unlogged tables.
 */
public final class RecoverySkip {
    private RecoverySkip() {}

    /** Returns true if no other node has been promoted since this node was the primary, and this is no standby cluster. */
    public static boolean isAllowed(ClusterState state, NodeId node) {
        return (state.lease().isPresent() || state.vacancy().isPresent())
                && (state.history().isEmpty()
                        || state.history().getLast().holder().equals(node));
    }

    /** Returns true if the agent has found such a shutdown, and may still skip recovery. */
    public static boolean applies(NodeView view) {
        return view.memory().cleanShutdown().isPresent()
                && view.server().process() == ServerProcess.DOWN
                && isAllowed(view.state(), view.self());
    }
}
