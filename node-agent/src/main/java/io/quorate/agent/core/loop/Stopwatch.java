package io.quorate.agent.core.loop;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** Measures on the monotonic clock how long a condition has held. Not thread-safe. */
final class Stopwatch {
    private final LongSupplier nanoTime;
    private OptionalLong start = OptionalLong.empty();

    Stopwatch(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Starts timing from now, even if the stopwatch is already running. */
    void restart() {
        start = OptionalLong.of(nanoTime.getAsLong());
    }

    /** Keeps the stopwatch running while the condition holds, and resets it when the condition does not. */
    void track(boolean holds) {
        if (!holds) {
            start = OptionalLong.empty();
        } else if (start.isEmpty()) {
            restart();
        }
    }

    void stop() {
        start = OptionalLong.empty();
    }

    boolean isRunning() {
        return start.isPresent();
    }

    /** Returns the elapsed time, or zero if the stopwatch is not running. */
    Duration elapsed() {
        return start.isPresent() ? Duration.ofNanos(nanoTime.getAsLong() - start.getAsLong()) : Duration.ZERO;
    }
}
