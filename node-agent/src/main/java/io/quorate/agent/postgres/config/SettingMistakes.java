package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.TextOfFile;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Lists the errors in the configuration files of a running server. */
public final class SettingMistakes {
    /**
     * Queries the errors. PostgreSQL reports the same error for an invalid value and for one that only needs a restart,
     * so the latter is excluded. It names no file for a line that was removed.
     */
    private static final String QUERY = "SELECT " + TextOfFile.bytes("sourcefile") + ", sourceline, "
            + TextOfFile.bytes("name") + ", " + TextOfFile.bytes("error") + " FROM pg_file_settings f"
            + " WHERE error IS NOT NULL AND sourcefile IS NOT NULL"
            + " AND NOT EXISTS (SELECT FROM pg_settings s WHERE lower(s.name) = lower(f.name) AND s.pending_restart)";

    private SettingMistakes() {}

    /** Returns a message for each error, with file name and line number. */
    public static List<String> of(ServerSession session) throws SQLException {
        return session.rows(QUERY).stream().map(SettingMistakes::text).toList();
    }

    private static String text(List<Optional<String>> mistake) {
        return TextOfFile.read(mistake.get(0)).orElse("") + ":"
                + mistake.get(1).orElse("") + " "
                + TextOfFile.read(mistake.get(2)).map(name -> name + ": ").orElse("")
                + TextOfFile.read(mistake.get(3)).orElse("");
    }
}
