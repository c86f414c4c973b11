package io.quorate.agent.postgres.session;

/**
 * Builds the problem messages for a server that rejects the agent's usual login. Each contains PostgreSQL's own message
 * and a hint.
 */
final class LoginProblem {
    private static final String SEE_SERVER_LOG = "see the server log for details";

    private LoginProblem() {}

    static String usingFallback(LoginMethod usual, RefusedByServer refusal, LoginMethod taken) {
        return describeRejection(usual, refusal) + "; the agent connects "
                + (usual.isWalsender() == taken.isWalsender() ? "" : "with a replication connection ") + "as "
                + taken.role() + " to database " + taken.database() + " instead; " + remedy(usual, refusal);
    }

    static String lockedOut(LoginMethod usual, RefusedByServer refusal) {
        return describeRejection(usual, refusal)
                + "; the agent cannot open new sessions, which limits what it can do for this server; "
                + remedy(usual, refusal);
    }

    static String replicationRejected(RefusedByServer refusal) {
        return "PostgreSQL is running, but rejects the replication connection that the agent needs to read its WAL position: "
                + refusal.getMessage() + "; "
                + (refusal.isOutOfConnections() && refusal.hostFault().isEmpty()
                        ? "close some replication connections, or increase max_wal_senders"
                        : SEE_SERVER_LOG);
    }

    private static String describeRejection(LoginMethod usual, RefusedByServer refusal) {
        return "PostgreSQL is running, but rejects connections of role " + usual.role() + " to database "
                + usual.database() + ": " + refusal.getMessage();
    }

    private static String remedy(LoginMethod usual, RefusedByServer refusal) {
        if (refusal.hostFault().isPresent()) {
            return switch (refusal.hostFault().get()) {
                case SHARED_MEMORY ->
                    "its shared memory was removed, for example by systemd's RemoveIPC, and only a restart repairs that";
                case CATALOG -> "restore the file or its permissions, or rebuild the node";
                case RESOURCES ->
                    "check the host's memory, and the limits on processes (TasksMax, LimitNPROC) and open files";
            };
        }
        if (refusal.isForLock()) {
            return "wait for that session to finish, or terminate it (an open session can find it in pg_locks); after the loss of a"
                    + " primary, the lock is released by the WAL of the next primary";
        }
        if (refusal.isOutOfConnections()) {
            return "close unneeded sessions, or increase max_connections";
        }
        if (refusal.isForDatabase()) {
            return "on the primary, run ALTER DATABASE " + usual.database()
                    + " ALLOW_CONNECTIONS true, or CREATE DATABASE if it does not exist; until then no node can be"
                    + " cloned or rewound";
        }
        if (refusal.isForRole()) {
            return "on the primary, run ALTER ROLE " + usual.role()
                    + " SUPERUSER LOGIN (or CREATE ROLE if it does not exist), or set postgres.superuser in the agent configuration file to another superuser";
        }
        return SEE_SERVER_LOG;
    }
}
