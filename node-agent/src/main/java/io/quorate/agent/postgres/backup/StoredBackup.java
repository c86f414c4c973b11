package io.quorate.agent.postgres.backup;

import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A backup in the repository.
 *
 * @param label pgBackRest's name for it
 * @param type full, diff or incr
 * @param system the identifier of the database system from which it was taken, unsigned
 * @param isFormer whether the stanza has since moved on to other data, through an upgrade, a restore or a rollback of
 *     either
 * @param walEnd the end of the WAL that belongs to the backup; empty if an old pgBackRest version took it
 * @param databaseBytes the size of the database
 * @param storedBytes its size in the repository, excluding the backups on which it depends
 * @param isDamaged whether it has invalid page checksums, lacks files, has failed verification, or depends on a damaged
 *     file of a prior backup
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

    /** Returns true if the backup is dated in the future because of a wrong clock, so that its age is unknown. */
    public boolean isInFuture(Instant now) {
        return end.isAfter(now.plus(CLOCK_TOLERANCE));
    }

    /** Returns a copy that is marked as damaged. */
    public StoredBackup damaged() {
        return new StoredBackup(label, type, system, isFormer, start, end, walEnd, databaseBytes, storedBytes, true);
    }

    public boolean isFull() {
        return type.equals(FULL);
    }
}
