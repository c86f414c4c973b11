package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.HeapFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Finds the relation data that the primary has and a data directory on this node lacks. Only pages that the primary has
 * not changed since a given position count, because replay supplies the others.
 *
 * @param replayed the position up to which the files in the directory have been created and extended
 * @param written the position up to which their pages have been written too
 * @param modifiedSince limits the reading of first pages to newer files, because it takes most of the time
 */
record PrimaryFiles(
        ServerSession primary, Path data, int pageBytes, Lsn replayed, Lsn written, FileTime modifiedSince) {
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

    /** Limits the reads for one file, which has usually just grown. */
    private static final int SAMPLED_PAGES = 1024;

    /**
     * A file of the primary whose data the directory lacks.
     *
     * @param offset the offset of a missing page, or {@link MissingData#WHOLE_FILE}
     */
    record Gap(RelationPath path, long primaryBytes, long offset) {}

    /** Decides about some of the gaps, which healthy nodes can have too. */
    @FunctionalInterface
    interface Judge {
        void requireHarmless(List<Gap> gaps) throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    /** Passes all gaps to the judge, in batches. */
    void compare(Judge judge) throws IOException, SQLException, OperationFailed, InterruptedException {
        List<Gap> gaps = new ArrayList<>();
        // Compiling the query would take longer than running it.
        primary.execute("SET jit = off");
        primary.execute("DECLARE files NO SCROLL CURSOR WITH HOLD FOR " + FILES);
        List<List<Optional<String>>> batch;
        do {
            batch = primary.rows("FETCH 5000 FROM files");
            for (List<Optional<String>> row : batch) {
                Optional<RelationPath> path = row.get(0).flatMap(RelationPath::parse);
                if (path.isPresent() && row.get(1).isPresent()) {
                    gap(path.get(), Long.parseLong(row.get(1).get())).ifPresent(gaps::add);
                }
            }
            if (batch.isEmpty() || gaps.size() >= RelationGaps.BATCH) {
                judge.requireHarmless(List.copyOf(gaps));
                gaps.clear();
            }
        } while (!batch.isEmpty());
    }

    Optional<Gap> gap(RelationPath path, long primaryBytes) throws IOException, SQLException {
        return missingOffset(path, primaryBytes).map(offset -> new Gap(path, primaryBytes, offset));
    }

    private Optional<Long> missingOffset(RelationPath path, long primaryBytes) throws IOException, SQLException {
        Path file = data.resolve(path.text());
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            long bytes = attributes.size();
            // Replay creates a lost file again, with zeros in front of the page that it changes.
            boolean startsWithZeros = bytes > 0
                    && attributes.lastModifiedTime().compareTo(modifiedSince) >= 0
                    && !HeapFiles.isUsedPage(HeapFiles.pageHeader(file, 0));
            if (startsWithZeros && unchangedPage(path, 0, 1, written).isPresent()) {
                return Optional.of(0L);
            }
            return bytes < primaryBytes
                    ? unchangedPage(path, bytes - bytes % pageBytes, primaryBytes, replayed)
                    : Optional.empty();
        } catch (NoSuchFileException missing) {
            return path.segment() == 0
                    ? Optional.of(MissingData.WHOLE_FILE)
                    : unchangedPage(path, 0, primaryBytes, replayed);
        }
    }

    /** Returns whether the primary has rows in this file that it had at the replayed position. */
    boolean hasUnchangedPage(Gap gap) throws SQLException {
        return unchangedPage(gap.path(), 0, gap.primaryBytes(), replayed).isPresent();
    }

    private Optional<Long> unchangedPage(RelationPath path, long from, long to, Lsn since) throws SQLException {
        long step = ((to - from) / pageBytes / SAMPLED_PAGES + 1) * pageBytes;
        return primary.rows(HEADERS, path.text(), Long.toString(from), Long.toString(to), Long.toString(step)).stream()
                .filter(row -> HeapFiles.isUnchangedSince(
                        Arrays.copyOf(HexFormat.of().parseHex(row.get(1).orElse("")), HeapFiles.PAGE_HEADER_BYTES),
                        since))
                .map(row -> Long.parseLong(row.get(0).orElseThrow()))
                .findFirst();
    }
}
