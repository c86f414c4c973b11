package io.quorate.agent.postgres.monitor;

import io.quorate.consensus.model.Lsn;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Determines whether a primary flushes its WAL to disk, from the insert and flush positions of each observation.
 * Unflushed WAL with no flush progress is only a suspicion: an aborted transaction leaves WAL that nothing needs
 * flushed, on an idle server for minutes. A probe, which is a small commit, settles it. If the probe completes, all
 * earlier WAL is on disk; if it does not, the disk or the process that must write to it is hung. Times come from
 * a monotonic clock. This class is not thread-safe.
 */
final class WriteProgress {
    /** How long WAL may stay unflushed before a probe is sent. It is longer than a slow disk needs for one flush. */
    static final Duration SUSPICIOUS = Duration.ofSeconds(2);

    /** The additional time that a probe is given. A probe that fails sooner is inconclusive. */
    static final Duration PROBE_LIMIT = Duration.ofSeconds(2);

    private static final Duration BETWEEN_PROBES = Duration.ofSeconds(1);

    private Optional<Lsn> lastFlushed = Optional.empty();
    private OptionalLong waitsSince = OptionalLong.empty();
    private OptionalLong unansweredSince = OptionalLong.empty();
    private OptionalLong lastProbe = OptionalLong.empty();

    /** Records one observation: the end of the WAL, and how much of it has been flushed. */
    void observe(Lsn inserted, Lsn flushed, long now) {
        boolean isWaiting = inserted.isAfter(flushed);
        boolean hasMoved = !lastFlushed.equals(Optional.of(flushed));
        lastFlushed = Optional.of(flushed);
        if (!isWaiting || hasMoved) {
            answered();
        }
        if (isWaiting && waitsSince.isEmpty()) {
            waitsSince = OptionalLong.of(now);
        }
    }

    /**
     * Returns how long WAL has been waiting while the flush position has not advanced, or empty if no WAL is waiting.
     */
    Optional<Duration> waitingFor(long now) {
        return waitsSince.stream()
                .mapToObj(since -> Duration.ofNanos(now - since))
                .findFirst();
    }

    boolean isProbeDue(long now) {
        return isOlderThan(SUSPICIOUS, waitsSince, now)
                && (lastProbe.isEmpty() || isOlderThan(BETWEEN_PROBES, lastProbe, now));
    }

    void probing(long now) {
        lastProbe = OptionalLong.of(now);
        if (unansweredSince.isEmpty()) {
            unansweredSince = lastProbe;
        }
    }

    /** Records that all waiting WAL has been flushed. */
    void answered() {
        waitsSince = OptionalLong.empty();
        unansweredSince = OptionalLong.empty();
    }

    /** Records that the probe failed. A probe that was rejected quickly did not hang. */
    void failed(long now) {
        if (!isOlderThan(PROBE_LIMIT, unansweredSince, now)) {
            unansweredSince = OptionalLong.empty();
        }
    }

    /**
     * Returns true if nothing has been flushed for the suspicion time plus the probe limit, although a probe requested
     * a flush.
     */
    boolean isStuck(long now) {
        return isOlderThan(SUSPICIOUS.plus(PROBE_LIMIT), waitsSince, now)
                && isOlderThan(PROBE_LIMIT, unansweredSince, now);
    }

    private static boolean isOlderThan(Duration limit, OptionalLong moment, long now) {
        return moment.isPresent() && now - moment.getAsLong() >= limit.toNanos();
    }
}
