package io.quorate.agent.postgres.rejoin;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * One item of retained data on this node.
 *
 * @param name the name by which an operator selects it; it does not change when a deletion begins
 * @param path its current directory
 * @param system the system identifier of a data directory that could still be started
 * @param isReturnable true if this is the copy of its database system that a rollback would use
 * @param discarded describes the WAL that only this item has
 * @param isIncomplete true if a deletion has begun
 */
public record RetainedEntry(
        String name,
        Path path,
        Reason reason,
        Instant time,
        Optional<Long> system,
        boolean isReturnable,
        Optional<String> discarded,
        boolean isIncomplete) {

    /** The operation that retained the item. */
    public enum Reason {
        CLONE,
        RESTORE,
        /** A major upgrade with hard links. */
        UPGRADE,
        /** A major upgrade, a rollback, or a restore by an earlier agent version. The name does not show which. */
        REPLACEMENT,
        /** The item is WAL or relation data that a rewind or a rebuild has discarded. */
        REWIND,
        /** The item is WAL that {@code archive_command} has refused. */
        ARCHIVING;

        boolean isDataDirectory() {
            return this != REWIND && this != ARCHIVING;
        }
    }
}
