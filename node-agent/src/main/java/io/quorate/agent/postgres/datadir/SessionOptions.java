package io.quorate.agent.postgres.datadir;

/**
 * Builds the startup options of every session that the agent or one of its programs opens. Startup options take
 * precedence over the settings of the server, the database and the role, so none of those can break such a session. A
 * parameter that the server does not know, or that the role may not set, is a fatal error; the options therefore depend
 * on the version and on the role.
 */
public final class SessionOptions {
    /**
     * The options that any role may set in every supported version. No statement waits for synchronous standbys,
     * because it may be the statement that allows them to connect. A standby rejects every statement of a serializable
     * session. A preloaded session library may be missing on this node.
     */
    private static final String ANY_ROLE_OPTIONS = "-c search_path=pg_catalog -c default_transaction_read_only=off"
            + " -c default_transaction_isolation=read\\ committed -c synchronous_commit=local -c role=none"
            + " -c local_preload_libraries= -c exit_on_error=off"
            + " -c standard_conforming_strings=on -c jit=off -c max_parallel_workers_per_gather=0"
            + " -c idle_in_transaction_session_timeout=0 -c lock_timeout=0";

    /**
     * The options that keep the agent's statements out of the server log and out of pg_stat_statements; without that
     * library the parameter is an unused placeholder. Each configuration check, one every few seconds, would otherwise
     * log every missing optional file.
     */
    private static final String SUPERUSER_OPTIONS = " -c session_preload_libraries= -c temp_file_limit=-1"
            + " -c log_statement=none -c log_duration=off -c log_min_duration_statement=-1 -c log_min_messages=fatal"
            + " -c pg_stat_statements.track=none";

    private static final String NO_STATEMENT_TIMEOUT = " -c statement_timeout=0";

    /**
     * The options for libpq programs. The JDBC driver sets the encoding and the date style itself, but libpq does not.
     * SQL_ASCII disables encoding conversion, so that it cannot fail.
     */
    private static final String PROGRAM_OPTIONS =
            NO_STATEMENT_TIMEOUT + " -c client_encoding=SQL_ASCII -c DateStyle=ISO,MDY -c client_min_messages=warning";

    /**
     * The options for programs that run as a superuser. The agent parses their messages, and a damaged page must be an
     * error in a dump or a verification.
     */
    private static final String SUPERUSER_PROGRAM_OPTIONS =
            " -c lc_messages=C -c zero_damaged_pages=off -c ignore_checksum_failure=off";

    /**
     * The options for replication sessions. Up to PostgreSQL 14, such a session also loads the preloaded session
     * libraries.
     */
    public static final String FOR_REPLICATION = "-c session_preload_libraries= -c local_preload_libraries=";

    /**
     * The option with which the primary quickly detects a lost node and releases its replication slot. It is set for
     * each connection between nodes, so that other replication clients keep the server's value.
     */
    public static final String WAL_SENDER_TIMEOUT = "-c wal_sender_timeout=5s";

    /**
     * The options for a session of the replication role on another node, whose version is unknown before login. See
     * {@link #afterLogin}.
     */
    public static final String FOR_UPSTREAM = ANY_ROLE_OPTIONS + NO_STATEMENT_TIMEOUT + " " + WAL_SENDER_TIMEOUT;

    private static final int WITH_IDLE_SESSION_TIMEOUT = 14;
    private static final int WITH_TRANSACTION_TIMEOUT = 17;
    private static final int WITH_LOGIN_TRIGGERS = 17;

    private SessionOptions() {}

    /** Returns the options of the agent's own superuser sessions, to which the caller adds {@link #statementTimeout}. */
    public static String of(int majorVersion) {
        return ANY_ROLE_OPTIONS
                + SUPERUSER_OPTIONS
                + timeouts(majorVersion)
                + (majorVersion >= WITH_LOGIN_TRIGGERS ? " -c event_triggers=off" : "");
    }

    /**
     * Returns the options of a superuser session that reads a few rows of the catalogs, through their indexes. It must end well within
     * the 5 s for which CREATE, ALTER and DROP DATABASE wait for other sessions, if possible even while the agent is stalled.
     */
    public static String forBriefSession(int majorVersion) {
        return of(majorVersion) + " -c statement_timeout=1s -c lock_timeout=100ms -c enable_seqscan=off"
                + (majorVersion >= WITH_IDLE_SESSION_TIMEOUT ? " -c idle_session_timeout=2s" : "");
    }

    /** Returns {@code PGOPTIONS} for a program that connects as a superuser. */
    static String forSuperuserProgram(int majorVersion) {
        return of(majorVersion) + PROGRAM_OPTIONS + SUPERUSER_PROGRAM_OPTIONS;
    }

    /** Returns {@code PGOPTIONS} for a program that connects as the replication role. */
    static String forReplicationProgram(int majorVersion) {
        return ANY_ROLE_OPTIONS + timeouts(majorVersion) + PROGRAM_OPTIONS + " " + WAL_SENDER_TIMEOUT;
    }

    /** Returns the statements that complete {@link #FOR_UPSTREAM} once the server's version is known; an empty string if none are needed. */
    public static String afterLogin(int majorVersion) {
        return timeouts(majorVersion).replaceAll(" -c (\\S+)", "SET $1;");
    }

    private static String timeouts(int majorVersion) {
        return (majorVersion >= WITH_TRANSACTION_TIMEOUT ? " -c transaction_timeout=0" : "")
                + (majorVersion >= WITH_IDLE_SESSION_TIMEOUT ? " -c idle_session_timeout=0" : "");
    }

    public static String statementTimeout(Deadline deadline) {
        return " -c statement_timeout=" + Math.max(1, deadline.remaining().toMillis());
    }
}
