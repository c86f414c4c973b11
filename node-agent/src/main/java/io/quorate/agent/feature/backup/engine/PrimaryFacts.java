package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.postgres.config.DataDirectoryRules;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Timeline;
import java.sql.SQLException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the primary contributes to a standby that is built from a backup.
 *
 * @param historyText the raw history file of its timeline
 * @param oldestSegment the number of the first segment that it has not removed
 * @param archivedUntil the number of the first segment that it has neither removed nor archived
 * @param tablespaces the locations of its tablespaces by OID
 * @param autoConfig its raw postgresql.auto.conf, whose changes since the backup are not in the WAL
 * @param hba the raw pg_hba.conf in its data directory, for the same reason; empty if there is none
 */
record PrimaryFacts(
        int majorVersion,
        TimelineHistory history,
        String historyText,
        long segmentBytes,
        long oldestSegment,
        long archivedUntil,
        Map<String, String> tablespaces,
        String autoConfig,
        String hba) {

    static PrimaryFacts read(ServerSession primary) throws SQLException {
        TimelineHistory history = SourceWal.historyOf(primary);
        long segmentBytes = WalSegments.segmentSize(primary);
        ArchivedWal numbering = new ArchivedWal(segmentBytes);
        long oldest = numbering.number(
                primary.text(
                        "SELECT f FROM pg_ls_dir('pg_wal', true, false) f WHERE f ~ '^[0-9A-F]{24}$' ORDER BY substr(f, 9) COLLATE \"C\" LIMIT 1"));
        long archived = primary.row(
                        "SELECT max(left(f, 24) COLLATE \"C\") FROM pg_ls_dir('pg_wal/archive_status', true, false) f WHERE f ~ ?",
                        String.format(
                                "^%08X[0-9A-F]{16}[.]done$", history.timeline().number()))
                .get(0)
                .map(name -> numbering.number(name) + 1)
                .orElse(0L);
        return new PrimaryFacts(
                Integer.parseInt(primary.text("SHOW server_version_num")) / 10_000,
                history,
                primary.rawFile("pg_wal/" + TimelineHistory.fileName(history.timeline())),
                segmentBytes,
                oldest,
                Math.max(oldest, archived),
                CloneLayout.tablespacesOf(primary),
                StartLock.without(primary.rawFile(ServerFiles.AUTO_CONFIG)),
                primary.rawFile(DataDirectoryRules.NAME));
    }

    /**
     * Returns the history file of the primary's timeline or of an ancestor, which the archive may lack. PostgreSQL
     * creates each history file by appending an empty line and one entry to that of the parent.
     */
    String historyOf(Timeline timeline) {
        Matcher entry = Pattern.compile("(?md)^\n?" + timeline.number() + "\t").matcher(historyText);
        return entry.find() ? historyText.substring(0, entry.start()) : historyText;
    }
}
