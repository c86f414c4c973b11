package io.quorate.agent.postgres.fitness;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.repair.OutputPlugins;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The libraries that the parameters and the logical slots need.
 *
 * @param users what needs each library, for a message
 * @param path every directory that any value of {@code dynamic_library_path} names, because each role and database may have its own
 * @param rolePath the directories that only the values for roles name
 */
record ServerNeeds(Map<NeededFile, String> users, String path, String rolePath) {

    static final ServerNeeds NONE = new ServerNeeds(Map.of(), "", "");

    private static final String PATHS = "SELECT concat_ws(':', COALESCE((SELECT setting FROM pg_file_settings"
            + " WHERE lower(name) = 'dynamic_library_path' ORDER BY seqno DESC LIMIT 1), '$libdir'),"
            + " current_setting('dynamic_library_path'), string_agg(value, ':')), string_agg(value, ':') FILTER (WHERE setrole <> 0)"
            + " FROM pg_db_role_setting, unnest(setconfig) line, substr(line, strpos(line, '=') + 1) value"
            + " WHERE starts_with(line, 'dynamic_library_path=')";

    static ServerNeeds read(ServerContext context, ServerSession session, Installation installation)
            throws SQLException {
        List<Optional<String>> paths = session.row(PATHS);
        String path = paths.get(0).orElseThrow();
        Map<NeededFile, String> users = new HashMap<>();
        for (List<Optional<String>> row : session.rows(CatalogQueries.LOADED_WITH_SHARED)) {
            String setting = row.get(0).orElseThrow();
            for (String entry : row.get(1).orElse("").split(",", -1)) {
                String name = entry.replace("\"", "").strip();
                if (!name.isEmpty()) {
                    users.put(installation.loadedLibrary(setting, name, path), "the parameter " + setting);
                }
            }
        }
        new OutputPlugins(context, session)
                .bySlot()
                .forEach((slot, plugin) -> users.put(
                        installation.loadedLibrary(OutputPlugins.ALLOWED, plugin, path),
                        "the logical slot \"" + slot + "\""));
        return new ServerNeeds(users, path, paths.get(1).orElse(""));
    }
}
