package io.quorate.agent.postgres.fitness;

import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The time zones that databases and roles name. A session whose zone is missing only gets a warning, and then converts its timestamps with
 * the server's default zone.
 *
 * @param users a database or role that names each zone, for a message
 */
record TimeZones(Map<String, String> users, Set<String> missing) {

    static final TimeZones NONE = new TimeZones(Map.of(), Set.of());

    private static final String USER = "min(CASE WHEN setrole <> 0 THEN 'role ' || setrole::regrole::text"
            + " ELSE COALESCE((SELECT 'database ' || quote_ident(datname) FROM pg_database WHERE oid = setdatabase), 'every role') END)";

    /** The shared catalogs can contain text in any encoding. */
    private static final String NAMED = "SELECT " + ConfigFileBytes.bytes("substr(line, strpos(line, '=') + 1)") + ", "
            + ConfigFileBytes.bytes(USER)
            + " FROM pg_db_role_setting, unnest(setconfig) line WHERE lower(split_part(line, '=', 1)) = 'timezone' GROUP BY 1";

    private static final String INVALID_PARAMETER_VALUE = "22023";

    /** Sets each zone as a login would. The setting ends with the statement. */
    static TimeZones read(ServerSession session) throws SQLException {
        Map<String, String> users = new TreeMap<>();
        Set<String> missing = new TreeSet<>();
        for (List<Optional<String>> row : session.rows(NAMED)) {
            String zone = ConfigFileBytes.read(row.get(0)).orElseThrow();
            users.put(zone, ConfigFileBytes.read(row.get(1)).orElseThrow());
            try {
                var _ = session.row("SELECT set_config('TimeZone', ?, true)", zone);
            } catch (SQLException e) {
                if (!INVALID_PARAMETER_VALUE.equals(e.getSQLState())) {
                    throw e;
                }
                missing.add(zone);
            }
        }
        return new TimeZones(users, missing);
    }
}
