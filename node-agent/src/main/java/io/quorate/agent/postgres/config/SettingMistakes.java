package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.TextOfFile;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** What a running server does not take of its configuration files. */
public final class SettingMistakes {
    /**
     * PostgreSQL notes the same about a wrong value and about one that only waits for a restart. Where a line was taken away it names no
     * file.
     */
    private static final String QUERY = "SELECT " + TextOfFile.bytes("sourcefile") + ", sourceline, "
            + TextOfFile.bytes("name") + ", " + TextOfFile.bytes("error") + " FROM pg_file_settings f"
            + " WHERE error IS NOT NULL AND sourcefile IS NOT NULL"
            + " AND NOT EXISTS (SELECT FROM pg_settings s WHERE lower(s.name) = lower(f.name) AND s.pending_restart)";

    private SettingMistakes() {}

    /** For people, each with file and line. */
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
