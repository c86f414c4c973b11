package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.TextOfFile;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * A line for which PostgreSQL refuses the whole pg_hba.conf, as it lies there now.
 *
 * @param file another one that the server's includes (from version 16 on); else empty
 */
public record HbaMistake(Optional<String> file, int line, String error) {
    /** A line that is read and cannot match, such as hostssl without TLS, has an error and a type. */
    private static final String QUERY = "SELECT "
            + TextOfFile.bytes("NULLIF(to_jsonb(r) ->> 'file_name', current_setting('hba_file'))") + ", line_number, "
            + TextOfFile.bytes("error") + " FROM pg_hba_file_rules r WHERE error IS NOT NULL AND type IS NULL";

    public static List<HbaMistake> all(ServerSession session) throws SQLException {
        return session.rows(QUERY).stream()
                .map(row -> new HbaMistake(
                        TextOfFile.read(row.get(0)),
                        row.get(1).map(Integer::parseInt).orElse(0),
                        TextOfFile.read(row.get(2)).orElse("cannot be read")))
                .toList();
    }
}
