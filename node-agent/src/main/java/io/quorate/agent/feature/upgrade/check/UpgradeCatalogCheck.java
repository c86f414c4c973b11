package io.quorate.agent.feature.upgrade.check;

import static io.quorate.agent.feature.upgrade.check.UpgradeCheckServer.errorOf;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.column;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.ifAny;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.names;

import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds objects that use a parameter, a system function or a system column that the new version has removed. {@code pg_upgrade --check} accepts
 * all of them. The upgrade then fails while clients wait, or a function fails when it is called.
 */
final class UpgradeCatalogCheck {
    private static final String SYSTEM_FUNCTIONS =
            "SELECT proname FROM pg_proc WHERE pronamespace = 'pg_catalog'::regnamespace AND oid < 16384";
    private static final String SYSTEM_COLUMNS =
            "SELECT relname || '.' || attname FROM pg_class c JOIN pg_attribute ON attrelid = c.oid"
                    + " WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind IN ('r', 'v') AND c.oid < 16384 AND attnum > 0";

    /**
     * Queries the name and value of each stored parameter, and the command that set it. The two excluded parameters
     * name roles, which the temporary server lacks.
     */
    private static final String SETTINGS =
            "SELECT * FROM (SELECT split_part(line, '=', 1) AS name, substr(line, strpos(line, '=') + 1), owner FROM ("
                    + "SELECT setconfig, CASE WHEN setrole <> 0 THEN 'ALTER ROLE ' || setrole::regrole || COALESCE(' IN DATABASE ' || quote_ident(datname), '')"
                    + " ELSE COALESCE('ALTER DATABASE ' || quote_ident(datname), 'ALTER ROLE ALL') END"
                    + " FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase WHERE ? = 'roles'"
                    + " UNION ALL SELECT proconfig, 'ALTER ROUTINE ' || oid::regprocedure FROM pg_proc WHERE ? = 'functions' AND oid >= 16384"
                    + ") s (config, owner), unnest(config) line) entries WHERE name NOT IN ('role', 'session_authorization')";

    /**
     * Finds views that use removed objects. Dependencies on built-in functions are not recorded, so the stored query is
     * searched.
     */
    private static final String VIEWS =
            "SELECT ev_class::regclass || ' uses ' || proname || '()' FROM pg_rewrite r, pg_proc p"
                    + " WHERE r.oid >= 16384 AND p.oid < 16384 AND proname = ANY (string_to_array(?, ','))"
                    + " AND strpos(ev_action::text, ':funcid ' || p.oid || ' ') > 0"
                    + " UNION SELECT ev_class::regclass || ' uses ' || relname || '.' || attname FROM pg_rewrite r"
                    + " JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = r.oid AND refclassid = 'pg_class'::regclass"
                    + " JOIN pg_class c ON c.oid = refobjid JOIN pg_attribute ON attrelid = c.oid AND attnum = refobjsubid"
                    + " WHERE r.oid >= 16384 AND c.oid < 16384 AND relname || '.' || attname = ANY (string_to_array(?, ',')) ORDER BY 1";

    /**
     * Finds functions that mention removed objects. A function body is plain text, so a match is only a suspicion.
     * Extensions are skipped, because they provide their own updates.
     */
    private static final String BODIES = "SELECT p.oid::regprocedure || ' mentions ' || name"
            + " FROM pg_proc p, unnest(string_to_array(?, ',')) name WHERE p.oid >= 16384 AND probin IS NULL"
            + " AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype = 'e')"
            + " AND CASE WHEN strpos(lower(prosrc), split_part(name, '.', 1)) = 0 THEN false"
            + " WHEN strpos(name, '.') = 0 THEN prosrc ~* ('\\m' || name || '\\s*\\(')"
            + " ELSE prosrc ~* ('\\m' || split_part(name, '.', 1) || '\\M') AND prosrc ~* ('\\m' || split_part(name, '.', 2) || '\\M') END"
            + " ORDER BY 1";

    /**
     * Finds system functions whose privileges differ from the initial ones, because pg_dump writes those privileges.
     */
    private static final String GRANTS = "SELECT p.oid::regprocedure::text FROM pg_proc p"
            + " LEFT JOIN pg_init_privs ON classoid = 'pg_proc'::regclass AND objoid = p.oid WHERE p.oid < 16384"
            + " AND NOT (COALESCE(proacl, acldefault('f', proowner)) @> COALESCE(initprivs, acldefault('f', proowner))"
            + " AND COALESCE(proacl, acldefault('f', proowner)) <@ COALESCE(initprivs, acldefault('f', proowner)))";

    private final UpgradeFindings found;
    private final ServerSession newServer;
    private final String newVersion;
    private final Set<String> removed = new TreeSet<>();

    /**
     * Creates the check.
     *
     * @param newServer a session with the temporary server of the new version
     */
    UpgradeCatalogCheck(UpgradeFindings found, ServerSession newServer, int targetVersion) {
        this.found = found;
        this.newServer = newServer;
        this.newVersion = "PostgreSQL " + targetVersion;
    }

    /** Compares the system catalogs of both versions. Must be called before {@link #checkDatabase}. */
    void checkCluster(ServerSession session) throws SQLException {
        for (String query : List.of(SYSTEM_FUNCTIONS, SYSTEM_COLUMNS)) {
            removed.addAll(column(session, query));
            column(newServer, query).forEach(removed::remove);
        }
        settings(session, "roles", "");
    }

    void checkDatabase(ServerSession session, String database) throws SQLException {
        String where = " in database " + database;
        String names = String.join(",", removed);
        settings(session, "functions", where);
        ifAny(
                names(session, VIEWS, names, names),
                uses -> found.obstacle("views" + where + " use objects that " + newVersion + " has removed: " + uses
                        + ". Drop these views, and recreate them after the upgrade"));
        ifAny(
                names(session, BODIES, names),
                uses -> found.warning("functions" + where + " may use objects that " + newVersion + " has removed: "
                        + uses + ". Adapt these functions, or they will fail when called"));
        List<String> granted = new ArrayList<>();
        for (String function : column(session, GRANTS)) {
            if (errorOf(newServer, newServer.text("SELECT format('SELECT %L::regprocedure', ?::text)", function))
                    .isPresent()) {
                granted.add(function);
            }
        }
        ifAny(
                granted,
                functions -> found.obstacle("privileges were changed" + where + " on system functions that "
                        + newVersion + " does not have: " + functions + ". Revert them with REVOKE or GRANT"));
    }

    /**
     * Validates the stored parameters against the new version. ALTER ROLE checks a parameter as the schema restore
     * will, without applying it.
     */
    private void settings(ServerSession session, String source, String where) throws SQLException {
        session.visitRows(
                SETTINGS,
                values -> {
                    List<String> row =
                            values.stream().map(value -> value.orElse("")).toList();
                    String statement = newServer.text(
                            "SELECT format('ALTER ROLE ALL SET %I TO %L', ?::text, ?::text)", row.get(0), row.get(1));
                    errorOf(newServer, statement)
                            .ifPresent(error -> found.obstacle(newVersion + " rejects a parameter: " + error + ". Run "
                                    + row.get(2) + " RESET " + row.get(0) + where));
                    return true;
                },
                source,
                source);
    }
}
