package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.fetch.ArchiveReader;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalNames;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** Lists the WAL that the source server of a rewind has at one moment, and fetches segments from it. Segments are identified by number. */
public final class SourceWal {
    static final int CHUNK_BYTES = 1 << 20;
    private static final Duration POLL = Duration.ofMillis(50);

    private final ServerContext context;
    private final ServerSession session;
    private final TimelineHistory history;
    private final long segmentBytes;
    private final Lsn flushed;
    private final Set<String> names = new WalNames();
    private final Optional<Lsn> reservedFrom;
    private Consumer<String> progress = text -> {};

    /**
     * Reads the source server's timeline history, flush position and list of WAL files.
     *
     * @param session a session with the source server, which must stay open for {@link #fetch}
     */
    public SourceWal(ServerContext context, ServerSession session) throws SQLException {
        this.context = context;
        this.session = session;
        this.history = historyOf(session);
        this.segmentBytes = WalSegments.segmentSize(session);
        this.flushed = flushPosition();
        session.visitRows("SELECT pg_ls_dir('pg_wal', true, false)", row -> {
            row.get(0).filter(WalNames::isSegment).ifPresent(names::add);
            return true;
        });
        this.reservedFrom = session
                .rows(
                        "SELECT restart_lsn::text FROM pg_replication_slots"
                                + " WHERE slot_name = ? AND wal_status IN ('reserved', 'extended')",
                        context.cluster().isFollowing() ? "" : context.ownSlot())
                .stream()
                .flatMap(row -> row.get(0).stream())
                .map(Lsn::parse)
                .findFirst();
    }

    /** Reads the history of the timeline on which a primary writes. */
    public static TimelineHistory historyOf(ServerSession primary) throws SQLException {
        String number = primary.text("SELECT left(pg_walfile_name(pg_current_wal_insert_lsn()), 8)");
        Timeline timeline = new Timeline(Long.parseLong(number, 16));
        if (timeline.number() == 1) {
            return TimelineHistory.first();
        }
        String text = primary.text(
                "SELECT convert_from(pg_read_binary_file(?), 'UTF8')", "pg_wal/" + TimelineHistory.fileName(timeline));
        return TimelineHistory.parse(timeline, text);
    }

    /** Passes a description of each fetch to the listener, for the operator. */
    public void reportFetches(Consumer<String> listener) {
        progress = listener;
    }

    public TimelineHistory history() {
        return history;
    }

    public long segmentBytes() {
        return segmentBytes;
    }

    public long segmentOf(Lsn lsn) {
        return Long.divideUnsigned(lsn.value(), segmentBytes);
    }

    long segmentOf(String name) {
        return segmentOf(WalSegments.start(name, segmentBytes));
    }

    /** Returns the file that recovery reads for this segment. A segment in which a timeline begins belongs to the new timeline. */
    public String nameOf(long segment) {
        Lsn lastByte = new Lsn((segment + 1) * segmentBytes - 1);
        return WalSegments.name(history.timelineFrom(lastByte), lastByte, segmentBytes);
    }

    boolean has(String name) {
        return names.contains(name);
    }

    /** Returns whether the source has removed this segment, as opposed to not having written it yet. */
    public boolean hasRemoved(long segment) {
        return segment < segmentOf(flushed) && !has(nameOf(segment));
    }

    /** Returns whether the source holds this file as part of its own history, and this node's replication slot keeps it there. */
    boolean reserves(String name) {
        long segment = segmentOf(name);
        return has(name)
                && name.equals(nameOf(segment))
                && reservedFrom.filter(lsn -> segmentOf(lsn) <= segment).isPresent();
    }

    /** Returns whether the source's history contains the position, or can still reach it on its current timeline. */
    boolean leadsThrough(WalPosition position) {
        return history.timeline().equals(position.timeline())
                || history.forks().stream()
                        .anyMatch(fork -> fork.timeline().equals(position.timeline())
                                && !position.lsn().isAfter(fork.lsn()));
    }

