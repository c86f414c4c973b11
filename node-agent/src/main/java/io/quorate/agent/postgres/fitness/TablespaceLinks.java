package io.quorate.agent.postgres.fitness;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.postgres.session.ServerSession;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;

/** Finds the tablespaces that have no link in pg_tblspc. The check of the volumes follows those links, so it cannot see them. */
final class TablespaceLinks {

    /** Leaves out a tablespace that is being dropped, whose link is removed before the commit. */
    private static final String QUERY =
            "SELECT 'pg_tblspc/' || oid FROM pg_tablespace WHERE oid >= 16384::oid AND NOT (" + DatabaseList.IS_CHANGING
                    + ")";

    private TablespaceLinks() {}

    static List<Defect> missing(ServerSession session, Path data) throws SQLException {
        List<String> absent = needed(session).stream()
                .filter(link -> Files.notExists(data.resolve(link), LinkOption.NOFOLLOW_LINKS))
                .toList();
        if (absent.isEmpty()) {
            return List.of();
        }
        // DROP TABLESPACE may have begun after the first query.
        return needed(session).stream()
                .filter(absent::contains)
                .map(
                        link -> new Defect(
                                Defect.Kind.VOLUME,
                                link,
                                "",
                                "the link " + link + " to the directory of a tablespace is missing",
                                "create the link again, rebuild this node with clusterctl reinit, or drop the unused tablespace"))
                .toList();
    }

    private static List<String> needed(ServerSession session) throws SQLException {
        return session.rows(QUERY).stream().map(row -> row.get(0).orElseThrow()).toList();
    }
}
