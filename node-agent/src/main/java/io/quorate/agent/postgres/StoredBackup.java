package io.quorate.agent.postgres;

import io.quorate.consensus.model.WalPosition;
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
 * @param isDamaged pages of it had wrong checksums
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

    public boolean isFull() {
        return type.equals(FULL);
    }
}
