package io.quorate.agent.postgres.format;

import io.quorate.consensus.model.Lsn;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/**
 * Reads consecutive WAL records up to the first one that is missing or invalid, as recovery does. pg_waldump cannot be
 * used instead: it needs all segments on disk at once, and does not print the time of a checkpoint.
 *
 * @param <E> the exception with which the source of the pages fails
 */
public final class WalReader<E extends Exception> {
    private static final int PAGE = WalPage.DEFAULT_BYTES;
    private static final int RECORD_HEADER = WalRecord.Header.BYTES;
    static final int CHECKSUM_AT = 20;

    /** Supplies the pages of one lineage. */
    @FunctionalInterface
    public interface Pages<E extends Exception> {
        /** Fills the buffer with the page at this address. Returns false if it is not available. */
        boolean read(long address, ByteBuffer page) throws IOException, E, InterruptedException;
    }

    private final Pages<E> pages;
    private final long segmentBytes;
    private final ByteBuffer page = ByteBuffer.allocate(PAGE).order(ByteOrder.nativeOrder());
    private final WalPage pageHeader = new WalPage(page);
    private final ByteBuffer bodyStart =
            ByteBuffer.allocate(WalRecord.BLOCK_REFERENCE_BYTES).order(ByteOrder.nativeOrder());
    private long loaded = -1;
    private long position;
    private boolean isAtRecord;

    /** Starts with the first record that begins in the segment of this location. */
    public WalReader(Pages<E> pages, long segmentBytes, Lsn from) {
        this.pages = pages;
        this.segmentBytes = segmentBytes;
        this.position = from.value() - from.value() % segmentBytes;
    }

    /**
     * Passes records to the visitor until it returns false or the valid WAL ends.
     *
     * @param from the start of the first record, or the end of the one before it
     * @return the position at which the next record starts
     */
    public static <E extends Exception> Lsn scan(
            Pages<E> pages, long segmentBytes, Lsn from, Predicate<WalRecord> visitor)
            throws IOException, E, InterruptedException {
        WalReader<E> reader = new WalReader<>(pages, segmentBytes, from);
        reader.position = from.value();
        reader.isAtRecord = true;
        Lsn end = from;
        for (Optional<WalRecord> record = reader.next(); record.isPresent(); record = reader.next()) {
            end = record.get().end();
            if (!visitor.test(record.get())) {
                break;
            }
        }
        return end.equals(from) ? from : new Lsn(WalPage.skipHeader(end.value(), PAGE, segmentBytes));
    }

    /** Returns how far the WAL was read. */
    public Lsn position() {
        return new Lsn(position);
    }

    /** Returns the next record, or empty at the end of the valid WAL. The reader must not be used after that. */
    public Optional<WalRecord> next() throws IOException, E, InterruptedException {
        if (!isAtRecord && !skipContinuation()) {
            return Optional.empty();
        }
        isAtRecord = true;
        while (load()) {
            if (position == loaded) {
                position += headerBytes();
            }
            long before = loaded;
            Optional<WalRecord> record = read();
            // After a crash in the middle of a record, the server continues on the next page and marks that page.
            boolean isOverwritten = position == loaded && loaded != before && pageHeader.overwritesContinuation();
            if (record.isPresent() || !isOverwritten) {
                return record;
            }
        }
        return Optional.empty();
    }

    private boolean skipContinuation() throws IOException, E, InterruptedException {
        while (load()) {
            long rest =
                    pageHeader.continuesRecord() ? aligned(Integer.toUnsignedLong(pageHeader.remainingLength())) : 0;
            if (rest < PAGE - headerBytes()) {
                position += headerBytes() + rest;
                return true;
            }
            position += PAGE;
        }
        return false;
    }

    private Optional<WalRecord> read() throws IOException, E, InterruptedException {
        long start = position;
        int length = page.getInt((int) (position - loaded));
        ByteBuffer header = ByteBuffer.allocate(RECORD_HEADER).order(ByteOrder.nativeOrder());
        if (length < RECORD_HEADER || !consume(RECORD_HEADER, header::put)) {
            return Optional.empty();
        }
        WalRecord.Header fields = new WalRecord.Header(header);
        WalRecord.Kind kind = fields.kind();
        CRC32C checksum = new CRC32C();
        ByteArrayOutputStream body = new ByteArrayOutputStream(0);
        bodyStart.clear();
        boolean isComplete = consume(length - RECORD_HEADER, (bytes, offset, count) -> {
            checksum.update(bytes, offset, count);
            bodyStart.put(bytes, offset, Math.min(count, bodyStart.remaining()));
            if (kind != WalRecord.Kind.OTHER) {
                body.write(bytes, offset, count);
            }
        });
        checksum.update(header.array(), 0, CHECKSUM_AT);
        if (!isComplete || (int) checksum.getValue() != header.getInt(CHECKSUM_AT)) {
            return Optional.empty();
        }
        position = kind == WalRecord.Kind.SWITCH
                ? (position + segmentBytes - 1) / segmentBytes * segmentBytes
                : aligned(position);
        return Optional.of(new WalRecord(
                new Lsn(start),
                new Lsn(position),
                kind,
                fields.info(),
                header.getInt(4),
                WalRecord.mainData(body.toByteArray()),
                pageHeader.magic(),
                fields.changedDirectory(bodyStart, pageHeader.magic())));
    }

    @FunctionalInterface
    private interface Sink {
        void accept(byte[] bytes, int offset, int count);
    }

    private boolean consume(int bytes, Sink sink) throws IOException, E, InterruptedException {
        for (int rest = bytes; rest > 0; ) {
            if (position % PAGE == 0) {
                if (!load() || !pageHeader.continuesRecord()) {
                    return false;
                }
                position += headerBytes();
            }
            int offset = (int) (position - loaded);
            int count = Math.min(rest, PAGE - offset);
            sink.accept(page.array(), offset, count);
            position += count;
            rest -= count;
        }
        return true;
    }

    /** Loads the page at the current position. Returns false if it is unavailable or has another address. */
    private boolean load() throws IOException, E, InterruptedException {
        long address = position - position % PAGE;
        if (address != loaded) {
            loaded = pages.read(address, page.clear()) && pageHeader.address() == address ? address : -1;
        }
        return address == loaded;
    }

    private int headerBytes() {
        return loaded % segmentBytes == 0 ? WalPage.LONG_HEADER : WalPage.SHORT_HEADER;
    }

    private static long aligned(long bytes) {
        return (bytes + 7) & ~7L;
    }
}
