package io.quorate.client.invocation;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Tracks the time limit of a polling loop. */
public final class Timeouts {
    private static final long INTERVAL_MS = 250;

    private final long start = System.nanoTime();
    private final Duration limit;

    private Timeouts(Duration limit) {
        this.limit = limit;
    }

    /** Starts a time limit that runs from now. */
    public static Timeouts of(Duration limit) {
        return new Timeouts(limit);
    }

    public Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Returns the remaining time, which is never negative. */
    public Duration left() {
        Duration left = limit.minus(elapsed());
        return left.isNegative() ? Duration.ZERO : left;
    }

    /**
     * Returns the timeout for one request of the loop. A busy machine may need longer than the default, so each request
     * may take as long as all previous ones together, but never longer than the remaining time.
     */
    public Duration requestTimeout(Duration defaultTimeout) {
        Duration elapsed = elapsed();
        Duration one = elapsed.compareTo(defaultTimeout) > 0 ? elapsed : defaultTimeout;
        return one.compareTo(left()) < 0 ? one : left();
    }

    /** Sleeps for the polling interval. Returns false if too little time remains, or the thread is interrupted. */
    public boolean pauseBeforeRetry() {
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
