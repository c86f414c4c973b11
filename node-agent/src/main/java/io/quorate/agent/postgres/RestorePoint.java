package io.quorate.agent.postgres;

import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The state that data are brought back to: the latest that the archive has, that of a time, or that of a backup's end.
 *
 * @param time with its offset from UTC
 * @param label of the backup; empty for the last one before the time
 */
public record RestorePoint(BackupPlan plan, Optional<OffsetDateTime> time, Optional<String> label) {
    private static final String LATEST = "latest";
    private static final Pattern LABEL = Pattern.compile("[0-9]{8}-[0-9]{6}F(_[0-9]{8}-[0-9]{6}[DI])?");

    /**
     * @param wish {@code latest}, a time such as 2026-12-23T07:33:11+01:00, or a backup's label
     * @throws IllegalArgumentException if it is none of these; the message is for people
     */
    public static RestorePoint of(BackupPlan plan, String wish) {
        if (wish.equals(LATEST)) {
            return new RestorePoint(plan, Optional.empty(), Optional.empty());
        }
        if (LABEL.matcher(wish).matches()) {
            return new RestorePoint(plan, Optional.empty(), Optional.of(wish));
        }
        try {
            return new RestorePoint(plan, Optional.of(OffsetDateTime.parse(wish)), Optional.empty());
        } catch (DateTimeException wrong) {
            throw new IllegalArgumentException(
                    "'" + wish
                            + "' is no state to restore: expected latest, a time with its offset from UTC such as 2026-12-23T07:33:11+01:00, or a backup's label",
                    wrong);
        }
    }

    public boolean isLatest() {
        return time.isEmpty() && label.isEmpty();
    }

    /**
     * The backup that it begins with; empty when none will do.
     *
     * @param present identifier of the cluster's database system; empty where there is no cluster yet. The latest state is one of that
     */
    public Optional<StoredBackup> source(List<StoredBackup> backups, Optional<Long> present) {
        return backups.stream()
                .filter(backup ->
                        !isLatest() || (!backup.isFormer() && present.orElse(backup.system()) == backup.system()))
                .filter(backup -> label.map(backup.label()::equals).orElse(true))
                .filter(backup -> time.map(wanted -> backup.end().isBefore(wanted.toInstant()))
                        .orElse(true))
                .max(Comparator.comparing(StoredBackup::end));
    }

    @Override
    public String toString() {
        return label.map(name -> "the end of backup " + name)
                .or(() -> time.map(moment -> "the state of " + moment))
                .orElse("the latest state");
    }
}
