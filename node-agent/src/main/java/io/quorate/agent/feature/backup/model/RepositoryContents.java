package io.quorate.agent.feature.backup.model;

import io.quorate.agent.postgres.backup.StoredBackup;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The contents of the cluster's stanza, as one node found them.
 *
 * @param backups the backups, oldest first
 * @param system the identifier of the stanza's current database system, unsigned
 * @param lastSegment the newest WAL segment of that system
 */
public record RepositoryContents(List<StoredBackup> backups, long system, Optional<String> lastSegment) {
    public RepositoryContents {
        backups = List.copyOf(backups);
    }

    /** Returns the backups of the current database system, except those that are dated in the future. */
    public List<StoredBackup> current(Instant now) {
        return backups.stream()
                .filter(backup -> !backup.isFormer() && !backup.isInFuture(now))
                .toList();
    }

    /** Returns the label by which nodes compare their repositories. A damaged backup is left out, because an operator may remove it. */
    public Optional<String> newestValidLabel(Instant now) {
        return backups.stream()
                .filter(backup -> !backup.isDamaged() && !backup.isInFuture(now))
                .map(StoredBackup::label)
                .max(Comparator.naturalOrder());
    }

    /** Returns whether the repository has this backup or a later one. pgBackRest's labels sort by time. */
    public boolean reaches(String label) {
        return backups.stream().anyMatch(backup -> backup.label().compareTo(label) >= 0);
    }

    /** Returns whether this backup is still in the repository, is not damaged and belongs to the current database system. */
    public boolean hasValid(String label) {
        return backups.stream()
                .anyMatch(backup -> backup.label().equals(label) && !backup.isDamaged() && !backup.isFormer());
    }
}
