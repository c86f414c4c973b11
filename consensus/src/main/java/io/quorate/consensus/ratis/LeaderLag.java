package io.quorate.consensus.ratis;

import java.time.Duration;

/**
 * Detects a Raft leader that holds up an entry which a majority of the voters has stored without it. Ratis commits nothing
 * before the leader's own flush, and its heartbeats prevent an election. One entry is timed at a time. Not thread-safe.
 */
final class LeaderLag {
    /** Leaves enough of the shortest lease for a leadership transfer and another renewal. */
    private static final Duration LIMIT = Duration.ofSeconds(1);

    /** With equally slow disks, the leader can need several flushes for an entry for which the followers need one. */
    private static final int RATIO = 8;

    /** A longer interval between two observations shows a suspended process, which says nothing about its disk. */
    private static final Duration MAX_STEP = Duration.ofMillis(500);

    private long entry = -1;
    private long observedAt;
    private long ownNanos;
    private long othersNanos;

    /**
     * Returns true, once for each attempt, if another voter should lead.
     *
     * @param last the last index of the leader's log
     * @param storedByOthers the last index that a majority has stored without the leader
     */
    boolean observe(long nanos, long last, long storedByOthers, long applied) {
        long step = Math.min(nanos - observedAt, MAX_STEP.toNanos());
        observedAt = nanos;
        if (applied >= entry) {
            entry = last;
            ownNanos = 0;
            othersNanos = 0;
            return false;
        }
        ownNanos += step;
        othersNanos += storedByOthers < entry ? step : 0;
        boolean isLagging = storedByOthers >= entry && ownNanos >= Math.max(LIMIT.toNanos(), RATIO * othersNanos);
        if (isLagging) {
            reset();
        }
        return isLagging;
    }

    void reset() {
        entry = -1;
    }
}