    /**
     * Waits until the source has flushed the position that a rewound server must reach. pg_rewind takes the insert position, which a crash of the
     * source can lose and an idle source may not flush for a long time. The commit of an empty transaction makes it do so.
     */
    public void awaitFlushed(WalPosition target, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        if (!leadsThrough(target)) {
            throw new SourceLost("the primary has lost the WAL up to " + target + " that pg_rewind relied on");
        }
        if (target.lsn().isAfter(flushed)) {
            session.execute("SET synchronous_commit = local");
            if (!session.tryWithTransactionId("SELECT txid_current()")) {
                session.requestWalFlush();
            }
        }
        if (!deadline.poll(POLL, () -> !target.lsn().isAfter(flushPosition()))) {
            throw new OperationFailed("the primary did not flush its WAL up to " + target + " " + deadline.describe());
        }
    }

    private Lsn flushPosition() throws SQLException {
        return Lsn.parse(session.text("SELECT pg_current_wal_flush_lsn()::text"));
    }

    /** Checks that the WAL from the fork on is on the source, or at least begins in the archive. */
    public void requireFrom(Lsn fork) throws IOException, OperationFailed, InterruptedException {
        if (hasRemoved(segmentOf(fork))) {
            removedWal().requireRestorable(nameOf(segmentOf(fork)));
        }
    }

    RemovedWal removedWal() {
        return new RemovedWal(context, segmentBytes, progress);
    }

    /**
     * Returns the consecutive segments from {@code first} on that the source has removed and that recovery needs soon.
     *
     * @param current the segment that recovery is reading
     */
    public List<String> removedAhead(long current, long first) {
        return LongStream.rangeClosed(first, current + ArchiveReader.READ_AHEAD_BYTES / segmentBytes)
                .takeWhile(this::hasRemoved)
                .mapToObj(this::nameOf)
                .toList();
    }

    /** Fetches the segments before the fork that are missing or truncated in {@code pg_wal}, back to the given position or the source's oldest. */
    public void fetchMissing(Lsn from, Lsn fork) throws IOException, SQLException {
        for (long segment = segmentOf(fork) - 1; segment >= segmentOf(from); segment--) {
            String name = nameOf(segment);
            if (!isLocal(name)) {
                if (!has(name)) {
                    return;
                }
                fetch(name);
            }
        }
    }

    /** Returns whether {@code pg_wal} has the file at its full size. pg_rewind truncates a file before it copies it. */
    boolean isLocal(String name) throws IOException {
        Path file = context.files().wal().resolve(name);
        return Files.exists(file) && Files.size(file) == segmentBytes;
    }

    /** Reads a part of a segment. Returns empty if the source does not have the file. */
    Optional<byte[]> chunk(String name, long offset) throws SQLException {
        return session.bytes(
                "SELECT pg_read_binary_file(?, ?::bigint, " + CHUNK_BYTES + ", true)",
                "pg_wal/" + name,
                Long.toString(offset));
    }

    /** Copies a segment into {@code pg_wal}. It is marked as archived, because archiving it is the source's task. */
    void fetch(String name) throws IOException, SQLException {
        progress.accept("fetching WAL segment " + name + " from the primary");
        Path part = context.files().wal().resolve(name + ".part");
        context.writer().write(part, "");
        try (OutputStream content = Files.newOutputStream(part)) {
            for (long offset = 0; offset < segmentBytes; offset += CHUNK_BYTES) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("interrupted while fetching WAL segment " + name);
                }
                content.write(chunk(name, offset)
                        .orElseThrow(() -> new SQLException("the primary has removed WAL segment " + name)));
            }
        }
        WalFiles.sync(part);
        new WalSegments(context.files().wal()).markArchived(context.writer(), name);
        context.writer().rename(part, context.files().wal().resolve(name));
    }
}
