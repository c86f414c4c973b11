package io.quorate.agent.postgres.format;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Decodes and changes the content of {@code pg_control} (pg_control.h). Reading does not verify the CRC, so
 * {@link ControlData} is authoritative. An empty result means that the file is truncated, unless stated otherwise.
 */
public final class ControlFile {
    private static final int VERSION = 8;
    private static final int STATE = 16;
    private static final int CHECKPOINT = 32;
    private static final int REDO = 40;
    private static final int TIMELINE = 48;
    private static final int PREVIOUS_TIMELINE = 52;
    private static final int VERSION_OF_18 = 1800;

    /** The CRC follows the content, whose length depends on the version. Both fit into one sector. */
    private static final int SHORTEST_CONTENT = 200;

    private static final int SECTOR = 512;

    private static final int SHUT_DOWN = 1;
    private static final int SHUTTING_DOWN = 3;
    private static final int IN_PRODUCTION = 6;

    private ControlFile() {}

    public static Optional<Long> systemIdentifier(byte[] control) {
        return longAt(control, 0);
    }

    /** Returns false only if the state is certainly not that of a clean shutdown. */
    public static boolean mayBeShutDown(byte[] control) {
        int state = intAt(control, STATE).orElse(0);
        return state < SHUTTING_DOWN || state > IN_PRODUCTION;
    }

    /** Returns true if a primary has begun its shutdown checkpoint. */
    public static boolean isWritingShutdownCheckpoint(byte[] control) {
        return intAt(control, STATE).orElse(0) == SHUTTING_DOWN;
    }

    /** Returns whether the state is that of a primary that runs, has crashed or has been shut down. */
    public static boolean lastRanAsPrimary(byte[] control) {
        int state = intAt(control, STATE).orElse(0);
        return state == SHUT_DOWN || state == SHUTTING_DOWN || state == IN_PRODUCTION;
    }

    public static Optional<Instant> checkpointTime(byte[] control) {
        return longAt(control, checkpointTimeAt(control)).map(Instant::ofEpochSecond);
    }

    private static int checkpointTimeAt(byte[] control) {
        return isAfter18(control) ? 112 : 104;
    }

    /** Returns the start of the last checkpoint, or empty unless a primary was shut down cleanly and the CRC is valid. */
    public static Optional<WalPosition> shutdownCheckpoint(byte[] control) {
        return changed(control, _ -> {})
                .map(ControlFile::wrap)
                .filter(valid -> valid.getInt(STATE) == SHUT_DOWN && valid.getLong(CHECKPOINT) == valid.getLong(REDO))
                .map(valid -> new WalPosition(
                        new Timeline(Integer.toUnsignedLong(valid.getInt(TIMELINE))),
                        new Lsn(valid.getLong(CHECKPOINT))));
    }

    /** Returns a copy that names the checkpoint of a {@link TimelineStart}, or empty if the file has no valid CRC. */
    public static Optional<byte[]> withShutdownCheckpoint(byte[] control, WalPosition start, Instant time) {
        int timeline = (int) start.timeline().number();
        return changed(
                control,
                copy -> copy.putLong(CHECKPOINT, start.lsn().value())
                        .putLong(REDO, start.lsn().value())
                        .putInt(TIMELINE, timeline)
                        .putInt(PREVIOUS_TIMELINE, timeline)
                        .putLong(checkpointTimeAt(control), time.getEpochSecond()));
    }

    /**
     * Writes the file durably and in place, because its inode is part of the data directory's identity. As in PostgreSQL,
     * the write is atomic because the content fits into one sector.
     */
    public static void overwrite(Path file, byte[] control) throws IOException {
        Files.write(file, control, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
    }

    public static Optional<Boolean> hasChecksums(byte[] control) {
        return intAt(control, isAfter18(control) ? 268 : 252).map(version -> version != 0);
    }

    /** Returns the WAL segment size, or empty if the file has no valid one. */
    public static Optional<Long> walSegmentBytes(byte[] control) {
        return intAt(control, isAfter18(control) ? 240 : 228)
                .filter(bytes -> bytes >= 1 << 20 && Integer.bitCount(bytes) == 1)
                .map(Integer::longValue);
    }

    /** Returns a copy with the given system identifier and timeline 1, or empty if the file has no valid CRC. */
    public static Optional<byte[]> asNewSystem(byte[] control, long system) {
        return changed(
                control, copy -> copy.putLong(0, system).putInt(TIMELINE, 1).putInt(PREVIOUS_TIMELINE, 1));
    }

    /**
     * Returns a copy whose checkpoint has another timeline. Returns empty unless the expected timeline and a valid CRC
     * are found, which confirms the layout.
     */
    public static Optional<byte[]> withTimeline(byte[] control, Timeline expected, Timeline timeline) {
        return intAt(control, TIMELINE)
                .filter(found -> Integer.toUnsignedLong(found) == expected.number())
                .flatMap(found -> changed(control, copy -> copy.putInt(TIMELINE, (int) timeline.number())));
    }

    private static Optional<byte[]> changed(byte[] control, Consumer<ByteBuffer> change) {
        byte[] bytes = control.clone();
        ByteBuffer copy = wrap(bytes);
        for (int end = SHORTEST_CONTENT; end < SECTOR && control.length >= SECTOR; end += Integer.BYTES) {
            if (copy.getInt(end) == crc(control, end)) {
                change.accept(copy);
                copy.putInt(end, crc(bytes, end));
                return Optional.of(bytes);
            }
        }
        return Optional.empty();
    }

    private static int crc(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    private static boolean isAfter18(byte[] control) {
        return intAt(control, VERSION).orElse(0) > VERSION_OF_18;
    }

    private static Optional<Integer> intAt(byte[] control, int at) {
        return control.length < at + Integer.BYTES
                ? Optional.empty()
                : Optional.of(wrap(control).getInt(at));
    }

    private static Optional<Long> longAt(byte[] control, int at) {
        return control.length < at + Long.BYTES
                ? Optional.empty()
                : Optional.of(wrap(control).getLong(at));
    }

    private static ByteBuffer wrap(byte[] control) {
        return ByteBuffer.wrap(control).order(ByteOrder.nativeOrder());
    }
}
