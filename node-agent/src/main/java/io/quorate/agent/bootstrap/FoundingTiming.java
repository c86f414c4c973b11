package io.quorate.agent.bootstrap;

import java.time.Duration;
import java.util.Optional;

/**
 * How patient a founding is.
 *
 * @param deadline after this without all answers it is given up; empty: never, hosts are started in any order
 * @param pause between two rounds of questions
 * @param probeTimeout for one answer
 * @param laggards how long a node that has founded waits for those that were there and have not
 */
public record FoundingTiming(Optional<Duration> deadline, Duration pause, Duration probeTimeout, Duration laggards) {
    public static final FoundingTiming DEFAULT =
            new FoundingTiming(Optional.empty(), Duration.ofMillis(500), Duration.ofSeconds(2), Duration.ofMinutes(5));

    public FoundingTiming givenUpAfter(Optional<Duration> end) {
        return new FoundingTiming(end, pause, probeTimeout, laggards);
    }

    /** @param start by {@link System#nanoTime} */
    boolean isOver(long start) {
        return deadline.filter(end -> System.nanoTime() - start >= end.toNanos())
                .isPresent();
    }
}
