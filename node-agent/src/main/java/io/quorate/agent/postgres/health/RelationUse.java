package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Says whether a relation file belongs to a relation, according to the catalogs of this node's running server. */
public enum RelationUse {
    IN_USE,
    /** The relation or its database was dropped, rewritten or moved, or has not been committed. */
    UNUSED,
    /** The file's database accepts no session, or did not answer in time. */
    UNKNOWN;

    private static final Logger LOG = LoggerFactory.getLogger(RelationUse.class);
    private static final Duration DATABASE_TIMEOUT = Duration.ofSeconds(3);

    private static final String LOCKED = "SELECT objid::text FROM pg_locks WHERE locktype = 'object'"
            + " AND classid = 'pg_database'::regclass AND mode = 'AccessExclusiveLock' AND granted";

    /** An interrupted DROP DATABASE leaves the connection limit -2. */
    private static final String NAME =
            "SELECT datname, datallowconn FROM pg_database WHERE oid = ?::oid AND datconnlimit <> -2";

    /** The path is compared too, because the file number of a mapped catalog is found in any tablespace. */
    private static final String USED = """
            SELECT path FROM unnest(string_to_array(?, ','), string_to_array(?, ',')::oid[], string_to_array(?, ',')::oid[])
                AS files(path, tablespace, node)
             WHERE pg_relation_filepath(pg_filenode_relation(tablespace, node)) = path""";

    /** Looks the files up, with one short session in each of their databases. */
    public static Map<RelationPath, RelationUse> of(
            ServerContext context, ServerSession session, Collection<RelationPath> files, Deadline deadline)
            throws SQLException {
        Map<RelationPath, RelationUse> uses = new HashMap<>();
        for (List<RelationPath> ofDatabase : files.stream()
                .collect(Collectors.groupingBy(RelationPath::database))
                .values()) {
            Optional<Set<String>> used =
                    deadline.hasPassed() ? Optional.empty() : usedAmong(context, session, ofDatabase, deadline);
            ofDatabase.forEach(file -> uses.put(
                    file,
                    used.map(paths -> paths.contains(file.firstSegment()) ? IN_USE : UNUSED)
                            .orElse(UNKNOWN)));
        }
        return uses;
    }

    /** Returns the databases that may be being dropped or moved. Both remove the files first, and hold a lock meanwhile. */
    public static Set<Long> databasesBeingRemoved(ServerSession session) throws SQLException {
        return session.rows(LOCKED).stream().map(row -> new Row(row).number(0)).collect(Collectors.toSet());
    }

    private static Optional<Set<String>> usedAmong(
            ServerContext context, ServerSession session, List<RelationPath> files, Deadline deadline)
            throws SQLException {
        long oid = files.get(0).database();
        if (oid == 0) {
            return Optional.of(query(session, files));
        }
        // The lock is read first. Once it is gone, pg_database shows the outcome.
        List<List<Optional<String>>> database =
                databasesBeingRemoved(session).contains(oid) ? List.of() : session.rows(NAME, Long.toString(oid));
        if (database.isEmpty()) {
            return Optional.of(Set.of());
        }
        Row row = new Row(database.get(0));
        if (!row.text(1).equals("t")) {
            return Optional.empty();
        }
        try (ServerSession inDatabase = context.sessions().open(row.text(0), deadline.atMost(DATABASE_TIMEOUT))) {
            return Optional.of(query(inDatabase, files));
        } catch (SQLException e) {
            LOG.atDebug().setCause(e).log("could not determine whether {} is in use", files.get(0));
            return Optional.empty();
        }
    }

    private static Set<String> query(ServerSession session, List<RelationPath> files) throws SQLException {
        return session
                .rows(
                        USED,
                        join(files, RelationPath::firstSegment),
                        join(files, RelationPath::tablespace),
                        join(files, RelationPath::file))
                .stream()
                .map(row -> new Row(row).text(0))
                .collect(Collectors.toSet());
    }

    private static String join(List<RelationPath> files, Function<RelationPath, Object> part) {
        return files.stream().map(part).map(String::valueOf).collect(Collectors.joining(","));
    }
}
