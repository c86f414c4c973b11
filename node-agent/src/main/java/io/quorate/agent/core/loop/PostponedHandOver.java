package io.quorate.agent.core.loop;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Tracks a switchover that is postponed because of a condition that would prolong the outage. Meanwhile clients keep
 * writing, and the node operates normally. Confined to the loop thread.
 */
final class PostponedHandOver {
    /** How long a switchover is postponed while the target's replay does not catch up. */
    private static final Duration MAX_POSTPONEMENT = Duration.ofSeconds(25);

    private static final long SIGNIFICANT_BYTES = 16 << 20;
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final Stopwatch sinceProgress;
    private final Stopwatch sinceLast;
    private long switchover;
    private long smallestBacklog = Long.MAX_VALUE;
    private String reason = "";

    PostponedHandOver(LongSupplier nanoTime) {
        sinceProgress = new Stopwatch(nanoTime);
        sinceLast = new Stopwatch(nanoTime);
    }

    /** Begins an attempt, and returns whether it may be postponed. The time counts from the first postponement. */
    boolean begin(long id) {
        if (id != switchover) {
            switchover = id;
            reason = "";
            sinceProgress.stop();
            smallestBacklog = Long.MAX_VALUE;
        }
        return sinceProgress.elapsed().compareTo(MAX_POSTPONEMENT) < 0;
    }

    /**
     * Records a postponement. A replay backlog that is smaller than ever before counts as progress. The backlog cannot
     * shrink forever, so the wait ends.
     */
    void postpone(String why, long bytesToReplay) {
        if (!sinceProgress.isRunning() || bytesToReplay < smallestBacklog - SIGNIFICANT_BYTES) {
            smallestBacklog = bytesToReplay;
            sinceProgress.restart();
        }
        sinceLast.restart();
        reason = why;
    }

    /** Returns why the previous attempt was postponed, or empty if this is the first attempt. */
    Optional<String> lastReason() {
        return Optional.of(reason).filter(why -> !why.isEmpty());
    }

    /** Returns why the switchover is currently postponed, or empty if the next attempt is due. */
    Optional<String> reason() {
        boolean isWaiting = sinceLast.isRunning() && sinceLast.elapsed().compareTo(RETRY_INTERVAL) < 0;
        return isWaiting ? Optional.of(reason) : Optional.empty();
    }
}
