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
    DUMP_FAILED("the databases cannot be dumped", "mend that; it is tried again by itself. The dumps of before stay");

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
