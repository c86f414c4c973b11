package io.quorate.chaos.day;

import static io.quorate.chaos.day.ActTarget.DATABASE;

import java.util.List;

/** The DBA actions that change roles, privileges and databases, as hardening scripts and restored dumps do. */
final class RoleActs {
    private static final String RECONNECT = "; sql 'SELECT count(pg_terminate_backend(pid)) FROM pg_stat_replication'";
    private static final String ALL_STREAM =
            "(SELECT count(*) >= 1 FROM pg_stat_replication WHERE state = 'streaming')";
    private static final String LIBRARY = "no_such_audit";

    private RoleActs() {}

    static List<Act> all() {
        return List.of(
                Act.at(DATABASE, "the superuser may not log in", "sql 'ALTER ROLE postgres NOLOGIN'")
                        .repairedWhen("true"),
                Act.at(DATABASE, "the superuser loses SUPERUSER", "sql 'ALTER ROLE postgres NOSUPERUSER'")
                        .repairedWhen("rolsuper FROM pg_roles WHERE rolname = 'postgres'"),
                replication("has another password", "PASSWORD 'another'"),
                replication("may not connect", "CONNECTION LIMIT 0"),
                replication("has expired", "VALID UNTIL '2000-01-01'"),
                replication("may not log in", "NOLOGIN"),
                replication("may not replicate", "NOREPLICATION"),
                Act.at(
                                DATABASE,
                                "CONNECT on database postgres is revoked from PUBLIC",
                                "sql 'REVOKE CONNECT ON DATABASE postgres FROM PUBLIC'")
                        .repairedWhen("has_database_privilege('quorate_replication', 'postgres', 'CONNECT')"),
                forAllRoles("another role", "role = 'pg_monitor'", "role"),
                forAllRoles("a short statement timeout", "statement_timeout = '300ms'", "statement_timeout"),
                forAllRoles("a lock timeout", "lock_timeout = '100ms'", "lock_timeout"),
                forAllRoles("another search_path", "search_path = 'public, pg_catalog'", "search_path"),
                forAllRoles(
                                "a missing preload library",
                                "session_preload_libraries = " + LIBRARY,
                                "session_preload_libraries")
                        .expectingProblems(LIBRARY)
                        .rejectsClients(),
                forAllRoles(
                                "read-only transactions",
                                "default_transaction_read_only = on",
                                "default_transaction_read_only")
                        .rejectsClients());
    }

    /**
     * Returns an action that changes the replication role. It also disconnects the standbys, because the change takes
     * effect only when they reconnect.
     */
    private static Act replication(String what, String change) {
        return Act.at(
                        DATABASE,
                        "the replication role " + what,
                        "sql \"ALTER ROLE quorate_replication " + change + "\"" + RECONNECT)
                .repairedWhen(ALL_STREAM);
    }

    private static Act forAllRoles(String what, String setting, String name) {
        return Act.at(DATABASE, "all sessions have " + what, "sql \"ALTER ROLE ALL SET " + setting + "\"")
                .revertedBy("sql 'ALTER ROLE ALL RESET " + name + "'");
    }
}
