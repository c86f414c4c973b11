package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.host.FailureText;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps relation files to table names, using this node's own catalogs. The upstream's catalogs lack the tables that were
 * created only on this node.
 */
record RelationNames(Map<RelationFile, String> names) {
    private static final Logger LOG = LoggerFactory.getLogger(RelationNames.class);
    static final RelationNames NONE = new RelationNames(Map.of());

    /** The time limit, which is short because the names are only a convenience. */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY oid LIMIT 50";

    /**
     * Queries the relation files and their names. Indexes and TOAST tables are listed under the name of their table.
     */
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

    /**
     * The limit on the names of all databases, about 12 MB of heap. Other relations appear in the summary by number.
     */
    private static final int MOST_NAMES = 60_000;

    private static final String CATALOG = ".pg_catalog.";

    RelationNames {
        names = Map.copyOf(names);
    }

    /** Queries the names while the server is still running. Names that cannot be queried are omitted. */
    static RelationNames of(ServerContext context, Deadline deadline) {
        Map<RelationFile, String> names = new HashMap<>();
        Deadline end = deadline.atMost(LIMIT);
        try {
            List<List<Optional<String>>> databases;
            try (ServerSession session = context.sessions().open(end)) {
                databases = session.rows(DATABASES);
            }
            for (List<Optional<String>> database : databases) {
                if (end.hasPassed() || names.size() >= MOST_NAMES) {
                    break;
                }
                try (ServerSession session =
                        context.sessions().open(database.get(0).orElse(""), end)) {
                    int limit = Math.min(MOST_PER_DATABASE, MOST_NAMES - names.size());
                    session.rows(RELATIONS, Integer.toString(limit))
                            .forEach(row -> names.put(
                                    RelationFile.parse(row.get(0).orElse("")),
                                    row.get(1).orElse("")));
                }
            }
        } catch (SQLException e) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .log("could not query all table names: {}", FailureText.of(e));
        }
        return new RelationNames(names);
    }

    /**
     * Returns the qualified name, such as {@code app.public.orders}, or empty if the relation is unknown or has been
     * dropped.
     */
    Optional<String> of(RelationFile file) {
        return Optional.ofNullable(names.get(file));
    }

    boolean isCatalog(RelationFile file) {
        return of(file).map(name -> name.contains(CATALOG)).orElse(file.isCreatedByInitdb());
    }

    /**
     * Identifies the file of a table, index or other relation, as WAL records do (PostgreSQL manual, section 73.1).
     *
     * @param database the database OID, or 0 for shared relations
     */
    record RelationFile(long tablespace, long database, long file) {
        /**
         * The first file number of user objects. Lower numbers belong to the system catalogs that initdb created,
         * unless they have been rewritten.
         */
        private static final long FIRST_NORMAL_OID = 16384;

        static RelationFile of(RelationPath path) {
            return new RelationFile(path.tablespace(), path.database(), path.file());
        }

        static RelationFile parse(String text) {
            String[] parts = text.split("/", -1);
            return new RelationFile(Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]));
        }

        boolean isCreatedByInitdb() {
            return file < FIRST_NORMAL_OID;
        }

        @Override
        public String toString() {
            return tablespace + "/" + database + "/" + file;
        }
    }
}
