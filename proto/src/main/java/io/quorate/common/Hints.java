package io.quorate.common;

/** Holds the long hints, and those that several problem codes share. */
final class Hints {
    static final Hint AGENT_LOG = Hint.of("see the agent log on NODE", Hint.SHOW_AGENT_LOG);
    static final Hint RETRIED = Hint.of(
            "fix the error; the agent retries automatically. The agent log and the server log have details",
            Hint.SHOW_AGENT_LOG);
    static final Hint VACUUM = Hint.of(
            "remove whatever holds back the oldest transaction ID (ROLLBACK PREPARED, pg_drop_replication_slot, pg_terminate_backend), then run VACUUM in that database as a superuser; a switchover does not help");
    static final Hint CERTIFICATE = Hint.of("replace the file in ssl_cert_file; the agent reloads it within seconds");
    static final Hint DISK = Hint.of(
            "enlarge the volume or free disk space, for example with DROP TABLE;"
                    + " 'clusterctl check slots archive' shows what retains WAL",
            "clusterctl check slots archive");
    static final Hint BACK_UP =
            Hint.of("'clusterctl backup now' makes a backup, or reports why it cannot", "clusterctl backup now");
    static final Hint SET_ARCHIVER = Hint.of(
            "give all nodes the command with 'clusterctl settings set archive_mode=on archive_command=COMMAND',"
                    + " or end archiving with 'clusterctl settings set archive_mode=off'. If archive_mode"
                    + " changes, then run 'clusterctl restart --pending'",
            "clusterctl settings set archive_mode=on archive_command=COMMAND",
            "clusterctl settings set archive_mode=off",
            "clusterctl restart --pending");
    static final Hint VERIFY_BACKUP = Hint.of(
            "run 'clusterctl backup verify'; the old backup then expires after the next backup. If this"
                    + " recurs, schedule a verification after each full backup, or keep more backups",
            "clusterctl backup verify");
    static final Hint UPDATE_SERVER = Hint.of(
            "install the latest minor version on all hosts, then run 'clusterctl restart --pending'",
            "clusterctl restart --pending");

    private Hints() {}
}
