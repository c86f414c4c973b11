package io.quorate.agent.postgres.fitness;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import io.quorate.agent.postgres.session.ServerSession;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The databases that allow connections, as the shared catalogs show them. Closed and invalid databases are left out.
 *
 * @param busy the OIDs of the databases in which a new session could wait for a lock, or take one of the last connections
 * @param configuration changes when the configuration is reloaded, or when a role or a database gets another library parameter or time zone
 */
record DatabaseList(List<Database> databases, Set<String> busy, String configuration) {

    /** The connections that must be free, besides the reserved ones, before a visit takes one. */
    private static final int FREE_CONNECTIONS = 3;

    private static final String SERVER =
            "SELECT (SELECT count(*) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend')"
                    + " + current_setting('superuser_reserved_connections')::int"
                    + " + COALESCE(current_setting('reserved_connections', true), '0')::int"
                    + " + " + FREE_CONNECTIONS + " > current_setting('max_connections')::int,"
                    + " concat(pg_conf_load_time(), (SELECT sum(hashtext(line)) FROM pg_db_role_setting, unnest(setconfig) line"
                    + " WHERE split_part(line, '=', 1) ~* 'librar|^timezone$'))";

    /**
     * Queries the databases that a command has locked, or whose system catalogs it has locked. A login would wait for those locks before
     * any timeout applies. The OID 0 stands for the shared catalogs.
     */
    private static final String LOCKED =
            "SELECT DISTINCT CASE locktype WHEN 'object' THEN objid ELSE database END FROM pg_lock_status()"
                    + " WHERE locktype = 'object' AND classid = 'pg_database'::regclass AND mode IN ('ShareLock', 'AccessExclusiveLock')"
                    + " OR locktype = 'relation' AND relation < 16384::oid AND mode = 'AccessExclusiveLock'";

    /** Tests whether a transaction that may still run has changed the row. */
    static final String IS_CHANGING = "age(xmax) <= (SELECT age(pg_snapshot_xmin(pg_current_snapshot())::xid))";

    /**
     * Tests whether the row is changing, or whether the database is near its connection limit. A
     * standby removes the files of a dropped database before it replays the commit, which a delayed standby postpones.
     */
    private static final String IS_BUSY =
            IS_CHANGING + " OR datconnlimit > 0 AND pg_stat_get_db_numbackends(oid) + 2 > datconnlimit";

    static DatabaseList read(ServerSession session) throws SQLException {
        List<Optional<String>> server = session.row(SERVER);
        Set<String> locked = new HashSet<>();
        session.rows(LOCKED).forEach(row -> row.get(0).ifPresent(locked::add));
        boolean areAllBusy = isTrue(server.get(0)) || locked.contains("0");

        List<Database> databases = new ArrayList<>();
        Set<String> busy = new HashSet<>();
        for (List<Optional<String>> row : session.rows(query(session.majorVersion()))) {
            String oid = row.get(0).orElseThrow();
            byte[] name = HexFormat.of().parseHex(row.get(1).orElseThrow());
            // The driver can name a database only in UTF-8.
            if (RawText.isUtf8(new String(name, StandardCharsets.ISO_8859_1))) {
                databases.add(new Database(
                        oid,
                        new String(name, StandardCharsets.UTF_8),
                        row.get(2).orElseThrow(),
                        row.get(3).orElseThrow(),
                        row.get(4).orElseThrow(),
                        row.get(5).orElseThrow(),
                        SortLocale.of(row.get(6).orElseThrow(), row.get(7).orElseThrow()),
                        row.get(8)));
            }
            if (areAllBusy || locked.contains(oid) || isTrue(row.get(9))) {
                busy.add(oid);
            }
        }
        return new DatabaseList(databases, busy, server.get(1).orElseThrow());
    }

    private static String query(int majorVersion) {
        return "SELECT oid, " + ConfigFileBytes.bytes("datname::text")
                + ", xmin, CASE dattablespace WHEN 1663 THEN 'base/' || oid"
                + " ELSE concat('pg_tblspc/', dattablespace, '/PG_" + majorVersion + "_',"
                + " (SELECT catalog_version_no FROM pg_control_system()), '/', oid) END, datcollate::text, datctype::text, "
                + CatalogQueries.databaseCollation(majorVersion) + ", " + IS_BUSY
                + " FROM pg_database WHERE datallowconn AND datconnlimit NOT IN (0, -2)";
    }

    private static boolean isTrue(Optional<String> value) {
        return value.equals(Optional.of("t"));
    }
}
