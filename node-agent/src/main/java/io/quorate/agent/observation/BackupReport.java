package io.quorate.agent.observation;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What a node knows of the cluster's backups, some seconds ago at most. What it does not know is empty.
 *
 * @param areWanted the settings of all nodes ask for backups
 * @param backupAge since the end of the newest sound backup of the present data; the primary knows it
 * @param proofAge since this node has last proved one of those
 * @param dumpAge since the beginning of the newest dump; the primary knows it
 * @param repositoryFree bytes, where the repository is a directory; the primary knows it
 * @param work what it does now, and how far it is; for people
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
