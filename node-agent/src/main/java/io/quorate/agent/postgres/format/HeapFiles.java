package io.quorate.agent.postgres.format;

import io.quorate.agent.os.SmallFiles;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Reads the committed rows of tables from their files, without a server (PostgreSQL manual, "Database Page Layout").
 * Starting a server instead, even in single-user mode, would change the data directory. The result is current after a
 * clean shutdown, and otherwise may lack the changes since the last checkpoint. Not thread-safe.
 */
public final class HeapFiles {
    public static final int PAGE_HEADER_BYTES = 24;

    private static final int PAGE_LOWER = 12;
    private static final int ITEM_IS_NORMAL = 1;
    private static final int FIFTEEN_BITS = 0x7FFF;

    private static final int ROW_XMAX = 4;
    private static final int ROW_FLAGS = 20;
    private static final int ROW_DATA_OFFSET = 22;
    private static final int ROW_HEADER_BYTES = 23;
    private static final int XMAX_LOCK_ONLY = 0x0080;
    private static final int XMIN_COMMITTED = 0x0100;
    private static final int XMIN_INVALID = 0x0200;
    private static final int XMAX_COMMITTED = 0x0400;
    private static final int XMAX_INVALID = 0x0800;
    private static final int XMAX_IS_MULTI = 0x1000;

    private static final int FIRST_NORMAL_XID = 3;
    private static final int XIDS_PER_BYTE = 4;
    private static final int PAGES_PER_STATUS_FILE = 32;
    private static final int STATUS_COMMITTED = 1;

    /** Limits the cache to 8 MB. All of {@code pg_xact} can be 512 MB. */
    private static final int MAX_CACHED_STATUS_FILES = 32;

    private final Path data;
    private final int pageBytes;
    private final Map<Long, byte[]> statusFiles = new HashMap<>();

    HeapFiles(Path data, int pageBytes) {
        this.data = data;
        this.pageBytes = pageBytes;
    }

    /** Returns whether the page with this header, of a table or an index, has an LSN or any items. */
    public static boolean isUsedPage(byte[] header) {
        ByteBuffer page = ByteBuffer.wrap(header).order(ByteOrder.nativeOrder());
        return page.getLong(0) != 0 || Short.toUnsignedInt(page.getShort(PAGE_LOWER)) > PAGE_HEADER_BYTES;
    }

    /** Returns whether the page with this header has items, and was last changed by WAL up to the given position. */
    public static boolean isUnchangedSince(byte[] header, Lsn position) {
        ByteBuffer page = ByteBuffer.wrap(header).order(ByteOrder.nativeOrder());
        long lsn = lsn(page);
        // An index build gives its pages the LSN 0 or 1 until it has logged them.
        return lsn > 1 && lsn <= position.value() && Short.toUnsignedInt(page.getShort(PAGE_LOWER)) > PAGE_HEADER_BYTES;
    }

    /** Returns whether WAL after the given position has changed the page with this header. */
    public static boolean isChangedSince(byte[] header, Lsn position) {
        return lsn(ByteBuffer.wrap(header).order(ByteOrder.nativeOrder())) > position.value();
    }

    private static long lsn(ByteBuffer page) {
        return ((long) page.getInt(0) << Integer.SIZE) | Integer.toUnsignedLong(page.getInt(4));
    }

    /** Reads the header of the page at this offset. It consists of zeros beyond the end of the file. */
    public static byte[] pageHeader(Path file, long offset) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(PAGE_HEADER_BYTES);
        try (FileChannel channel = FileChannel.open(file)) {
            channel.read(header, offset);
        }
        return header.array();
    }

    /** Receives the columns of one row, and returns true to end the scan. */
    interface RowTest {
        boolean test(ByteBuffer columns) throws IOException;
    }

    /**
     * Passes the rows of a table to the test until it returns true, and returns whether it did.
     *
     * @param table the first segment of the table's main fork
     * @throws IOException if a file cannot be read or is not a heap
     */
    boolean anyRow(Path table, RowTest test) throws IOException {
        Path file = table;
        for (int segment = 1; file.equals(table) || Files.exists(file); segment++) {
            try (InputStream in = Files.newInputStream(file)) {
                for (byte[] page = in.readNBytes(pageBytes);
                        page.length == pageBytes;
                        page = in.readNBytes(pageBytes)) {
                    if (anyRow(ByteBuffer.wrap(page).order(ByteOrder.nativeOrder()), test)) {
                        return true;
                    }
                }
            } catch (IndexOutOfBoundsException e) {
                throw new IOException("invalid page in " + file, e);
            }
            file = table.resolveSibling(table.getFileName() + "." + segment);
        }
        return false;
    }

    private boolean anyRow(ByteBuffer page, RowTest test) throws IOException {
        boolean isLittleEndian = page.order().equals(ByteOrder.LITTLE_ENDIAN);
        int end = Short.toUnsignedInt(page.getShort(PAGE_LOWER));
        for (int at = PAGE_HEADER_BYTES; at < end; at += Integer.BYTES) {
            // An item identifier has 15 bits for the offset, 2 for the state and 15 for the length.
            int item = page.getInt(at);
            if (((item >>> 15) & 3) == ITEM_IS_NORMAL) {
                int low = item & FIFTEEN_BITS;
                int high = item >>> 17;
                ByteBuffer row = (isLittleEndian ? page.slice(low, high) : page.slice(high, low)).order(page.order());
                int header = Math.max(ROW_HEADER_BYTES, Byte.toUnsignedInt(row.get(ROW_DATA_OFFSET)));
                if (isVisible(row)
                        && test.test(row.slice(header, row.limit() - header).order(page.order()))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns true if the row was inserted and not deleted. A row that a multixact may have deleted counts as visible. */
    private boolean isVisible(ByteBuffer row) throws IOException {
        int flags = row.getShort(ROW_FLAGS);
        boolean isInserted =
                (flags & XMIN_COMMITTED) != 0 || ((flags & XMIN_INVALID) == 0 && isCommitted(row.getInt(0)));
        if (!isInserted || (flags & (XMAX_INVALID | XMAX_LOCK_ONLY | XMAX_IS_MULTI)) != 0) {
            return isInserted;
        }
        return (flags & XMAX_COMMITTED) == 0 && !isCommitted(row.getInt(ROW_XMAX));
    }

    private boolean isCommitted(int transaction) throws IOException {
        long xid = Integer.toUnsignedLong(transaction);
        if (xid < FIRST_NORMAL_XID) {
            return xid != 0;
        }
        long xidsPerFile = (long) XIDS_PER_BYTE * PAGES_PER_STATUS_FILE * pageBytes;
        byte[] statuses = statusFiles.get(xid / xidsPerFile);
        if (statuses == null) {
            Path file = data.resolve("pg_xact").resolve(String.format(Locale.ROOT, "%04X", xid / xidsPerFile));
            statuses = Files.exists(file) ? SmallFiles.readAllBytes(file) : new byte[0];
            if (statusFiles.size() == MAX_CACHED_STATUS_FILES) {
                statusFiles.clear();
            }
            statusFiles.put(xid / xidsPerFile, statuses);
        }
        int index = (int) (xid % xidsPerFile / XIDS_PER_BYTE);
        int shift = (int) (xid % XIDS_PER_BYTE) * 2;
        return index < statuses.length && ((statuses[index] >> shift) & 3) == STATUS_COMMITTED;
    }
}
