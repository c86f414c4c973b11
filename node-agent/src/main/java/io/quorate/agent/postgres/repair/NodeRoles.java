package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The current state of the roles that the nodes use: the replication role for streaming, cloning and rewinding, and the
 * superuser that connects over the private socket. Determines which repairs they need. This class has no side effects.
 *
 * @param isClosed true if the database that the nodes connect to accepts only superusers; empty if that database does
 *     not exist
 */
public record NodeRoles(
        Optional<ReplicationRole> replication, Optional<Superuser> superuser, Optional<Boolean> isClosed) {
    private static final String ROLE = UpstreamConfig.REPLICATION_ROLE;

    /**
     * The functions that pg_rewind calls on its source (see the notes on pg_rewind in the PostgreSQL manual), the one
     * with which a standby cluster reads the rules of its source, and
     * further functions that pg_rewind and the agents call there. The last are executable by PUBLIC unless that
     * privilege was revoked.
     */
    private static final List<String> FUNCTIONS = List.of(
            "pg_ls_dir(text, boolean, boolean)",
            "pg_stat_file(text, boolean)",
            "pg_read_binary_file(text)",
            "pg_read_binary_file(text, bigint, bigint, boolean)",
            "pg_hba_file_rules()",
            "pg_control_checkpoint()",
            "pg_control_system()",
            "pg_current_wal_insert_lsn()",
            "pg_is_in_recovery()",
            "pg_walfile_name(pg_lsn)");

    private static final String SEPARATOR = ";";

    /**
     * Disables event triggers for the replication role, because a login trigger that raises an error would lock the
     * nodes out. Only a superuser can change this parameter within a session, so it is set on the role.
     */
    private static final String OWN_SETTING = "ARRAY['event_triggers=off']";

    private static final int WITH_LOGIN_TRIGGERS = 170000;

    /** Reads the state of the roles as a single row. The query parameter is the superuser's name. */
    static final String QUERY = "SELECT r.rolcanlogin, r.rolreplication,"
            + " COALESCE(r.rolvaliduntil, 'infinity') <> 'infinity', r.rolconnlimit >= 0, r.rolpassword,"
            + " (SELECT string_agg(statement, '; ' ORDER BY number) FROM ("
            + "SELECT 1, 'ALTER ROLE " + ROLE
            + "' || COALESCE(' IN DATABASE ' || quote_ident(datname), '') || ' RESET ALL'"
            + " FROM pg_db_role_setting LEFT JOIN pg_database ON pg_database.oid = setdatabase"
            + " WHERE setrole = r.oid AND NOT (setdatabase = 0 AND setconfig = " + OWN_SETTING + ")"
            + " UNION ALL SELECT 2, 'ALTER ROLE " + ROLE + " SET event_triggers = off'"
            + " WHERE r.oid IS NOT NULL AND current_setting('server_version_num')::int >= " + WITH_LOGIN_TRIGGERS
            + " AND NOT EXISTS (SELECT FROM pg_db_role_setting WHERE setrole = r.oid AND setdatabase = 0 AND setconfig = "
            + OWN_SETTING + ")) settings(number, statement)),"
            + " has_database_privilege(r.oid, d.oid, 'CONNECT'),"
            + " has_schema_privilege(r.oid, 'pg_catalog', 'USAGE'),"
            + " (SELECT string_agg(name, '" + SEPARATOR + "') FROM unnest(ARRAY"
            + FUNCTIONS.stream().map(name -> "'" + name + "'").collect(Collectors.joining(", ", "[", "]"))
            + ") name WHERE NOT has_function_privilege(r.oid, name, 'EXECUTE')),"
            + " s.rolcanlogin, s.rolsuper, d.datconnlimit = 0"
            + " FROM (SELECT 1) one"
            + " LEFT JOIN pg_authid r ON r.rolname = '" + ROLE + "'"
            + " LEFT JOIN pg_authid s ON s.rolname = ?"
            + " LEFT JOIN pg_database d ON d.datname = '" + UpstreamConfig.DATABASE + "'";

    /**
     * The attributes and privileges of the replication role.
     *
     * @param storedPassword the password as stored in {@code pg_authid}; empty if there is none
     * @param resets the statements that give the role exactly the session settings that it needs; empty if it already
     *     has them
     * @param missingFunctions the functions that the role lacks the privilege to execute
     */
    record ReplicationRole(
            boolean canLogIn,
            boolean canReplicate,
            boolean expires,
            boolean isLimited,
            String storedPassword,
            String resets,
            boolean canConnect,
            boolean canUseCatalog,
            List<String> missingFunctions) {}

    record Superuser(boolean canLogIn, boolean isSuperuser) {}

    /** Returns the psql commands that the role still needs on the source of a standby cluster. They contain no password. */
    public static List<String> statementsForSource(ServerSession primary) throws SQLException {
        Optional<ReplicationRole> existing = read(primary.row(QUERY, "")).replication();
        ReplicationRole role =
                existing.orElse(new ReplicationRole(true, true, false, false, "", "", false, true, FUNCTIONS));
        List<Repair> repairs = new ArrayList<>();
        addAttributes(role, true, "", repairs);
        addPrivileges(role, repairs);
        if (existing.isEmpty()
                || !primary.isTrue("SELECT pg_has_role(?::name, 'pg_read_all_settings', 'USAGE')", ROLE)) {
            repairs.add(grant("pg_read_all_settings"));
        }
        List<String> lines = new ArrayList<>();
        addIf(existing.isEmpty(), "CREATE ROLE " + ROLE + " LOGIN REPLICATION;", lines);
        repairs.stream()
                .map(Repair::statement)
                .filter(statement -> !statement.equals(role.resets()))
                .forEach(statement -> lines.add(statement + ";"));
        if (!role.storedPassword().startsWith("SCRAM-SHA-256$")) {
            lines.addAll(List.of("SET password_encryption = 'scram-sha-256';", "\\password " + ROLE));
        }
        return lines;
    }

    static NodeRoles read(List<Optional<String>> row) {
        Optional<ReplicationRole> replication = row.get(0)
                .map(canLogIn -> new ReplicationRole(
                        canLogIn.equals("t"),
                        isTrue(row.get(1)),
                        isTrue(row.get(2)),
                        isTrue(row.get(3)),
                        row.get(4).orElse(""),
                        row.get(5).orElse(""),
                        // The value is null if the database is missing, and then no privilege can be granted on it.
                        !row.get(6).equals(Optional.of("f")),
                        isTrue(row.get(7)),
                        row.get(8).map(names -> List.of(names.split(SEPARATOR))).orElse(List.of())));
        return new NodeRoles(
                replication,
                row.get(9).map(canLogIn -> new Superuser(canLogIn.equals("t"), isTrue(row.get(10)))),
                row.get(11).map("t"::equals));
    }

    private static boolean isTrue(Optional<String> value) {
        return value.equals(Optional.of("t"));
    }

    /** Returns the problems that only the operator can fix, as messages that include a hint. */
    List<String> problems(String superuserName) {
        List<String> problems = new ArrayList<>();
        String database = UpstreamConfig.DATABASE;
        addIf(
                superuser.isEmpty(),
                "role " + superuserName
                        + " does not exist, but the agent connects as this role: create it with SUPERUSER and LOGIN, or set"
                        + " postgres.superuser to another role in each agent configuration file",
                problems);
        addIf(
                isClosed.isEmpty(),
                "database " + database + " does not exist: no node can be rewound or cloned until you create it",
                problems);
        addIf(
                isClosed.equals(Optional.of(true)),
                "database " + database
                        + " accepts only superusers, so no node can be rewound or cloned: run ALTER DATABASE "
                        + database + " CONNECTION LIMIT -1 (use REVOKE CONNECT to keep other roles out)",
                problems);
        return problems;
    }

    /**
     * Returns the necessary repairs in the order in which they must run. A newly created role is granted its privileges
     * only after the roles have been read again.
     *
     * @param superuserName the role that the agents connect as
     * @param hasPassword true if the stored password matches the nodes' replication password
     * @param verifier the SCRAM verifier to store if the password does not match
     */
    List<Repair> repairs(String superuserName, boolean hasPassword, String verifier) {
        List<Repair> repairs = new ArrayList<>();
        superuser.ifPresent(role -> {
            List<String> changes = new ArrayList<>();
            addIf(!role.canLogIn(), "LOGIN", changes);
            addIf(!role.isSuperuser(), "SUPERUSER", changes);
            if (!changes.isEmpty()) {
                repairs.add(new Repair(
                        "role " + superuserName + " (" + String.join(", ", changes) + ")",
                        "ALTER ROLE \"" + superuserName.replace("\"", "\"\"") + "\" " + String.join(" ", changes)));
            }
        });
        if (replication.isEmpty()) {
            repairs.add(new Repair(
                    "role " + ROLE + " (it was missing)",
                    "CREATE ROLE " + ROLE + " LOGIN REPLICATION PASSWORD '" + verifier + "'"));
        } else {
            addAttributes(replication.get(), hasPassword, verifier, repairs);
            addPrivileges(replication.get(), repairs);
        }
        return repairs;
    }

    private static void addAttributes(
            ReplicationRole role, boolean hasPassword, String verifier, List<Repair> repairs) {
        List<String> changes = new ArrayList<>();
        addIf(!role.canLogIn(), "LOGIN", changes);
        addIf(!role.canReplicate(), "REPLICATION", changes);
        addIf(role.expires(), "VALID UNTIL", changes);
        addIf(role.isLimited(), "CONNECTION LIMIT", changes);
        addIf(!hasPassword, "PASSWORD", changes);
        if (!changes.isEmpty()) {
            repairs.add(new Repair(
                    "role " + ROLE + " (" + String.join(", ", changes) + ")",
                    "ALTER ROLE " + ROLE + " LOGIN REPLICATION VALID UNTIL 'infinity' CONNECTION LIMIT -1"
                            + (hasPassword ? "" : " PASSWORD '" + verifier + "'")));
        }
        if (!role.resets().isEmpty()) {
            repairs.add(new Repair("the session settings of role " + ROLE, role.resets()));
        }
    }

    private static void addPrivileges(ReplicationRole role, List<Repair> repairs) {
        if (!role.canConnect()) {
            repairs.add(grant("CONNECT ON DATABASE " + UpstreamConfig.DATABASE));
        }
        if (!role.canUseCatalog()) {
            repairs.add(grant("USAGE ON SCHEMA pg_catalog"));
        }
        role.missingFunctions().forEach(name -> repairs.add(grant("EXECUTE ON FUNCTION pg_catalog." + name)));
    }

    private static Repair grant(String privilege) {
        return new Repair(privilege + " for role " + ROLE, "GRANT " + privilege + " TO " + ROLE);
    }

    private static void addIf(boolean condition, String change, List<String> changes) {
        if (condition) {
            changes.add(change);
        }
    }
}
