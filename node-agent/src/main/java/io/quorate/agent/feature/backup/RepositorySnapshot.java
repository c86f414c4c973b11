package io.quorate.agent.feature.backup;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The contents of the backup repository at the primary's last inspection, and the alarms that follow from them. This
 * class has no side effects.
 *
 * @param present the backups of the cluster's current data, oldest first
 * @param freeBytes the free space in bytes; empty if unknown
 */
record RepositorySnapshot(BackupPlan plan, List<StoredBackup> present, Optional<Long> freeBytes) {
    private static final Duration BACKUP_GRACE = Duration.ofHours(1);
    private static final Duration VERIFICATION_GRACE = Duration.ofDays(1);

    /** Returns the end time of the newest undamaged backup. */
    Optional<Instant> newest() {
        return present.stream()
                .filter(backup -> !backup.isDamaged())
                .map(StoredBackup::end)
                .max(Instant::compareTo);
    }

    /**
     * Returns the alarms for an overdue backup, an overdue verification and insufficient disk space.
     *
     * @param verifiedAt the time of the last successful verification on any node
     */
    Map<BackupAlarm, String> alarms(Optional<Instant> verifiedAt, Instant now, ZoneId zone) {
        Map<BackupAlarm, String> found = new EnumMap<>(BackupAlarm.class);
        Optional<StoredBackup> full =
                present.stream().filter(StoredBackup::isFull).reduce((earlier, later) -> later);
        if (full.isEmpty()) {
            return found;
        }
        // Allow a grace period, because the backup that is due may still be running.
        Duration grace = BACKUP_GRACE.plus(
                Duration.between(full.get().start(), full.get().end()).multipliedBy(2));
        plan.due(present, now.minus(grace), zone)
                .ifPresent(type -> found.put(
                        BackupAlarm.BACKUP_OVERDUE,
                        "the scheduled " + type + " backup is missing; the newest backup ended at "
                                + present.getLast().end()));
        if (plan.isVerificationDue(
                verifiedAt.or(() -> Optional.of(present.get(0).end())), now.minus(VERIFICATION_GRACE), zone)) {
            found.put(
                    BackupAlarm.PROOF_OVERDUE,
                    verifiedAt
                            .map(time -> "the last verification was at " + time.truncatedTo(ChronoUnit.MINUTES))
                            .orElse("no backup has been verified yet"));
        }
        freeBytes
                .filter(bytes -> bytes < full.get().storedBytes())
                .ifPresent(bytes -> found.put(
                        BackupAlarm.REPOSITORY_FULL,
                        (bytes >> 20) + " MB are free, but the last full backup used "
                                + (full.get().storedBytes() >> 20) + " MB"));
        return found;
    }
}
