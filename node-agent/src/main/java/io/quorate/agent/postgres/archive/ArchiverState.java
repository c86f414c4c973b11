package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Holds one reading of {@code pg_stat_archiver}.
 *
 * @param failing the file of the last attempt, if that attempt failed
 * @param isLastASegment true if the last archived file is a WAL segment, which shows that the archive accepts large
 *     files
 * @param command the archive_command, or empty if an archive library is in use
 */
record ArchiverState(Optional<String> failing, boolean isLastASegment, long archived, long failed, String command) {
    private static final String QUERY = "SELECT CASE WHEN last_failed_time > COALESCE(last_archived_time, '-infinity')"
            + " THEN last_failed_wal END, last_archived_wal, archived_count, failed_count,"
            + " CASE WHEN COALESCE(current_setting('archive_library', true), '') = ''"
            + " THEN current_setting('archive_command') END FROM pg_stat_archiver";

    static ArchiverState of(ServerSession session) throws SQLException {
        List<Optional<String>> row = session.row(QUERY);
        return new ArchiverState(
                row.get(0),
                row.get(1).filter(name -> name.matches(WalSegments.NAME)).isPresent(),
                Long.parseLong(row.get(2).orElse("0")),
                Long.parseLong(row.get(3).orElse("0")),
                row.get(4).orElse(""));
    }
}
