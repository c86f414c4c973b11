package io.quorate.agent.loop;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * A switchover that waits for what would keep clients out for long. They write on meanwhile, and the node does all that it does at other times.
 * Owned by the loop thread.
 */
final class PutOffHandOver {
    /** How long a switchover is postponed while the target's replay does not catch up. */
    private static final Duration LONGEST = Duration.ofSeconds(25);

    private static final long SIGNIFICANT_BYTES = 16 << 20;
    private static final Duration BETWEEN_TRIES = Duration.ofSeconds(1);

    private final Stopwatch sinceProgress;
    private final Stopwatch sinceLast;
    private long switchover;
    private long smallestBacklog = Long.MAX_VALUE;
    private String reason = "";

    PutOffHandOver(LongSupplier nanoTime) {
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
        return sinceProgress.elapsed().compareTo(LONGEST) < 0;
    }

    /** A backlog that is smaller than ever before is progress. It cannot shrink forever, so the wait ends. */
    void putOff(String why, long bytesToReplay) {
        if (bytesToReplay < smallestBacklog - SIGNIFICANT_BYTES) {
            smallestBacklog = bytesToReplay;
            sinceProgress.restart();
        }
        sinceLast.restart();
        reason = why;
    }

    /** Why the attempt before came to nothing; empty when this is the first. */
    Optional<String> lastReason() {
        return Optional.of(reason).filter(why -> !why.isEmpty());
    }

    /** Why nothing is done about it now; empty when it is due. */
    Optional<String> reason() {
        boolean isWaiting = sinceLast.isRunning() && sinceLast.elapsed().compareTo(BETWEEN_TRIES) < 0;
        return isWaiting ? Optional.of(reason) : Optional.empty();
    }
}
