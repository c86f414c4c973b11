package io.quorate.agent.feature.upgrade.check;

import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.ifAny;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.names;

import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.staging.UpgradeServerConfig;
import java.sql.SQLException;

/**
 * Finds conditions in the data that pg_upgrade rejects, and data that it does not transfer. The result is the same on
 * all nodes, so only the primary runs this check.
 */
final class UpgradeDataCheck {
    /** The version that transfers most planner statistics, deprecates MD5 passwords, and classifies characters by the database's locale provider. */
    private static final int EIGHTEEN = 18;

    /** The version from which maintenance commands ignore the search_path of the session. */
    private static final int RESTRICTS_SEARCH_PATH = 17;

    /**
     * Finds functions in indexes and materialized views that depend on the search_path. A function with a body in
     * standard SQL has no source text, and its names are already resolved.
     */
    private static final String NEED_SEARCH_PATH = "SELECT DISTINCT p.oid::regprocedure::text FROM pg_proc p"
            + " JOIN pg_language l ON l.oid = prolang JOIN pg_depend d ON refclassid = 'pg_proc'::regclass AND refobjid = p.oid"
            + " LEFT JOIN pg_rewrite r ON classid = 'pg_rewrite'::regclass AND r.oid = objid"
            + " JOIN pg_class c ON c.oid = CASE classid WHEN 'pg_class'::regclass THEN objid ELSE ev_class END"
            + " WHERE p.oid >= 16384 AND relkind IN ('i', 'm') AND lanname NOT IN ('c', 'internal') AND prosrc <> ''"
            + " AND NOT EXISTS (SELECT FROM unnest(proconfig) line WHERE starts_with(line, 'search_path='))"
            + " AND NOT EXISTS (SELECT FROM pg_depend e WHERE e.classid = 'pg_proc'::regclass AND e.objid = p.oid AND e.deptype = 'e')"
            + " ORDER BY 1";

    private static final String INVALID =
            "SELECT quote_ident(datname) FROM pg_database WHERE datconnlimit = -2 ORDER BY 1";
    private static final String CLOSED = "SELECT quote_ident(datname) FROM pg_database"
            + " WHERE NOT datallowconn AND datname <> 'template0' AND datconnlimit <> -2 ORDER BY 1";
    private static final String NOT_LIBC = "SELECT quote_ident(datname) FROM pg_database d"
            + " WHERE datallowconn AND to_jsonb(d) ->> 'datlocprovider' <> 'c' ORDER BY 1";

    private final UpgradeFindings found;
    private final int present;
    private final int target;

    UpgradeDataCheck(UpgradeFindings found, int presentVersion, int targetVersion) {
        this.found = found;
        this.present = presentVersion;
        this.target = targetVersion;
    }

    void checkCluster(ServerSession session) throws SQLException {
        ifAny(
                names(session, INVALID),
                names -> found.obstacle("an interrupted DROP DATABASE has left these databases invalid: " + names
                        + ". Run DROP DATABASE again"));
        ifAny(
                names(session, CLOSED),
                names -> found.obstacle("these databases do not allow connections: " + names
                        + ". Run ALTER DATABASE ... ALLOW_CONNECTIONS true, and revert that after the upgrade"));
        ifAny(
                names(session, "SELECT to_json(datname)::text FROM pg_database WHERE datname ~ '[\\n\\r]' ORDER BY 1"),
                names -> found.obstacle(
                        "pg_upgrade cannot handle a line break in the name of a database: " + names + ". Rename it"));
        if (session.isTrue("SELECT EXISTS (SELECT FROM pg_database WHERE datname = 'template0' AND datallowconn)")) {
            found.obstacle("template0 allows connections: run ALTER DATABASE template0 ALLOW_CONNECTIONS false");
        }
        ifAny(
                names(session, "SELECT quote_literal(gid) FROM pg_prepared_xacts ORDER BY 1"),
                names -> found.obstacle("there are prepared transactions: " + names
                        + ". Run COMMIT PREPARED or ROLLBACK PREPARED for each"));
        if (session.isTrue("SELECT current_setting('track_commit_timestamp')::boolean")) {
            found.warning(
                    "the upgrade discards the commit timestamps: pg_xact_commit_timestamp returns null for earlier"
                            + " transactions. Copy those that you need into a table first");
        }
        found.warning("the upgrade discards the cumulative statistics and "
                + (target >= EIGHTEEN ? "the extended" : "all") + " planner statistics: afterwards"
                + " the command itself runs vacuumdb --all"
                + " --analyze-in-stages" + (target >= EIGHTEEN ? " --missing-stats-only" : ""));
        if (target >= EIGHTEEN && present < EIGHTEEN) {
            changesOfEighteen(session);
        }
    }

    private void changesOfEighteen(ServerSession session) throws SQLException {
        UpgradeServerConfig.originLimit(session, target)
                .ifPresent(limit ->
                        found.warning("from PostgreSQL 18 on, max_active_replication_origins limits the number of"
                                + " subscriptions instead of max_replication_slots. The upgrade sets it to " + limit
                                + " in postgresql.auto.conf"));
        ifAny(
                names(session, "SELECT quote_ident(rolname) FROM pg_authid WHERE rolpassword LIKE 'md5%' ORDER BY 1"),
                roles -> found.warning("these roles have MD5 passwords, which PostgreSQL 18 accepts but deprecates: "
                        + roles + ". Set them again with password_encryption = scram-sha-256"));
        ifAny(
                names(session, NOT_LIBC),
                names -> found.warning(
                        "from PostgreSQL 18 on, full text search and pg_trgm follow the locale provider of these"
                                + " databases instead of libc: " + names
                                + ". Afterwards REINDEX their text search and trigram indexes"));
    }

    void checkDatabase(ServerSession session, String database) throws SQLException {
        if (present < RESTRICTS_SEARCH_PATH && target >= RESTRICTS_SEARCH_PATH) {
            ifAny(
                    names(session, NEED_SEARCH_PATH),
                    names -> found.warning(
                            "from PostgreSQL 17 on, REFRESH MATERIALIZED VIEW, REINDEX and ANALYZE ignore the"
                                    + " search_path of the session. Indexes or materialized views in database "
                                    + database
                                    + " call functions that do not set their own: " + names
                                    + ". Unless all names in a function are schema-qualified, run ALTER FUNCTION ... SET search_path"));
        }
    }
}
