package io.quorate.agent.postgres;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The backups of a cluster.
 *
 * @param all oldest first
 * @param proved the last one that this node has restored for a trial
 */
public record KnownBackups(List<StoredBackup> all, Optional<Proof> proved) {
    public KnownBackups {
        all = List.copyOf(all);
    }

    /**
     * @param label of the backup that could be restored then
     * @param system identifier of its database system, unsigned
     */
    public record Proof(String label, long system, Instant at) {}
}
