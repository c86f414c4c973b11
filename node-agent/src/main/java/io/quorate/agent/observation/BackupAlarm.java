package io.quorate.agent.observation;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** What can be wrong with archive, backups and dumps. Programs know each by its name in small letters. */
public enum BackupAlarm {
    ARCHIVE_STUCK(
            "the WAL archive takes nothing",
            "the log of PostgreSQL has the words of archive_command: mend that. Until then WAL fills the disk, and is lost with the nodes"),
    REPOSITORY_FULL(
            "the repository of backups has too little room",
            "make room there, or keep fewer backups: 'clusterctl backup setup --keep N'"),
    BACKUP_FAILED(
            "no backup can be made", "mend that; it is tried again by itself, and at once by 'clusterctl backup now'"),
    BACKUP_OVERDUE(
            "the last backup is older than its schedule", "'clusterctl backup now' makes one, or says why it cannot"),
    PROOF_FAILED(
            "the newest backup did not pass its proof",
            "mend that, or make a new one with 'clusterctl backup now --type full'; then 'clusterctl backup verify'"),
    PROOF_OVERDUE(
            "the last proof of a backup is older than its schedule",
            "'clusterctl backup verify' makes one, or says why it cannot"),
    DUMP_FAILED("the databases cannot be dumped", "mend that; it is tried again by itself. The dumps of before stay"),
    DUMP_OVERDUE(
            "the last complete dump is older than its schedule",
            "check whether the dump directory responds and whether pg_dump waits for a lock (pg_stat_activity)"),
    BACKUP_DAMAGED(
            "the newest backup is damaged",
            "if pages are damaged, repair them on the primary (REINDEX an index, or switch over to a standby with intact files). Then run 'clusterctl backup now --type full'. Older sound backups do not expire meanwhile"),
    BACKUP_INCOMPLETE(
            "files of older backups are missing from the repository",
            "copy the files back, or remove these backups with pgBackRest's expire command and its option --set"),
    BACKUP_MISSING("the current data have no backup", "'clusterctl backup now' makes one, or reports why it cannot"),
    BACKUP_IN_FUTURE(
            "a backup is dated in the future",
            "correct the clocks. pgBackRest may refuse new backups until that time has come or that backup is removed"),
    ARCHIVING_OFF(
            "WAL is not archived",
            "run 'clusterctl restart --pending' to apply archive_mode, which 'clusterctl backup setup' sets"),
    ARCHIVE_GAP(
            "WAL is missing from the archive",
            "check archive_command, archive-push-queue-max and the repository's mount on each node. Recovery is possible again after the next backup: 'clusterctl backup now'"),
    PAST_ARCHIVE_GAP(
            "WAL between older backups is missing from the archive",
            "a later backup exists. Find the cause, then run 'clusterctl backup verify' to clear this alarm"),
    REPOSITORY_UNAVAILABLE(
            "the backup repository is unavailable",
            "mount the repository on this node, or correct pgBackRest's configuration. WAL stays in pg_wal until then"),
    REPOSITORY_DIFFERS(
            "this node does not see the primary's backup repository",
            "mount the same repository on all nodes. After a failover this node would archive WAL to the wrong location"),
    REPOSITORY_OUTDATED(
            "the backup repository has lost its newest backup",
            "check whether the repository was replaced by an older copy or the wrong volume is mounted. If you keep it, run 'clusterctl backup now' and 'clusterctl backup verify'");

    private final String what;
    private final String remedy;

    BackupAlarm(String what, String remedy) {
        this.what = what;
        this.remedy = remedy;
    }

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** As a node tells it. */
    public String problem(String detail) {
        return what + ": " + detail;
    }

    /** Empty for a problem of another kind. */
    public static Optional<String> remedyFor(String problem) {
        return Arrays.stream(values())
                .filter(alarm -> problem.startsWith(alarm.what))
                .map(alarm -> alarm.remedy)
                .findFirst();
    }
}
