package io.quorate.agent.postgres.rewind;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;

/** Reads and truncates the WAL segments in {@code pg_wal}. */
public final class WalFiles {
    private static final int SMALLEST_PAGE = 1024;
    private static final int ZEROS = 1 << 16;

    private final Path wal;
    private final long segmentBytes;

    public WalFiles(Path wal, long segmentBytes) {
        this.wal = wal;
        this.segmentBytes = segmentBytes;
    }

    /**
     * Returns whether the record at the given position extends beyond the received WAL. Such a record can never be replayed. The answer comes from
     * the record's length, so it does not depend on how far replay has come. It is false if the length cannot be determined.
     */
    public boolean isIncomplete(WalPosition start, Lsn received) throws IOException {
        long pageBytes = pageBytes(fileOf(start));
        if (pageBytes < SMALLEST_PAGE) {
            return false;
        }
        long position = WalPage.skipHeader(start.lsn().value(), pageBytes, segmentBytes);
        if (position + Integer.BYTES > received.value()) {
            return true;
        }
        return endOfRecord(start, pageBytes) > received.value();
    }

    /**
     * Returns whether the flushed position lies inside the record that begins at {@code start}, and every page up to
     * that position continues this record. PostgreSQL flushes and sends a part of a record only up to a page boundary
     * (see walsender.c), so any other position is the end of a complete record.
     */
    public boolean isInsideRecord(WalPosition start, Lsn flushed) throws IOException {
        Path first = fileOf(start);
        long pageBytes = hasPage(first, start.lsn().value() / segmentBytes * segmentBytes) ? pageBytes(first) : 0;
        if (pageBytes < SMALLEST_PAGE || flushed.value() % pageBytes != 0) {
            return false;
        }
        long position = WalPage.skipHeader(start.lsn().value(), pageBytes, segmentBytes);
        long remaining = recordLength(first, position);
        for (long page = position / pageBytes * pageBytes; page < flushed.value(); page += pageBytes) {
            Path file = fileOf(new WalPosition(start.timeline(), new Lsn(page)));
            if (!hasPage(file, page)
                    || (page > position && header(file, page % segmentBytes).remainingLength() != remaining)) {
                return false;
            }
            remaining -= page + pageBytes - Math.max(position, WalPage.skipHeader(page, pageBytes, segmentBytes));
        }
        return remaining > 0;
    }

    /**
     * Returns whether recovery would read the record at the given position up to the end of its segment, and then lack the rest of it. Recovery
     * reads whole pages from {@code pg_wal}, so a part of the segment's last page is enough.
     *
     * @param reported the standby's position, which includes received WAL only until the standby is restarted
     */
    public boolean isIncompleteAcrossSegments(WalPosition start, WalPosition reported) throws IOException {
        if (!crossesSegmentEnd(start)) {
            return false;
        }
        long pageBytes = pageBytes(fileOf(start));
        long end = endOfRecord(start, pageBytes);
        boolean isReceivedInPart = reported.timeline().equals(start.timeline())
                && reported.lsn().isAfter(start.lsn())
                && reported.lsn().value() < end;
        long lastPage = (end - 1) / pageBytes * pageBytes;
        return isReceivedInPart || !hasPage(fileOf(new WalPosition(start.timeline(), new Lsn(lastPage))), lastPage);
    }

    /**
     * Returns whether the last page of a complete segment is consistent with a record that begins at the given position
     * and continues in the next segment. This exposes a damaged length, which {@link #isIncomplete} would believe.
     */
    public boolean mayContinueAfter(String name, Lsn start) throws IOException {
        if (!isFilled(name)) {
            return false;
        }
        Path file = wal.resolve(name);
        long pageBytes = pageBytes(file);
        long lastPage = segmentBytes - pageBytes;
        return start.value() >= WalSegments.start(name, segmentBytes).value() + lastPage
                || header(file, lastPage).remainingLength() > pageBytes - WalPage.SHORT_HEADER;
    }

    /** Returns whether the record at the given position has been written up to the last page of its segment, and continues in the next one. */
    public boolean crossesSegmentEnd(WalPosition start) throws IOException {
        Path file = fileOf(start);
        return isFilled(String.valueOf(file.getFileName()))
                && endOfRecord(start, pageBytes(file)) > (start.lsn().value() / segmentBytes + 1) * segmentBytes;
    }

