package io.quorate.agent.backup;

import io.quorate.agent.backup.model.BackupPlan;
import io.quorate.agent.backup.model.StoredBackup;
import io.quorate.agent.observation.BackupAlarm;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the repository had at a look of the primary's, and what is wrong with that. Pure.
 *
 * @param present backups of the present data, oldest first
 * @param free bytes; empty where that is not known
 */
record Stock(BackupPlan plan, List<StoredBackup> present, Optional<Long> free) {
    private static final Duration BACKUP_GRACE = Duration.ofHours(1);
    private static final Duration PROOF_GRACE = Duration.ofDays(1);

    /** Returns the end of the newest sound backup. */
    Optional<Instant> newest() {
        return present.stream()
                .filter(backup -> !backup.isDamaged())
                .map(StoredBackup::end)
                .max(Instant::compareTo);
    }

    /** @param proved when any node has last proved one */
    Map<BackupAlarm, String> alarms(Optional<Instant> proved, Instant now, ZoneId zone) {
        Map<BackupAlarm, String> found = new EnumMap<>(BackupAlarm.class);
        Optional<StoredBackup> full =
                present.stream().filter(StoredBackup::isFull).reduce((earlier, later) -> later);
        if (full.isEmpty()) {
            return found;
        }
        // The one that is due may be under way.
        Duration grace = BACKUP_GRACE.plus(
                Duration.between(full.get().start(), full.get().end()).multipliedBy(2));
        plan.due(present, now.minus(grace), zone)
                .ifPresent(type -> found.put(
                        BackupAlarm.BACKUP_OVERDUE,
                        "the " + type + " one is missing, the newest ended at "
                                + present.get(present.size() - 1).end()));
        if (plan.isProofDue(proved.or(() -> Optional.of(present.get(0).end())), now.minus(PROOF_GRACE), zone)) {
            found.put(
                    BackupAlarm.PROOF_OVERDUE,
                    proved.map(time -> "it was at " + time.truncatedTo(ChronoUnit.MINUTES))
                            .orElse("there has been none"));
        }
        free.filter(bytes -> bytes < full.get().storedBytes())
                .ifPresent(bytes -> found.put(
                        BackupAlarm.REPOSITORY_FULL,
                        (bytes >> 20) + " MB are free, and the last full backup took "
                                + (full.get().storedBytes() >> 20) + " MB"));
        return found;
    }
}
