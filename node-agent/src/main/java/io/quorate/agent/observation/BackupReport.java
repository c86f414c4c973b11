package io.quorate.agent.observation;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A node's knowledge of the cluster's backups, at most a few seconds old. Unknown values are empty.
 *
 * @param areWanted whether backups are enabled in the cluster-wide settings
 * @param backupAge the time since the newest valid backup of the current data finished; reported by the primary
 * @param proofAge the time since this node last verified such a backup
 * @param dumpAge the time since the newest dump started; reported by the primary
 * @param repositoryFree the free bytes in the repository, if it is a directory; reported by the primary
 * @param work descriptions of the running jobs and their progress, for operators
 */
public record BackupReport(
        boolean areWanted,
        Optional<Duration> backupAge,
        Optional<Duration> proofAge,
        Optional<Duration> dumpAge,
        Optional<Long> repositoryFree,
        List<String> work,
        Set<BackupAlarm> alarms,
        RepositoryReport repository) {
    public static final BackupReport NONE = new BackupReport(
            false, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), List.of(), Set.of());

    public BackupReport {
        work = List.copyOf(work);
        alarms = Set.copyOf(alarms);
    }

    /** Creates the report of a node that has not inspected the repository. */
    public BackupReport(
            boolean areWanted,
            Optional<Duration> backupAge,
            Optional<Duration> proofAge,
            Optional<Duration> dumpAge,
            Optional<Long> repositoryFree,
            List<String> work,
            Set<BackupAlarm> alarms) {
        this(areWanted, backupAge, proofAge, dumpAge, repositoryFree, work, alarms, RepositoryReport.NONE);
    }
}
