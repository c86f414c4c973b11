package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A parameter that was set for a role or a database with ALTER ROLE or ALTER DATABASE. Such settings are replicated to
 * all nodes.
 *
 * @param role the role name, or empty for all roles
 * @param database the database name, or empty for all databases
 */
record SessionSetting(String role, String database, String name, String value) {
    private static final String QUERY = "SELECT COALESCE(quote_ident(rolname), ''), COALESCE(quote_ident(datname), ''),"
            + " split_part(line, '=', 1), substr(line, strpos(line, '=') + 1) FROM pg_db_role_setting"
            + " LEFT JOIN pg_roles ON pg_roles.oid = setrole LEFT JOIN pg_database ON pg_database.oid = setdatabase,"
            + " unnest(setconfig) line WHERE split_part(line, '=', 1) = ANY (string_to_array(?, ',')) ORDER BY 1, 2, 3";

    static List<SessionSetting> in(ServerSession session, String... names) throws SQLException {
        List<SessionSetting> settings = new ArrayList<>();
        for (List<Optional<String>> row : session.rows(QUERY, String.join(",", names))) {
            settings.add(new SessionSetting(
                    row.get(0).orElse(""),
                    row.get(1).orElse(""),
                    row.get(2).orElse(""),
                    row.get(3).orElse("")));
        }
        return settings;
    }

    /**
     * Returns true if the setting applies to all roles or to the application's role. Weakening a guarantee that broadly
     * may be an oversight.
     */
    boolean isWide(String applicationRole) {
        return role.isEmpty() || role.equals(applicationRole);
    }

    /** Returns the SQL statement that creates this setting. */
    String statement() {
        return target() + " SET " + name + " = '" + value + "'";
    }

    /** Returns the SQL statement that removes this setting. */
    String reset() {
        return target() + " RESET " + name;
    }

    private String target() {
        if (role.isEmpty()) {
            return database.isEmpty() ? "ALTER ROLE ALL" : "ALTER DATABASE " + database;
        }
        return "ALTER ROLE " + role + (database.isEmpty() ? "" : " IN DATABASE " + database);
    }
}
