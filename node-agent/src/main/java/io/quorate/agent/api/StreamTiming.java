package io.quorate.agent.api;

import java.time.Duration;

/**
 * How a switchover is watched.
 *
 * @param look interval between two looks at the cluster
 * @param overall after this the caller learns that the outcome is not known
 * @param following how long what a switchover promises besides another primary is waited for after it has succeeded, if the caller does not
 *     say how long it waits
 */
public record StreamTiming(Duration look, Duration overall, Duration following) {
    public static final StreamTiming DEFAULT =
            new StreamTiming(Duration.ofMillis(100), Duration.ofSeconds(60), Duration.ofSeconds(10));
}
