package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Which table a file belongs to, by this node's own catalogs: the upstream's do not know what was made here alone. */
record RelationNames(Map<RelationFile, String> names) {
    private static final Logger LOG = LoggerFactory.getLogger(RelationNames.class);
    static final RelationNames NONE = new RelationNames(Map.of());

    /** Names are a comfort: nobody waits long for them. */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY oid LIMIT 50";

    /** An index, and what a table keeps elsewhere, go under the table's name. */
    private static final String RELATIONS = """
            SELECT coalesce(nullif(c.reltablespace, 0), d.dattablespace)
                       || '/' || CASE WHEN c.relisshared THEN 0 ELSE d.oid END || '/' || pg_relation_filenode(c.oid),
                   d.datname || '.' || n.nspname || '.' || o.relname
              FROM pg_class c
              JOIN pg_database d ON d.datname = current_database()
              LEFT JOIN pg_index i ON i.indexrelid = c.oid
              LEFT JOIN pg_class t ON t.reltoastrelid = coalesce(i.indrelid, c.oid)
              JOIN pg_class o ON o.oid = coalesce(t.oid, i.indrelid, c.oid)
              JOIN pg_namespace n ON n.oid = o.relnamespace
             WHERE pg_relation_filenode(c.oid) IS NOT NULL
             LIMIT ?::int""";

    private static final int MOST_PER_DATABASE = 20_000;

    /** Limits the names of all databases to about 12 MB of heap. Other relations appear in the summary by number. */
    private static final int MOST_NAMES = 60_000;

    private static final String CATALOG = ".pg_catalog.";

    RelationNames {
        names = Map.copyOf(names);
    }

    /** Asks the server while it still runs. What cannot be asked is left out. */
    static RelationNames of(ServerContext on, Deadline deadline) {
        Map<RelationFile, String> names = new HashMap<>();
        Deadline end = deadline.atMost(LIMIT);
        try {
            List<List<Optional<String>>> databases;
            try (ServerSession session = on.sessions().open(end)) {
                databases = session.rows(DATABASES);
            }
            for (List<Optional<String>> database : databases) {
                if (end.hasPassed() || names.size() >= MOST_NAMES) {
                    break;
                }
                try (ServerSession session = on.sessions().open(database.get(0).orElse(""), end)) {
                    int limit = Math.min(MOST_PER_DATABASE, MOST_NAMES - names.size());
                    session.rows(RELATIONS, Integer.toString(limit))
                            .forEach(row -> names.put(
                                    RelationFile.parse(row.get(0).orElse("")),
                                    row.get(1).orElse("")));
                }
            }
        } catch (SQLException e) {
            LOG.atInfo()
                    .addKeyValue("node", on.settings().node())
                    .log("not all names of tables can be asked: {}", e.getMessage());
        }
        return new RelationNames(names);
    }

    /** Such as {@code app.public.orders}; empty when it is not known, or has been dropped since. */
    Optional<String> of(RelationFile file) {
        return Optional.ofNullable(names.get(file));
    }

    boolean isCatalog(RelationFile file) {
        return of(file).map(name -> name.contains(CATALOG)).orElse(file.isOfInitdb());
    }

    /**
     * The file of a table, an index or the like, as WAL records name it (manual, section 73.1).
     *
     * @param database 0 for what all databases share
     */
    record RelationFile(long tablespace, long database, long file) {
        /** Numbers below are those of initdb: PostgreSQL's own catalogs, while nobody has rewritten them. */
        private static final long FIRST_OF_USERS = 16384;

        static RelationFile parse(String text) {
            String[] parts = text.split("/", -1);
            return new RelationFile(Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]));
        }

        boolean isOfInitdb() {
            return file < FIRST_OF_USERS;
        }

        @Override
        public String toString() {
            return tablespace + "/" + database + "/" + file;
        }
    }
}
