package io.quorate.agent.backup.model;

import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A backup in the repository.
 *
 * @param label pgBackRest's name for it
 * @param type full, diff or incr
 * @param system identifier of the database system that it is of, unsigned
 * @param isFormer the stanza has gone on with other data since, after an upgrade, a restore or the way back from one
 * @param walEnd up to where WAL belongs to it; empty where an old pgBackRest has made it
 * @param databaseBytes size of the data
 * @param storedBytes what it takes in the repository, besides those that it builds on
 * @param isDamaged it has invalid page checksums, lacks files or has failed verification, or it depends on a damaged file of a prior backup
 */
public record StoredBackup(
        String label,
        String type,
        long system,
        boolean isFormer,
        Instant start,
        Instant end,
        Optional<WalPosition> walEnd,
        long databaseBytes,
        long storedBytes,
        boolean isDamaged) {
    public static final String FULL = "full";

    /** Allows for the difference between the clocks of the nodes. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(5);

    /** Returns whether a wrong clock has dated the backup, so that its age is unknown. */
    public boolean isInFuture(Instant now) {
        return end.isAfter(now.plus(CLOCK_TOLERANCE));
    }

    /** Returns the same backup, marked as damaged. */
    public StoredBackup damaged() {
        return new StoredBackup(label, type, system, isFormer, start, end, walEnd, databaseBytes, storedBytes, true);
    }

    public boolean isFull() {
        return type.equals(FULL);
    }
}
