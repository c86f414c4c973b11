package io.quorate.agent.app.bootstrap;

import java.time.Duration;
import java.util.Optional;

/**
 * The timeouts of a bootstrap.
 *
 * @param deadline how long to wait for all responses before giving up; empty to wait indefinitely, because hosts may
 *     start in any order
 * @param pause the pause between two rounds of probes
 * @param probeTimeout the timeout of one probe
 * @param laggardTimeout how long a node that has bootstrapped waits for nodes that responded but have not completed the
 *     bootstrap
 */
public record BootstrapTiming(
        Optional<Duration> deadline, Duration pause, Duration probeTimeout, Duration laggardTimeout) {
    public static final BootstrapTiming DEFAULT =
            new BootstrapTiming(Optional.empty(), Duration.ofMillis(500), Duration.ofSeconds(2), Duration.ofMinutes(5));

    public BootstrapTiming withDeadline(Optional<Duration> end) {
        return new BootstrapTiming(end, pause, probeTimeout, laggardTimeout);
    }

    /**
     * Returns true if the deadline has passed.
     *
     * @param start the start time, from {@link System#nanoTime}
     */
    boolean isExpired(long start) {
        return deadline.filter(end -> System.nanoTime() - start >= end.toNanos())
                .isPresent();
    }
}
