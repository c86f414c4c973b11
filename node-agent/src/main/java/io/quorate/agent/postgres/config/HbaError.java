package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.SecretMask;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * An invalid line that makes PostgreSQL reject the whole pg_hba.conf as it currently is on disk.
 *
 * @param file the included file that contains the line (PostgreSQL 16 and later), or empty for pg_hba.conf itself
 */
public record HbaError(Optional<String> file, int line, String error) {
    /**
     * Queries the invalid lines. A line that is valid but can never match, such as hostssl without TLS, has both an
     * error and a type, and is excluded.
     */
    private static final String QUERY = "SELECT "
            + ConfigFileBytes.bytes("NULLIF(to_jsonb(r) ->> 'file_name', current_setting('hba_file'))")
            + ", line_number, "
            + ConfigFileBytes.bytes("error") + " FROM pg_hba_file_rules r WHERE error IS NOT NULL AND type IS NULL";

    public static List<HbaError> all(ServerSession session) throws SQLException {
        return session.rows(QUERY).stream()
                .map(row -> new HbaError(
                        ConfigFileBytes.read(row.get(0)),
                        row.get(1).map(Integer::parseInt).orElse(0),
                        ConfigFileBytes.read(row.get(2)).map(SecretMask::text).orElse("could not be parsed")))
                .toList();
    }
}
