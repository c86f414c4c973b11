package io.quorate.agent.api.grpc;

import java.time.Duration;

/**
 * The timing with which the progress of a switchover is streamed to the caller.
 *
 * @param pollInterval the interval at which the cluster state is polled
 * @param overall the time after which the outcome is reported as unknown
 * @param following how long to wait after a successful switchover for its remaining effects, such as the standbys
 *     following the new primary, unless the caller specifies a timeout
 */
public record StreamTiming(Duration pollInterval, Duration overall, Duration following) {
    public static final StreamTiming DEFAULT =
            new StreamTiming(Duration.ofMillis(100), Duration.ofSeconds(60), Duration.ofSeconds(10));
}
