package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the WAL that a copied slot needs from before a clone's base backup. The primary retains that WAL for its own
 * slot, and this server retains it too once the copy is installed.
 */
final class SlotWal {
    private static final Logger LOG = LoggerFactory.getLogger(SlotWal.class);

    /**
     * The largest number of segments to fetch, which is 1 GB with the default segment size. The slot of a consumer that
     * lags further behind is not copied.
     */
    private static final int MAX_SEGMENTS = 64;

    /** The bytes per query. The G1 collector handles arrays of 512 kB and more separately, which causes pauses. */
    private static final int CHUNK = 256 << 10;

    private final ServerContext context;

    SlotWal(ServerContext context) {
        this.context = context;
    }

    /** Fetches the missing WAL segments of the slot from the upstream server. The local server must be stopped. */
    void fetchMissing(ServerSession upstream, String slot, Deadline deadline)
            throws IOException, SQLException, OperationFailed {
        String first = new WalSegments(context.files().wal()).firstSegmentNumber();
        List<String> missing = upstream
                .rows(
                        "SELECT f FROM pg_replication_slots s, pg_ls_dir('pg_wal', true, false) f WHERE s.slot_name = ?"
                                + " AND f ~ '^" + WalSegments.NAME + "$' AND substr(f, 9) < ?"
                                + " AND substr(f, 9) >= substr(pg_walfile_name(s.restart_lsn), 9) ORDER BY 1 DESC LIMIT "
                                + (MAX_SEGMENTS + 1),
                        slot,
                        first)
                .stream()
                .map(row -> row.get(0).orElse(""))
                .toList();
        if (missing.size() > MAX_SEGMENTS) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .log(
                            "the consumer of slot {} is more than {} WAL segments behind, which is too many to copy",
                            slot,
                            MAX_SEGMENTS);
            return;
        }
        Instant begin = Instant.now();
        for (String segment : missing) {
            if (deadline.hasPassed()) {
                throw new OperationFailed("timed out while copying the WAL that slot " + slot + " needs");
            }
            copy(upstream, segment);
        }
        if (!missing.isEmpty()) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("segments", missing.size())
                    .addKeyValue("took", Duration.between(begin, Instant.now()))
                    .log("copied the WAL that the consumer of slot {} has not read yet", slot);
        }
    }

    private void copy(ServerSession upstream, String segment) throws IOException, SQLException {
        Path part = context.files().stagedSlots().resolve(segment + ".part");
        try (OutputStream content = Files.newOutputStream(part)) {
            byte[] chunk;
            long offset = 0;
            do {
                chunk = upstream.bytes(
                                "SELECT pg_read_binary_file('pg_wal/' || ?, ?::bigint, " + CHUNK + ", false)",
                                segment,
                                Long.toString(offset))
                        .orElseThrow(() -> new IOException("could not read WAL segment " + segment));
                content.write(chunk);
                offset += chunk.length;
            } while (chunk.length == CHUNK);
        }
        Path incomplete = context.files().wal().resolve(segment + ".part");
        Files.deleteIfExists(incomplete);
        context.writer().copy(part, incomplete);
        new WalSegments(context.files().wal()).markArchived(context.writer(), segment);
        context.writer().rename(incomplete, context.files().wal().resolve(segment));
        context.writer().delete(part);
    }
}
