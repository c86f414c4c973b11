package io.quorate.agent.core.observation;

import java.time.Duration;
import java.util.Optional;

/**
 * The status that a node has reported, and the time since it was received.
 *
 * @param walRates the rates up to this report; empty if the node is not a standby or they have not been measured
 */
public record SeenStatus(NodeStatus status, Duration age, Optional<WalRates> walRates) {
    /** A node that has not reported for this long counts as unreachable. */
    public static final Duration FRESH = Duration.ofSeconds(2);

    /** A node behind a flapping link can be silent for this long between its reports. */
    public static final Duration INTERMITTENT = Duration.ofSeconds(6);

    public SeenStatus(NodeStatus status, Duration age) {
        this(status, age, Optional.empty());
    }

    public boolean isFresh() {
        return isFresh(FRESH);
    }

    public boolean isFresh(Duration maxAge) {
        return age.compareTo(maxAge) <= 0;
    }
}
