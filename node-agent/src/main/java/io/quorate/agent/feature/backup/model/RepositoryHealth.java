package io.quorate.agent.feature.backup.model;

import io.quorate.agent.postgres.backup.BackupPlan;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;

/**
 * The result of the primary's inspection of the repository.
 *
 * @param damage the label of the newest backup and what is wrong with it; empty if it is valid
 * @param incomplete the labels of the backups whose files are missing or truncated
 * @param gaps the gaps in the WAL archive, oldest first
 * @param lostBackup the label of a backup that was the newest one and then disappeared
 * @param neededBackup the type of the backup that is needed regardless of the schedule
 * @param heldBackup the label of the last verified backup, if it is kept beyond the retention policy
 * @param externalHost the repository host, if the agent cannot start backups there
 * @param isArchiveModeOff whether the running server reports that {@code archive_mode} is off
 */
public record RepositoryHealth(
        RepositoryContents contents,
        Optional<String> damage,
        List<String> incomplete,
        List<Detected<ArchiveGap>> gaps,
        Optional<Detected<String>> lostBackup,
        Optional<String> neededBackup,
        Optional<String> heldBackup,
        Optional<String> externalHost,
        boolean isArchiveModeOff) {
    public RepositoryHealth {
        incomplete = List.copyOf(incomplete);
        gaps = List.copyOf(gaps);
    }

    /** Returns the type of the backup that the agent should start now. A damaged backup satisfies the schedule, or backups would never stop. */
    public Optional<String> dueBackup(BackupPlan plan, Instant now, ZoneId zone) {
        if (externalHost.isPresent()) {
            return Optional.empty();
        }
        return plan.due(contents.current(now), now, zone).or(() -> neededBackup);
    }

    /** A fault, and when this node first found it. */
    public record Detected<T>(T fault, Instant at) {}
}
