package io.quorate.agent.core.observation;

import java.time.Duration;
import java.util.Optional;

/**
 * What a node reports to the other nodes about the backup repository, so that they can compare it with their own view.
 *
 * @param stanzaId identifies the stanza and its repository; empty unless this node found the stanza at its last
 *     inspection
 * @param newestBackup the label of the newest valid backup in it
 * @param lastSegment the newest WAL segment in it, if the stanza belongs to the cluster's current database system
 * @param verifiedBackup the label of the backup that this node has verified last
 * @param failedVerificationAge the time since this node's last verification, if that failed
 * @param suspendsExpiry whether that failure prevents all backups from expiring
 */
public record RepositoryReport(
        Optional<String> stanzaId,
        Optional<String> newestBackup,
        Optional<String> lastSegment,
        Optional<String> verifiedBackup,
        Optional<Duration> failedVerificationAge,
        boolean suspendsExpiry) {
    public static final RepositoryReport NONE = new RepositoryReport(
            Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), false);
}
