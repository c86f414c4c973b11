package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Lists the errors in the configuration files of a running server. */
public final class ConfigFileErrors {
    /**
     * Queries the errors. PostgreSQL reports the same error for an invalid value and for one that only needs a restart,
     * so the latter is excluded. It names no file for a line that was removed.
     */
    private static final String QUERY = "SELECT " + ConfigFileBytes.bytes("sourcefile") + ", sourceline, "
            + ConfigFileBytes.bytes("name") + ", " + ConfigFileBytes.bytes("error") + " FROM pg_file_settings f"
            + " WHERE error IS NOT NULL AND sourcefile IS NOT NULL"
            + " AND NOT EXISTS (SELECT FROM pg_settings s WHERE lower(s.name) = lower(f.name) AND s.pending_restart)";

    private ConfigFileErrors() {}

    /** Returns a message for each error, with file name and line number. */
    public static List<String> of(ServerSession session) throws SQLException {
        return session.rows(QUERY).stream().map(ConfigFileErrors::text).toList();
    }

    private static String text(List<Optional<String>> error) {
        return ConfigFileBytes.read(error.get(0)).orElse("") + ":"
                + error.get(1).orElse("") + " "
                + ConfigFileBytes.read(error.get(2)).map(name -> name + ": ").orElse("")
                + ConfigFileBytes.read(error.get(3)).orElse("");
    }
}
