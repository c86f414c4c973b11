package io.quorate.agent.core.loop;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PauseState;
import java.time.Duration;

/** The last check of the lease, which an operation makes immediately before the server becomes writable. */
record LeaseCheck(NodeParts parts, Epoch epoch) {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    /**
     * Returns true if the lease is safe in the epoch in which the operation began. After a resume, the lease is no longer
     * paused and has no deadline until the loop sends its next renewal, so this method waits for that deadline.
     */
    boolean isSafe() {
        if (isSafeNow()) {
            return true;
        }
        Duration limit = parts.log().applied().state().settings().leaseDuration();
        return parts.threads().await(() -> !awaitsDeadline(), POLL_INTERVAL, limit) && isSafeNow();
    }

    /**
     * Returns true if this node's lease is paused. It then has no deadline and cannot be taken away.
     */
    boolean isHeldInPause() {
        return isHeld(PauseState.Kind.PAUSED);
    }

    private boolean isSafeNow() {
        return parts.clock().isSafeIn(epoch) || isHeldInPause();
    }

    private boolean awaitsDeadline() {
        return isHeld(PauseState.Kind.RESUMING) && parts.clock().deadline().isEmpty();
    }

    private boolean isHeld(PauseState.Kind pause) {
        ClusterState now = parts.log().applied().state();
        return now.leasePause() == pause
                && now.lease()
                        .filter(lease -> lease.isHeldBy(parts.self(), epoch))
                        .isPresent();
    }
}
