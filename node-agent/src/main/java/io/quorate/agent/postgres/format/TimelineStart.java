package io.quorate.agent.postgres.format;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.zip.CRC32C;

/**
 * Encodes the first WAL of a timeline that begins directly after a shutdown checkpoint. It consists of the two records
 * that a promotion and an immediate shutdown would write: the end of recovery, at which standbys switch to the timeline,
 * and a shutdown checkpoint with the same counters as the previous one (CreateEndOfRecoveryRecord and CreateCheckPoint).
 * The layouts are those of PostgreSQL 13 to 19.
 */
public final class TimelineStart {
    private static final int PAGE = WalPage.DEFAULT_BYTES;
    private static final int ALIGNMENT = 8;
    private static final byte SHUTDOWN_CHECKPOINT = 0x00;
    private static final byte END_OF_RECOVERY = (byte) 0x90;
    private static final byte SHORT_MAIN_DATA = (byte) 255;
    private static final int CONTINUES_RECORD = 1;
    private static final int HAS_LONG_HEADER = 2;

    private final WalRecord shutdown;
    private final int timeline;
    private final long systemIdentifier;
    private final long segmentBytes;
    private final ByteBuffer wal = allocate(PAGE);
    private final WalPosition checkpoint;

    /**
     * Encodes the records.
     *
     * @param shutdown the shutdown checkpoint with which the previous timeline ends
     */
    public TimelineStart(WalRecord shutdown, Timeline next, long systemIdentifier, long segmentBytes, Instant now) {
        this.shutdown = shutdown;
        this.timeline = (int) next.number();
        this.systemIdentifier = systemIdentifier;
        this.segmentBytes = segmentBytes;
        long first = nextRecord();
        append(END_OF_RECOVERY, shutdown.start().value(), endOfRecovery(now));
        long second = nextRecord();
        append(SHUTDOWN_CHECKPOINT, first, checkpointData(second, now));
        this.checkpoint = new WalPosition(next, new Lsn(second));
    }

    /** Returns the WAL from the end of the previous shutdown checkpoint on, including any page header. */
    public byte[] bytes() {
        byte[] bytes = new byte[wal.position()];
        wal.get(0, bytes);
        return bytes;
    }

    /** Returns the start of the new shutdown checkpoint. */
    public WalPosition checkpoint() {
        return checkpoint;
    }

    /** Encodes {@code xl_end_of_recovery}, which includes the WAL level from PostgreSQL 17 on. */
    private byte[] endOfRecovery(Instant now) {
        boolean hasWalLevel = shutdown.pageMagic() >= WalPage.MAGIC_OF_17;
        ByteBuffer data = allocate(hasWalLevel ? 24 : 16)
                .putLong(ChronoUnit.MICROS.between(WalRecord.POSTGRES_EPOCH, now))
                .putInt(timeline)
                .putInt(shutdown.data().getInt(8));
        return (hasWalLevel ? data.putInt(shutdown.data().getInt(20)) : data).array();
    }

    /** Copies the {@code CheckPoint}. Its two timelines are equal, because the first record has made the switch. */
    private byte[] checkpointData(long redo, Instant now) {
        return allocate(shutdown.data().limit())
                .put(0, shutdown.data(), 0, shutdown.data().limit())
                .putLong(0, redo)
                .putInt(8, timeline)
                .putInt(12, timeline)
                .putLong(shutdown.checkpointTimeAt(), now.getEpochSecond())
                .array();
    }

    private void append(byte info, long previous, byte[] data) {
        int header = WalRecord.Header.BYTES;
        ByteBuffer record = allocate(header + 2 + data.length);
        record.putInt(0, record.capacity()).putLong(8, previous).put(16, info);
        record.position(header).put(SHORT_MAIN_DATA).put((byte) data.length).put(data);
        CRC32C checksum = new CRC32C();
        checksum.update(record.slice(header, record.capacity() - header));
        checksum.update(record.slice(0, WalReader.CHECKSUM_AT));
        record.putInt(WalReader.CHECKSUM_AT, (int) checksum.getValue());
        for (int written = 0; written < record.capacity(); written++) {
            if (position() % PAGE == 0) {
                appendPageHeader(written == 0 ? 0 : record.capacity() - written);
            }
            wal.put(record.get(written));
        }
        wal.position(Math.ceilDiv(wal.position(), ALIGNMENT) * ALIGNMENT);
    }

    /** Appends a page header. {@code remaining} is the part of an unfinished record that follows it. */
    private void appendPageHeader(int remaining) {
        long address = position();
        boolean isLong = address % segmentBytes == 0;
        wal.putShort((short) shutdown.pageMagic())
                .putShort((short) ((remaining > 0 ? CONTINUES_RECORD : 0) | (isLong ? HAS_LONG_HEADER : 0)))
                .putInt(timeline)
                .putLong(address)
                .putInt(remaining)
                .putInt(0);
        if (isLong) {
            wal.putLong(systemIdentifier).putInt((int) segmentBytes).putInt(PAGE);
        }
    }

    private long nextRecord() {
        return WalPage.skipHeader(position(), PAGE, segmentBytes);
    }

    private long position() {
        return shutdown.end().value() + wal.position();
    }

    private static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
    }
}
