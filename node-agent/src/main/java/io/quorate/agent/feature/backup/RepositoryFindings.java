package io.quorate.agent.feature.backup;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.agent.feature.backup.model.ArchiveGap;
import io.quorate.agent.feature.backup.model.RepositoryContents;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.RepositoryHealth.Detected;
import io.quorate.agent.os.NameList;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The alarms and notes that result from an inspection of the backup repository. This class has no side effects. */
record RepositoryFindings(Map<BackupAlarm, String> alarms, List<Remark> notes) {
    private static final int MAX_GAPS_NAMED = 3;
    private static final int MAX_BACKUPS_NAMED = 20;

    /**
     * Derives the alarms and notes from an inspection.
     *
     * @param verified the time of the last successful verification on any node
     * @param areBackupsFailing true if the attempts to take a backup are failing
     */
    static RepositoryFindings of(
            RepositoryHealth health, Optional<Instant> verified, boolean areBackupsFailing, Instant now) {
        Map<BackupAlarm, String> alarms = new EnumMap<>(BackupAlarm.class);
        List<Remark> notes = new ArrayList<>();
        List<StoredBackup> all = health.contents().backups();
        health.damage().ifPresent(damage -> alarms.put(BackupAlarm.BACKUP_DAMAGED, damage));
        boolean isNewestIncomplete = !all.isEmpty()
                && health.damage().isPresent()
                && health.incomplete().contains(all.getLast().label());
        if (!health.incomplete().isEmpty() && !isNewestIncomplete) {
            NameList labels = new NameList(MAX_BACKUPS_NAMED);
            health.incomplete().forEach(labels::add);
            alarms.put(BackupAlarm.BACKUP_INCOMPLETE, labels.toString());
        }
        health.heldBackup()
                .ifPresent(label -> alarms.put(
                        BackupAlarm.EXPIRY_HELD, label + " and all later WAL stay until a later backup is verified"));
        all.stream()
                .filter(backup -> backup.isInFuture(now))
                .findFirst()
                .ifPresent(backup ->
                        alarms.put(BackupAlarm.BACKUP_IN_FUTURE, backup.label() + " ended at " + backup.end()));
        if (health.isArchiveModeOff()) {
            alarms.put(BackupAlarm.ARCHIVING_OFF, "archive_mode is off on the primary");
        } else if (all.stream().allMatch(StoredBackup::isFormer)) {
            health.externalHost()
                    .map(host -> "repository host " + host + " has not taken a full backup yet")
                    .or(() -> areBackupsFailing ? Optional.of("the first full backup keeps failing") : Optional.empty())
                    .ifPresent(why -> alarms.put(BackupAlarm.BACKUP_MISSING, why));
        }
        health.externalHost()
                .filter(host -> health.neededBackup().isPresent())
                .ifPresent(host -> alarms.put(
                        BackupAlarm.BACKUP_OVERDUE,
                        "the current data cannot be recovered from the newest backup, and only repository host " + host
                                + " can take a new one"));
        // A new backup often follows a gap within seconds. Keep the alarm until the next verification, so that an
        // operator sees it.
        Predicate<Detected<ArchiveGap>> isOpen = gap -> gap.fault().until().isEmpty();
        Predicate<Detected<ArchiveGap>> isAcknowledged = isOpen.negate()
                .and(gap -> isAfter(verified, gap.at())
                        && isAfter(verified, gap.fault().until().orElseThrow()));
        describe(health, isOpen).ifPresent(gaps -> alarms.put(BackupAlarm.ARCHIVE_GAP, gaps));
        describe(health, isOpen.or(isAcknowledged).negate())
                .ifPresent(gaps -> alarms.put(BackupAlarm.PAST_ARCHIVE_GAP, gaps));
        describe(health, isAcknowledged)
                .ifPresent(gaps -> notes.add(
                        ProblemCode.ARCHIVE_GAP_ACKNOWLEDGED.remark(BackupAlarm.PAST_ARCHIVE_GAP.problem(gaps))));
        health.lostBackup()
                .filter(lost -> !isLossAcknowledged(health, verified))
                .ifPresent(lost ->
                        alarms.put(BackupAlarm.REPOSITORY_OUTDATED, lost.fault() + " is no longer in the repository"));
        health.externalHost()
                .ifPresent(host -> notes.add(
                        ProblemCode.EXTERNAL_BACKUPS.remark("backups are started and expired on repository host " + host
                                + "; Quorate monitors and verifies them")));
        return new RepositoryFindings(alarms, notes);
    }

    /**
     * Returns true if a newer backup has replaced the one that disappeared, and a verification has succeeded since the
     * loss.
     */
    static boolean isLossAcknowledged(RepositoryHealth health, Optional<Instant> verified) {
        return health.lostBackup()
                .filter(lost -> health.contents().reaches(lost.fault()) && isAfter(verified, lost.at()))
                .isPresent();
    }

    private static boolean isAfter(Optional<Instant> verified, Instant time) {
        return verified.filter(time::isBefore).isPresent();
    }

    private static Optional<String> describe(RepositoryHealth health, Predicate<Detected<ArchiveGap>> wanted) {
        List<Detected<ArchiveGap>> gaps = health.gaps().stream().filter(wanted).toList();
        String named = gaps.stream()
                .limit(MAX_GAPS_NAMED)
                .map(gap -> gap.fault().describe())
                .collect(Collectors.joining("; "));
        return gaps.isEmpty()
                ? Optional.empty()
                : Optional.of(named + (gaps.size() > MAX_GAPS_NAMED ? "; and further gaps" : ""));
    }

    /**
     * Compares a standby's view of the repository with what the primary had reported before the standby read it.
     *
     * @param system the cluster's system identifier
     * @return a description of what the standby does not see; empty if the views agree
     */
    static Optional<String> difference(RepositoryContents own, RepositoryReport primary, Optional<Long> system) {
        String ownSegment =
                system.equals(Optional.of(own.system())) ? own.lastSegment().orElse("") : "";
        return primary.newestBackup()
                .filter(label -> !own.reaches(label))
                .map(label -> "backup " + label)
                .or(() -> primary.lastSegment()
                        .filter(segment -> segment.compareTo(ownSegment) > 0)
                        .map(segment -> "WAL segment " + segment))
                .map(missing -> "the primary sees " + missing + " in the repository, but this node does not");
    }
}
