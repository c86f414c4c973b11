package io.quorate.agent.core.server;

import java.time.Duration;

/**
 * Specifies how long the agent waits for a server that does not respond or does not flush its WAL.
 *
 * @param unresponsive how long the server may show no progress ({@code postgres.unresponsive_timeout})
 * @param overload how long the server may make progress without responding ({@code postgres.overload_timeout})
 */
public record ResponseTimeouts(Duration unresponsive, Duration overload) {
    /** The control loop kills a server this long after it was first reported as unresponsive. */
    public static final Duration MIN_UNRESPONSIVE = Duration.ofSeconds(5);

    public static final ResponseTimeouts DEFAULT = new ResponseTimeouts(MIN_UNRESPONSIVE, Duration.ofMinutes(5));

    /** Returns how long a server without progress still counts as slow, and keeps its lease, before it is reported as unresponsive. */
    public Duration grace() {
        return unresponsive.minus(MIN_UNRESPONSIVE);
    }

    /** Returns the longest wait for a server that makes progress, which is never shorter than the wait for a server that makes none. */
    public Duration longestWait() {
        return overload.compareTo(unresponsive) < 0 ? unresponsive : overload;
    }
}
