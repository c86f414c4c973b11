package io.quorate.agent.core.observation;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Limits how long PostgreSQL may take for a checkpoint or a clean shutdown.
 *
 * @param isFixed true if the operator has limited the total time; otherwise only the time without progress counts
 */
public record StopLimit(Duration time, boolean isFixed) {

    public static StopLimit fixed(Duration total) {
        return new StopLimit(total, true);
    }

    public static StopLimit withoutProgress(Duration stall) {
        return new StopLimit(stall, false);
    }

    /** Starts timing, and returns a function that reports whether work that makes progress may continue. */
    public BooleanSupplier start(LongSupplier nanoTime) {
        long start = nanoTime.getAsLong();
        return () -> !isFixed || nanoTime.getAsLong() - start < time.toNanos();
    }
}
