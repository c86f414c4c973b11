package io.quorate.agent.feature.backup.model;

import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.consensus.model.Timeline;
import java.time.OffsetDateTime;
import java.util.Optional;

/**
 * Describes the state that the operator wants restored.
 *
 * @param isInclusive the target transaction, or the WAL record that starts at the target LSN, is replayed too
 * @param timeline the timeline to follow; empty for the one on which the cluster was at the target
 * @param backup label of the backup to start from, even if it is damaged; empty for the newest suitable one
 */
public record RestorePoint(
        BackupPlan plan,
        RecoveryTarget target,
        boolean isInclusive,
        Optional<Timeline> timeline,
        Optional<String> backup) {
    /**
     * Checks that the options fit the target.
     *
     * @throws IllegalArgumentException if they do not, with a message for the operator
     */
    public RestorePoint {
        if (isInclusive
                && !(target instanceof RecoveryTarget.Location || target instanceof RecoveryTarget.Transaction)) {
            throw new IllegalArgumentException("--inclusive applies only to the targets lsn:LSN and xid:ID");
        }
        if (backup.isPresent() && !RecoveryTarget.LABEL.matcher(backup.get()).matches()) {
            throw new IllegalArgumentException("invalid value \"" + backup.get()
                    + "\" for --backup: expected a backup label such as 20261223-104625F");
        }
        if (target instanceof RecoveryTarget.BackupEnd && (timeline.isPresent() || backup.isPresent())) {
            throw new IllegalArgumentException(
                    "--timeline and --backup do not apply when the target is the end of a backup");
        }
    }

    /**
     * Returns a restore point for the given target, with default options.
     *
     * @throws IllegalArgumentException if {@link RecoveryTarget#parse} rejects the target
     */
    public static RestorePoint of(BackupPlan plan, String target) {
        return new RestorePoint(plan, RecoveryTarget.parse(target), false, Optional.empty(), Optional.empty());
    }

    /** Validates the value of the option {@code --timeline}. */
    public static Timeline parseTimeline(String text) {
        if (!text.matches("[1-9][0-9]{0,9}") || Long.parseLong(text) > 0xFFFF_FFFFL) {
            throw new IllegalArgumentException(
                    "invalid value \"" + text + "\" for --timeline: expected a decimal number from 1 to 4294967295");
        }
        return new Timeline(Long.parseLong(text));
    }

    public boolean isLatest() {
        return target instanceof RecoveryTarget.Latest;
    }

    public Optional<OffsetDateTime> time() {
        return target instanceof RecoveryTarget.Time wanted ? Optional.of(wanted.time()) : Optional.empty();
    }

    @Override
    public String toString() {
        return state() + timeline.map(number -> " on timeline " + number).orElse("");
    }

    private String state() {
        String side = isInclusive ? "the state after " : "the state before ";
        if (target instanceof RecoveryTarget.BackupEnd end) {
            return "the end of backup " + end.label();
        }
        if (target instanceof RecoveryTarget.Location location) {
            return side + "LSN " + location.lsn();
        }
        if (target instanceof RecoveryTarget.Transaction transaction) {
            return side + "the commit of transaction " + transaction.id();
        }
        if (target instanceof RecoveryTarget.Named named) {
            return "the restore point \"" + named.name() + "\"";
        }
        return time().map(moment -> "the state as of " + moment).orElse("the latest state");
    }
}
