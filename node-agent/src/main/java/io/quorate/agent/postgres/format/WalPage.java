package io.quorate.agent.postgres.format;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Decodes the header of a WAL page (xlog_internal.h). The first page of a segment has a long header. */
public record WalPage(ByteBuffer bytes) {
    /** The page size, unless PostgreSQL was built with another one. */
    public static final int DEFAULT_BYTES = 8192;

    public static final int SHORT_HEADER = 24;
    public static final int LONG_HEADER = 40;

    static final int MAGIC_OF_14 = 0xD10D;
    static final int MAGIC_OF_17 = 0xD116;
    static final int MAGIC_OF_18 = 0xD118;

    public WalPage {
        bytes.order(ByteOrder.nativeOrder());
    }

    /** Reads the header of the page at this offset. Returns empty if the file is too short. */
    public static Optional<WalPage> read(FileChannel file, long offset) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(LONG_HEADER);
        return file.read(header, offset) == LONG_HEADER ? Optional.of(new WalPage(header)) : Optional.empty();
    }

    /** Reads the long header of a segment, even in an interrupted thread. Returns empty if the file is too short. */
    public static Optional<WalPage> first(Path segment) throws IOException {
        try (InputStream content = Files.newInputStream(segment)) {
            byte[] header = content.readNBytes(LONG_HEADER);
            return header.length == LONG_HEADER ? Optional.of(new WalPage(ByteBuffer.wrap(header))) : Optional.empty();
        }
    }

    /** Returns the position after the header if a page begins here, and otherwise the same position. */
    public static long skipHeader(long position, long pageBytes, long segmentBytes) {
        if (position % segmentBytes == 0) {
            return position + LONG_HEADER;
        }
        return position % pageBytes == 0 ? position + SHORT_HEADER : position;
    }

    /** Returns the version of the WAL format, which increases with every major version. */
    public int magic() {
        return Short.toUnsignedInt(bytes.getShort(0));
    }

    boolean continuesRecord() {
        return (bytes.getShort(2) & 1) != 0;
    }

    /** Checks {@code XLP_FIRST_IS_OVERWRITE_CONTRECORD}, which PostgreSQL 19 has renumbered. */
    boolean overwritesContinuation() {
        return (bytes.getShort(2) & (magic() > MAGIC_OF_18 ? 4 : 8)) != 0;
    }

    /** Returns the LSN of the page. The pages of a recycled segment still have their previous addresses. */
    public long address() {
        return bytes.getLong(8);
    }

    /** Returns how many bytes remain of the record that this page continues. */
    public int remainingLength() {
        return bytes.getInt(16);
    }

    /** Returns the system identifier. Only a long header has this field and the two sizes. */
    public long systemIdentifier() {
        return bytes.getLong(24);
    }

    public long segmentBytes() {
        return bytes.getInt(32);
    }

    public long pageBytes() {
        return bytes.getInt(36);
    }
}