    /** Returns whether the segment of this position or a later one, on this timeline or a later one, has been written up to its last page. */
    public boolean hasFilledSegmentFrom(WalPosition position) throws IOException {
        for (String name : new WalSegments(wal).names()) {
            long end = WalSegments.start(name, segmentBytes).value() + segmentBytes;
            if (end > position.lsn().value()
                    && !position.timeline().isAfter(WalSegments.timeline(name))
                    && isFilled(name)) {
                return true;
            }
        }
        return false;
    }

    static long pageBytes(Path file) throws IOException {
        return Files.exists(file) ? header(file, 0).pageBytes() : 0;
    }

    private boolean hasPage(Path file, long address) throws IOException {
        return Files.exists(file)
                && Files.size(file) == segmentBytes
                && header(file, address % segmentBytes).address() == address;
    }

    /** Returns where the record ends according to its length, or its start if there is no valid length. */
    private long endOfRecord(WalPosition start, long pageBytes) throws IOException {
        long position = WalPage.skipHeader(start.lsn().value(), pageBytes, segmentBytes);
        long remaining = recordLength(fileOf(start), position);
        if (remaining < WalRecord.Header.BYTES) {
            return start.lsn().value();
        }
        while (remaining > 0) {
            position = WalPage.skipHeader(position, pageBytes, segmentBytes);
            long onPage = Math.min(remaining, pageBytes - position % pageBytes);
            position += onPage;
            remaining -= onPage;
        }
        return position;
    }

    private int recordLength(Path file, long position) throws IOException {
        return new WalRecord.Header(read(file, position % segmentBytes, Integer.BYTES)).totalLength();
    }

    private static WalPage header(Path file, long offset) throws IOException {
        return new WalPage(read(file, offset, WalPage.LONG_HEADER));
    }

    /** Returns whether the segment has been written up to its last page. A recycled or partly received one has another address there. */
    boolean isFilled(String name) throws IOException {
        Path file = wal.resolve(name);
        if (Files.notExists(file) || Files.size(file) != segmentBytes) {
            return false;
        }
        long pageBytes = pageBytes(file);
        if (pageBytes < SMALLEST_PAGE || pageBytes > segmentBytes) {
            return false;
        }
        return hasPage(file, WalSegments.start(name, segmentBytes).value() + segmentBytes - pageBytes);
    }

    /**
     * Removes the WAL of one timeline from the given position on. PostgreSQL must be stopped, and must not have replayed beyond the position. The
     * newest segment is removed first, so a crash leaves WAL that merely ends earlier.
     */
    public void discardFrom(WalPosition position) throws IOException {
        Path first = fileOf(position);
        WalSegments segments = new WalSegments(wal);
        List<String> later = segments.names().stream()
                .filter(name -> WalSegments.timeline(name).equals(position.timeline()))
                .filter(name -> WalSegments.start(name, segmentBytes).isAfter(position.lsn()))
                .sorted(Comparator.reverseOrder())
                .toList();
        for (String name : later) {
            segments.dequeue(name);
            Files.delete(wal.resolve(name));
        }
        DurableFiles.syncDirectory(wal);
        if (Files.exists(first)) {
            segments.dequeue(String.valueOf(first.getFileName()));
            zeroFrom(first, position.lsn().value() % segmentBytes);
        }
    }

    private void zeroFrom(Path file, long start) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (long offset = start; offset < segmentBytes; ) {
                offset += channel.write(ByteBuffer.allocate((int) Math.min(ZEROS, segmentBytes - offset)), offset);
            }
            channel.force(true);
        }
    }

    private Path fileOf(WalPosition position) {
        return wal.resolve(WalSegments.name(position.timeline(), position.lsn(), segmentBytes));
    }

    static ByteBuffer read(Path file, long offset, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            if (channel.read(bytes, offset) != length) {
                throw new EOFException("could not read " + length + " bytes at offset " + offset + " of " + file);
            }
        }
        return bytes;
    }

    public static void sync(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }
}
