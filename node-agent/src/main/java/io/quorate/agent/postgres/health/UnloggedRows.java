package io.quorate.agent.postgres.health;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;

/**
 * Finds the unlogged tables of a running server that have rows. A table that could not be read counts as well. An instance
 * is used once.
 */
public final class UnloggedRows {
    private static final int MAX_NAMES = 10;

    /** Skips the tables without pages, and takes no lock on them. A standby has no file, and cannot read the table. */
    private static final String TABLES = "SELECT format('%I.%I', nspname, relname)"
            + " FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
            + " WHERE CASE WHEN relpersistence = 'u' AND relkind = 'r'"
            + " THEN (pg_stat_file(pg_relation_filepath(c.oid), true)).size IS DISTINCT FROM 0 END ORDER BY 1";

    private final Deadline deadline;
    private final List<String> names = new ArrayList<>();
    private boolean isIncomplete;

    public UnloggedRows(Deadline deadline) {
        this.deadline = deadline;
    }

    /** Examines this node's server. It connects only to the databases in which an unlogged table has pages. */
    public static Optional<String> find(ServerContext context, Deadline deadline) throws IOException, SQLException {
        SortedSet<Long> oids = UnloggedFiles.databasesWithPages(context.files().data());
        if (oids.isEmpty()) {
            return Optional.empty();
        }
        Map<Long, String> databases = new HashMap<>();
        try (ServerSession session = context.sessions().open(deadline)) {
            session.visitRows("SELECT oid, datname FROM pg_database", row -> {
                databases.put(
                        Long.parseLong(row.get(0).orElseThrow()), row.get(1).orElseThrow());
                return true;
            });
        }
        UnloggedRows rows = new UnloggedRows(deadline);
        for (long oid : oids) {
            String database = databases.get(oid);
            if (database != null && rows.mayContinue()) {
                try (ServerSession session = context.sessions().openBriefly(database, deadline)) {
                    rows.examine(session, database);
                } catch (SQLException e) {
                    rows.addUnreadable("the tables of database " + database, e);
                }
            }
        }
        return rows.description();
    }

    /** Examines one database through a superuser's session. */
    public void examine(ServerSession session, String database) throws SQLException {
        session.visitRows(TABLES, row -> {
            if (!mayContinue()) {
                return false;
            }
            String table = row.get(0).orElseThrow();
            try {
                if (session.isTrue("SELECT EXISTS (SELECT FROM ONLY " + table + ")")) {
                    names.add(database + "." + table);
                }
            } catch (SQLException e) {
                addUnreadable(database + "." + table, e);
            }
            return true;
        });
    }

    private void addUnreadable(String name, SQLException failure) {
        names.add(name + " (could not be read: " + FailureText.of(failure) + ")");
    }

    private boolean mayContinue() {
        isIncomplete |= names.size() >= MAX_NAMES || deadline.hasPassed();
        return !isIncomplete;
    }

    /** Returns a sentence that names the tables, or empty if all are known to be empty. */
    public Optional<String> description() {
        if (names.isEmpty()) {
            return Optional.of("could not determine " + deadline.describe() + " whether unlogged tables have rows")
                    .filter(_ -> isIncomplete);
        }
        return Optional.of("these unlogged tables have rows: " + String.join(", ", names)
                + (isIncomplete ? ", and possibly others" : ""));
    }
}
