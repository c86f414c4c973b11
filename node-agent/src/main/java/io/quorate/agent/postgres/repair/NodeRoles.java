package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.session.UpstreamConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The roles that the nodes work as, as a database has them: the one by which they stream, clone and rewind, and the superuser over the
 * private socket. Says what is missing of them. Pure.
 *
 * @param isClosed the database that the nodes connect to lets nobody in but superusers; empty where it is missing
 */
record NodeRoles(Optional<ReplicationRole> replication, Optional<Superuser> superuser, Optional<Boolean> isClosed) {
    private static final String ROLE = UpstreamConfig.REPLICATION_ROLE;

    /** What pg_rewind calls on its source (manual, pg_rewind, Notes), and what it and the agents ask there besides: open to all, unless taken back. */
    private static final List<String> FUNCTIONS = List.of(
            "pg_ls_dir(text, boolean, boolean)",
            "pg_stat_file(text, boolean)",
            "pg_read_binary_file(text)",
            "pg_read_binary_file(text, bigint, bigint, boolean)",
            "pg_control_checkpoint()",
            "pg_control_system()",
            "pg_current_wal_insert_lsn()",
            "pg_is_in_recovery()",
            "pg_walfile_name(pg_lsn)");

    private static final String SEPARATOR = ";";

    /** A login trigger that raises would keep the nodes out. No other role than a superuser can set that for its own sessions. */
    private static final String OWN_SETTING = "ARRAY['event_triggers=off']";

    private static final int WITH_LOGIN_TRIGGERS = 170000;

    /** One row. The parameter is the superuser's name. */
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
     * @param storedPassword as PostgreSQL keeps it; empty for none
     * @param resets statements by which the role's sessions have the settings that they need, and no others; empty where that is so
     * @param missingFunctions that it may not call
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

    static NodeRoles read(List<Optional<String>> row) {
        Optional<ReplicationRole> replication = row.get(0)
                .map(canLogIn -> new ReplicationRole(
                        canLogIn.equals("t"),
                        isTrue(row.get(1)),
                        isTrue(row.get(2)),
                        isTrue(row.get(3)),
                        row.get(4).orElse(""),
                        row.get(5).orElse(""),
                        // Unknown where the database is missing: nothing can be granted on it.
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

    /** What only its owner can put right: sentences with the remedy. */
    List<String> problems(String superuserName) {
        List<String> problems = new ArrayList<>();
        String database = UpstreamConfig.DATABASE;
        addIf(
                superuser.isEmpty(),
                "role " + superuserName
                        + " does not exist, as whom the agent works: make it (SUPERUSER, LOGIN), or name"
                        + " another one in postgres.superuser of each agent's file",
                problems);
        addIf(
                isClosed.isEmpty(),
                "database " + database + " does not exist: no node can be rewound or cloned until somebody makes it",
                problems);
        addIf(
                isClosed.equals(Optional.of(true)),
                "database " + database
                        + " lets only superusers in, so no node can be rewound or cloned: ALTER DATABASE " + database
                        + " CONNECTION LIMIT -1 (REVOKE CONNECT keeps others out)",
                problems);
        return problems;
    }

    /**
     * What has to be done, in this order. A role that has just been made is granted its rights after another look.
     *
     * @param superuserName as whom the agents work
     * @param hasPassword the stored one is that of the nodes
     * @param verifier what to store instead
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
            addRights(replication.get(), repairs);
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
            repairs.add(new Repair("settings for the sessions of role " + ROLE, role.resets()));
        }
    }

    private static void addRights(ReplicationRole role, List<Repair> repairs) {
        if (!role.canConnect()) {
            repairs.add(grant("CONNECT ON DATABASE " + UpstreamConfig.DATABASE));
        }
        if (!role.canUseCatalog()) {
            repairs.add(grant("USAGE ON SCHEMA pg_catalog"));
        }
        role.missingFunctions().forEach(name -> repairs.add(grant("EXECUTE ON FUNCTION pg_catalog." + name)));
    }

    private static Repair grant(String right) {
        return new Repair(right + " for role " + ROLE, "GRANT " + right + " TO " + ROLE);
    }

    private static void addIf(boolean isSo, String change, List<String> changes) {
        if (isSo) {
            changes.add(change);
        }
    }
}
