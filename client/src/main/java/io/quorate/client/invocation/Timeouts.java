package io.quorate.client.invocation;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The time for something that is asked for again and again. */
public final class Timeouts {
    private static final long INTERVAL_MS = 250;

    private final long start = System.nanoTime();
    private final Duration limit;

    private Timeouts(Duration limit) {
        this.limit = limit;
    }

    /** From now on. */
    public static Timeouts of(Duration limit) {
        return new Timeouts(limit);
    }

    public Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Never negative. */
    public Duration left() {
        Duration left = limit.minus(elapsed());
        return left.isNegative() ? Duration.ZERO : left;
    }

    /**
     * For one of many questions: a busy machine may need longer than the standard, so each may take as long as all before it together.
     * Never more than is left.
     */
    public Duration forOne(Duration standard) {
        Duration elapsed = elapsed();
        Duration one = elapsed.compareTo(standard) > 0 ? elapsed : standard;
        return one.compareTo(left()) < 0 ? one : left();
    }

    /** Waits until it is worth asking again; false when the end comes first, or the thread is interrupted. */
    public boolean rest() {
        if (left().toMillis() < INTERVAL_MS) {
            return false;
        }
        try {
            TimeUnit.MILLISECONDS.sleep(INTERVAL_MS);
            return true;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
