package io.quorate.agent.observation;

import java.time.Duration;

/** The status that a node has reported, and the time since it was received. */
public record SeenStatus(NodeStatus status, Duration age) {
    /** A node that has not reported for this long counts as unreachable. */
    public static final Duration FRESH = Duration.ofSeconds(2);

    public boolean isFresh() {
        return isFresh(FRESH);
    }

    public boolean isFresh(Duration maxAge) {
        return age.compareTo(maxAge) <= 0;
    }
}
