package io.quorate.agent.backup.engine;

import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.Lsn;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Reads consecutive WAL records up to the first one that is missing or invalid, as recovery does. pg_waldump cannot be
 * used instead: it needs all segments on disk at once, and does not print the time of a checkpoint.
 */
final class WalReader {
    static final int PAGE = 8192;
    static final int LONG_HEADER = 40;

    private static final int SHORT_HEADER = 24;
    private static final int RECORD_HEADER = 24;
    private static final int CHECKSUM_AT = 20;
    private static final int CONTINUES = 1;
    private static final int OVERWRITES_CONTINUATION = 8;

    /** Supplies the pages of one lineage. */
    @FunctionalInterface
    interface Pages {
        /** Fills the buffer with the page at this address. Returns false if it is not available. */
        boolean read(long address, ByteBuffer page) throws IOException, OperationFailed, InterruptedException;
    }

    private final Pages pages;
    private final long segmentBytes;
    private final ByteBuffer page = ByteBuffer.allocate(PAGE).order(ByteOrder.nativeOrder());
    private long loaded = -1;
    private long position;
    private boolean isAtRecord;

    /** Starts with the first record that begins in the segment of this location. */
    WalReader(Pages pages, long segmentBytes, Lsn from) {
        this.pages = pages;
        this.segmentBytes = segmentBytes;
        this.position = from.value() - from.value() % segmentBytes;
    }

    /** Returns how far the WAL was read. */
    Lsn position() {
        return new Lsn(position);
    }

    /** Returns the next record, or empty at the end of the valid WAL. The reader must not be used after that. */
    Optional<WalRecord> next() throws IOException, OperationFailed, InterruptedException {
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
            boolean isOverwritten = position == loaded && loaded != before && hasFlag(OVERWRITES_CONTINUATION);
            if (record.isPresent() || !isOverwritten) {
                return record;
            }
        }
        return Optional.empty();
    }

    private boolean skipContinuation() throws IOException, OperationFailed, InterruptedException {
        while (load()) {
            long rest = hasFlag(CONTINUES) ? aligned(Integer.toUnsignedLong(page.getInt(16))) : 0;
            if (rest < PAGE - headerBytes()) {
                position += headerBytes() + rest;
                return true;
            }
            position += PAGE;
        }
        return false;
    }

    private Optional<WalRecord> read() throws IOException, OperationFailed, InterruptedException {
        long start = position;
        int length = page.getInt((int) (position - loaded));
        ByteBuffer header = ByteBuffer.allocate(RECORD_HEADER).order(ByteOrder.nativeOrder());
        if (length < RECORD_HEADER || !consume(RECORD_HEADER, header::put)) {
            return Optional.empty();
        }
        int info = Byte.toUnsignedInt(header.get(16));
        WalRecord.Kind kind = WalRecord.Kind.of(Byte.toUnsignedInt(header.get(17)), info);
        CRC32C checksum = new CRC32C();
        ByteArrayOutputStream body = new ByteArrayOutputStream(0);
        boolean isComplete = consume(length - RECORD_HEADER, (bytes, offset, count) -> {
            checksum.update(bytes, offset, count);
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
                info,
                header.getInt(4),
                WalRecord.mainData(body.toByteArray()),
                Short.toUnsignedInt(page.getShort(0))));
    }

    @FunctionalInterface
    private interface Sink {
        void accept(byte[] bytes, int offset, int count);
    }

    private boolean consume(int bytes, Sink sink) throws IOException, OperationFailed, InterruptedException {
        for (int rest = bytes; rest > 0; ) {
            if (position % PAGE == 0) {
                if (!load() || !hasFlag(CONTINUES)) {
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

    /**
     * Loads the page at the current position, and returns false if it is unavailable. The page address is checked
     * because the pages of a recycled segment still carry their previous address.
     */
    private boolean load() throws IOException, OperationFailed, InterruptedException {
        long address = position - position % PAGE;
        if (address != loaded) {
            loaded = pages.read(address, page.clear()) && page.getLong(8) == address ? address : -1;
        }
        return address == loaded;
    }

    private boolean hasFlag(int flag) {
        return (page.getShort(2) & flag) != 0;
    }

    private int headerBytes() {
        return loaded % segmentBytes == 0 ? LONG_HEADER : SHORT_HEADER;
    }

    private static long aligned(long bytes) {
        return (bytes + 7) & ~7L;
    }
}
