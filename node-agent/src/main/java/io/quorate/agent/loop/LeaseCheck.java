package io.quorate.agent.loop;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PauseState;

/** The last check of the lease, which an operation makes immediately before the server becomes writable. */
record LeaseCheck(NodeParts parts, Epoch epoch) {

    /** Returns true if the lease is safe in the epoch in which the operation began. */
    boolean isSafe() {
        return parts.clock().isSafeIn(epoch) || isHeldInPause();
    }

    /**
     * Returns true if this node's lease is paused. It then has no deadline and cannot be taken away.
     */
    boolean isHeldInPause() {
        ClusterState now = parts.log().applied().state();
        return now.leasePause() == PauseState.Kind.PAUSED
                && now.lease()
                        .filter(lease -> lease.isHeldBy(parts.self(), epoch))
                        .isPresent();
    }
}
