package io.quorate.deploy.harness;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Waits for conditions in a cluster. */
public final class Waiting {
    static final Duration POLL = Duration.ofMillis(200);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(2);

    private Waiting() {}

    /** Waits until the condition holds, and otherwise fails with the description of the cluster. */
    public static void until(
            String what, Duration deadline, Callable<Boolean> condition, Supplier<String> description) {
        AtomicLong lastPollNanos = new AtomicLong();
        try {
            Awaitility.await(what)
                    .atMost(deadline)
                    .pollDelay(Duration.ZERO)
                    .pollInterval((count, previous) -> pauseAfter(Duration.ofNanos(lastPollNanos.get())))
                    .until(() -> {
                        long begun = System.nanoTime();
                        boolean holds = condition.call();
                        lastPollNanos.set(System.nanoTime() - begun);
                        return holds;
                    });
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "not within " + deadline.toSeconds() + " s: " + what + "\n" + description.get(), e);
        }
    }

    /**
     * Returns the pause after a poll. A poll that starts a program takes CPU time from the awaited work, so such polls
     * get a third of the time.
     */
    private static Duration pauseAfter(Duration pollDuration) {
        return Duration.ofNanos(
                Math.max(POLL.toNanos(), Math.min(2 * pollDuration.toNanos(), LONGEST_PAUSE.toNanos())));
    }
}
