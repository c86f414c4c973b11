package io.quorate.agent.feature.backup;

import io.quorate.agent.postgres.archive.ArchiverActivity;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Detects that WAL is waiting on the primary and no file is being archived. The age and the size of the backlog do not
 * matter, so a slow archive is not stuck. Times are those of a monotonic clock, in nanoseconds. This class is not thread-safe.
 */
final class ArchiverStallDetector {
    /** The time after which the archiver counts as stuck. PostgreSQL has retried a failing command several times by then. */
    private static final Duration STUCK = Duration.ofMinutes(1);

    /** After this time, the server is asked what its archiver is doing, and one run of the command counts as hanging. */
    private static final Duration SUSPICIOUS = Duration.ofSeconds(15);

    /** How long after a promotion is recorded PostgreSQL may take to queue the new timeline's history file. */
    private static final Duration PROMOTION = Duration.ofMinutes(1);

    private final WalSegments wal;
    private final Supplier<ArchiverActivity> archiver;
    private Optional<String> waiting = Optional.empty();
    private long since;
    private Optional<Long> expectedUntil = Optional.empty();
    private Optional<ArchiverActivity> activity = Optional.empty();
    private long commandSince;

    ArchiverStallDetector(WalSegments wal, Supplier<ArchiverActivity> archiver) {
        this.wal = wal;
        this.archiver = archiver;
    }

    /** Continues a stall that an earlier agent or the previous primary has detected, until a file is archived. */
    void resume(String file, long now) {
        waiting = Optional.of(file);
        since = now - STUCK.toNanos();
        expectedUntil = Optional.of(now + PROMOTION.toNanos());
    }

    void reset() {
        waiting = Optional.empty();
        expectedUntil = Optional.empty();
        activity = Optional.empty();
    }

    /** Examines the archiver's queue, and returns a message for the operator if the archiver is stuck. */
    Optional<String> observe(long now) throws IOException {
        boolean isStillWaiting = waiting.filter(name -> isWaiting(name, now)).isPresent();
        if (!isStillWaiting || (isSuspicious(now) && hasArchivedAnotherFile(now))) {
            reset();
            since = now;
        }
        Optional<String> first = wal.firstUnarchived(name -> true);
        if (first.isPresent() && expectedUntil.isEmpty()) {
            waiting = first;
        }
        Duration waited = Duration.ofNanos(now - since);
        return waiting.filter(name -> waited.compareTo(STUCK) >= 0)
                .map(name -> name + " is waiting, and no file has been archived for at least " + waited.toMinutes()
                        + " min" + describeCommand(now));
    }

    /** Returns the file that the archiver has to archive next. */
    Optional<String> waiting() {
        return waiting;
    }

    /** Returns true if archiving has paused for longer than is usual, although it may not be stuck yet. */
    boolean isSuspicious(long now) {
        return waiting.isPresent() && now - since >= SUSPICIOUS.toNanos();
    }

    private boolean isWaiting(String name, long now) {
        if (wal.isUnarchived(name)) {
            expectedUntil = Optional.empty();
            return true;
        }
        return !wal.isArchived(name)
                && expectedUntil.filter(end -> now - end < 0).isPresent();
    }

    /** Reads the archiver's activity. After a promotion, it does not always take the oldest file first. */
    private boolean hasArchivedAnotherFile(long now) {
        ArchiverActivity current = archiver.get();
        Optional<ArchiverActivity> previous = activity;
        activity = Optional.of(current);
        if (!previous.flatMap(ArchiverActivity::command).equals(current.command())) {
            commandSince = now;
        }
        return previous.flatMap(ArchiverActivity::archived)
                .flatMap(before -> current.archived().filter(count -> count > before))
                .isPresent();
    }

    private String describeCommand(long now) {
        boolean isRunning = activity.flatMap(ArchiverActivity::command).isPresent();
        if (isRunning && now - commandSince >= SUSPICIOUS.toNanos()) {
            return ": archive_command hangs";
        }
        return activity.filter(ArchiverActivity::hasFailed).isPresent() ? ": archive_command fails" : "";
    }
}
