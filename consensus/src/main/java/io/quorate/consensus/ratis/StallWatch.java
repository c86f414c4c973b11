package io.quorate.consensus.ratis;

import java.time.Duration;
import java.util.Optional;

/**
 * Detects a replica that has stopped applying committed entries. This class is thread-safe.
 *
 * <p>Each observation adds only a limited amount of time, so a process that resumes after a long pause is not
 * considered stalled.
 */
final class StallWatch {
    static final Duration LIMIT = Duration.ofSeconds(10);

    private static final Duration MAX_STEP = Duration.ofMillis(500);

    private long lastNanos;
    private long lastApplied = Long.MIN_VALUE;
    private long stalledNanos;

    /**
     * Records one observation of the replica's progress.
     *
     * @param nanos the current time of the monotonic clock
     * @return the reason why the replica is considered stalled, or empty if it is not
     */
    synchronized Optional<String> observe(long nanos, boolean hasLeader, long committed, long applied) {
        boolean isStuck = hasLeader && committed > applied && applied == lastApplied;
        stalledNanos = isStuck ? stalledNanos + Math.min(nanos - lastNanos, MAX_STEP.toNanos()) : 0;
        lastNanos = nanos;
        lastApplied = applied;
        return stalledNanos > LIMIT.toNanos()
                ? Optional.of("no Raft log entry was applied for " + LIMIT.toSeconds()
                        + " s: the last applied entry is " + applied + ", the last committed entry is " + committed)
                : Optional.empty();
    }
}
