package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Finds the last checkpoint before the fork by reading the WAL backwards, as pg_rewind does. Fetches the segments that it lacks on the way. */
public final class CommonCheckpoint {
    private static final Lsn UNKNOWN = new Lsn(0);

    private final Path wal;
    private final SourceWal source;
    private final TimelineHistory ours;
    private final Lsn fork;
    private ByteBuffer page = ByteBuffer.allocate(0);
    private long pageStart;

    public CommonCheckpoint(Path wal, SourceWal source, TimelineHistory ours, Lsn fork) {
        this.wal = wal;
        this.source = source;
        this.ours = ours;
        this.fork = fork;
    }

    /** Returns a position that is not after the redo position of that checkpoint. It is 0/0 if the WAL cannot be read back to the checkpoint. */
    public Lsn earliestRedo(ControlData control)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (fork.isAfter(control.checkpoint().lsn())
                && !mayNeedArchive(control.checkpoint().lsn())) {
            return control.redo();
        }
        long position = fork.value();
        while (true) {
            Optional<WalRecord.Header> header = read(position, WalRecord.Header.BYTES);
            if (header.isEmpty()) {
                return UNKNOWN;
            }
            if (position < fork.value() && header.get().isCheckpoint()) {
                return read(position, WalRecord.Header.BYTES_WITH_REDO)
                        .map(WalRecord.Header::redo)
                        .orElse(UNKNOWN);
            }
            long previous = header.get().previous();
            if (previous <= 0 || previous >= position) {
                return UNKNOWN;
            }
            position = previous;
        }
    }

    /** Returns true if neither server has one of the segments, for example because an interrupted pg_rewind truncated it. */
    private boolean mayNeedArchive(Lsn from) throws IOException {
        for (long segment = source.segmentOf(from); segment < source.segmentOf(fork); segment++) {
            if (source.hasRemoved(segment) && !source.isLocal(source.nameOf(segment))) {
                return true;
            }
        }
        return false;
    }

    /** Reads the beginning of a record, without the page headers in between. */
    private Optional<WalRecord.Header> read(long start, int length)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        for (long position = start; bytes.hasRemaining(); position++) {
            if ((position < pageStart || position >= pageStart + page.capacity()) && !loadPage(position)) {
                return Optional.empty();
            }
            if (position == pageStart) {
                position = WalPage.skipHeader(position, page.capacity(), source.segmentBytes());
            }
            bytes.put(page.get((int) (position - pageStart)));
        }
        return Optional.of(new WalRecord.Header(bytes));
    }

    private boolean loadPage(long position) throws IOException, SQLException, OperationFailed, InterruptedException {
        long segmentBytes = source.segmentBytes();
        long segment = position / segmentBytes;
        Lsn lastByte = new Lsn((segment + 1) * segmentBytes - 1);
        String name = WalSegments.name(ours.timelineFrom(lastByte), lastByte, segmentBytes);
        if (!source.isLocal(name) && segment < source.segmentOf(fork)) {
            if (source.has(name)) {
                source.fetch(name);
            } else if (source.removedWal().hasArchive()) {
                source.removedWal().restore(List.of(name));
            }
        }
        Path file = wal.resolve(name);
        long pageBytes = source.isLocal(name) ? WalFiles.pageBytes(file) : 0;
        if (pageBytes <= 0 || pageBytes > segmentBytes) {
            return false;
        }
        pageStart = position - position % pageBytes;
        page = WalFiles.read(file, pageStart % segmentBytes, (int) pageBytes);
        return true;
    }
}
