package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.observation.MissingData;
import io.quorate.agent.observation.RelationPath;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.HeapFiles;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares a complete copy of a standby with the primary, because pg_basebackup cannot notice missing data. The copy must
 * have every page that has not changed since its recovery start; replay supplies the others.
 */
final class CloneComparison {
    private static final Pattern START = Pattern.compile("START WAL LOCATION: (\\S+)");
    private static final String FILES = """
            WITH parents(path) AS (
                SELECT 'base' UNION ALL
                SELECT 'pg_tblspc/' || oid || '/PG_' || current_setting('server_version_num')::int / 10000 || '_' || catalog_version_no
                  FROM pg_tablespace, pg_control_system()),
            directories(path) AS (SELECT 'global' UNION ALL SELECT path || '/' || oid FROM parents, pg_database)
            SELECT path || '/' || name, (pg_stat_file(path || '/' || name, true)).size::text
              FROM directories, pg_ls_dir(path, true, false) AS names(name) WHERE name ~ '^[0-9.]+$'
            """;
    private static final String HEADERS =
            "SELECT at::text, encode(pg_read_binary_file(?, at, " + HeapFiles.PAGE_HEADER_BYTES
                    + ", true), 'hex') FROM generate_series(?::bigint, ?::bigint - 1, ?::bigint) AS at";

    /** Limits the reads for one file, which has usually just grown during the copy. */
    private static final int SAMPLED_PAGES = 1024;

    private final ServerContext context;
    private final NodeId standby;
    private final Path copy;
    private final ControlData control;
    private final Lsn start;

    CloneComparison(ServerContext context, NodeId standby, Path copy, ControlData control) throws IOException {
        Matcher label = START.matcher(SmallFiles.readString(copy.resolve("backup_label")));
        if (!label.find()) {
            throw new IOException("pg_basebackup wrote a backup_label without a start location");
        }
        this.context = context;
        this.standby = standby;
        this.copy = copy;
        this.control = control;
        this.start = Lsn.parse(label.group(1));
    }

    /** Fails if the copy lacks data, and lets the standby know. */
    void requireComplete(ServerSession primary)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        TimelineHistory history = SourceWal.historyOf(primary);
        List<MissingData> suspected = new ArrayList<>();
        primary.execute("DECLARE files NO SCROLL CURSOR WITH HOLD FOR " + FILES);
        List<List<Optional<String>>> batch;
        do {
            batch = primary.rows("FETCH 5000 FROM files");
            for (List<Optional<String>> row : batch) {
                Optional<RelationPath> path = row.get(0).flatMap(RelationPath::parse);
                if (path.isPresent() && row.get(1).isPresent()) {
                    gap(primary, path.get(), Long.parseLong(row.get(1).get()))
                            .ifPresent(at -> suspected.add(new MissingData(standby, path.get(), at, start)));
                }
            }
            if (batch.isEmpty() || suspected.size() >= RelationGaps.BATCH) {
                requireExplained(new RelationGaps(copy, control, suspected), history);
                suspected.clear();
            }
        } while (!batch.isEmpty());
    }

    private Optional<Long> gap(ServerSession primary, RelationPath path, long primaryBytes)
            throws IOException, SQLException {
        Path file = copy.resolve(path.text());
        if (Files.notExists(file)) {
            return path.segment() == 0 ? Optional.of(MissingData.WHOLE_FILE) : oldPage(primary, path, 0, primaryBytes);
        }
        long bytes = Files.size(file);
        // Replay creates a lost file again, with zeros in front of the page that it changes.
        if (bytes > 0
                && !HeapFiles.isUsedPage(HeapFiles.pageHeader(file, 0))
                && oldPage(primary, path, 0, 1).isPresent()) {
            return Optional.of(0L);
        }
        return bytes < primaryBytes
                ? oldPage(primary, path, bytes - bytes % control.pageBytes(), primaryBytes)
                : Optional.empty();
    }

    private Optional<Long> oldPage(ServerSession primary, RelationPath path, long from, long to) throws SQLException {
        long step = ((to - from) / control.pageBytes() / SAMPLED_PAGES + 1) * control.pageBytes();
        return primary.rows(HEADERS, path.text(), Long.toString(from), Long.toString(to), Long.toString(step)).stream()
                .filter(row -> HeapFiles.isUnchangedSince(
                        Arrays.copyOf(HexFormat.of().parseHex(row.get(1).orElse("")), HeapFiles.PAGE_HEADER_BYTES),
                        start))
                .map(row -> Long.parseLong(row.get(0).orElseThrow()))
                .findFirst();
    }

    private void requireExplained(RelationGaps gaps, TimelineHistory history)
            throws IOException, OperationFailed, InterruptedException {
        gaps.excludeUnused(RelationNames.NONE);
        Lsn read = gaps.excludeChangedLocally(history, start);
        if (gaps.isEmpty()) {
            return;
        }
        if (!control.recoveryEnd().orElse(control.checkpoint()).lsn().isAfter(read)) {
            // Unless all WAL of the copy was read, the standby itself may be intact.
            gaps.remaining().forEach(context.problems()::announce);
        }
        throw new OperationFailed("the copy of " + standby + " lacks data of "
                + gaps.remaining().get(0).path() + " that the primary has: run 'clusterctl reinit "
                + context.settings().node() + "' to allow any source");
    }
}
