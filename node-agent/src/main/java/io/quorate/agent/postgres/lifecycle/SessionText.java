package io.quorate.agent.postgres.lifecycle;

import io.quorate.common.SecretMask;
import java.util.List;
import java.util.Optional;

/** Describes a session for an operator who has to find out why it is stuck. */
final class SessionText {
    private static final int LONGEST_QUERY = 120;

    /** The columns to select from pg_stat_activity. A query text that may contain a password is omitted. */
    static final String COLUMNS = "pid, COALESCE(usename, backend_type), datname, CASE WHEN query ILIKE '%password%'"
            + " THEN '' ELSE left(regexp_replace(query, '\\s+', ' ', 'g'), " + LONGEST_QUERY + ") END";

    private SessionText() {}

    /**
     * Formats one session.
     *
     * @param columns the values of {@link #COLUMNS}
     */
    static String of(List<Optional<String>> columns) {
        String database = columns.get(2).map(name -> " in database " + name).orElse("");
        String query = columns.get(3)
                .filter(text -> !text.isBlank())
                .map(text -> ": " + SecretMask.statement(text))
                .orElse("");
        return "process " + columns.get(0).orElse("?") + " of " + columns.get(1).orElse("?") + database + query;
    }
}
