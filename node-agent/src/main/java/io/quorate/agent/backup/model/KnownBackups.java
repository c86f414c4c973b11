package io.quorate.agent.backup.model;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The backups of a cluster.
 *
 * @param all oldest first
 * @param proved the last one that this node has restored for a trial
 * @param damage what is wrong with each damaged backup, by label
 * @param externalHost the repository host, if the agent cannot start backups there
 */
public record KnownBackups(
        List<StoredBackup> all, Optional<Proof> proved, Map<String, String> damage, Optional<String> externalHost) {
    public KnownBackups {
        all = List.copyOf(all);
        damage = Map.copyOf(damage);
    }

    /**
     * @param label of the backup that could be restored then
     * @param system identifier of its database system, unsigned
     */
    public record Proof(String label, long system, Instant at) {}
}
