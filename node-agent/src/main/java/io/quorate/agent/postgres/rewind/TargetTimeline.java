package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Makes pg_rewind of PostgreSQL 13 to 15 see a timeline on which the target has not completed a checkpoint, as after a crash during a promotion.
 * Those versions take the target's timeline from its last checkpoint, and then fail or find nothing to rewind. From version 16 on, pg_rewind uses
 * the timeline of the minimum recovery point if that is later. This class writes that number into {@code pg_control} while pg_rewind runs.
 *
 * <p>PostgreSQL is never started on the changed file. The caller has marked the data directory as unfinished, and has saved the original in
 * {@link SavedFiles}. A successful pg_rewind replaces the file, {@link #restore} restores it after a failure, and {@link SavedFiles#undo} restores it
 * after a crash.
 */
public final class TargetTimeline {
    private static final int FIRST_CORRECT_VERSION = 16;

    /** The offset of {@code checkPointCopy.ThisTimeLineID} in {@code ControlFileData}. */
    private static final int TIMELINE_OFFSET = 48;

    /** {@code ControlFileData} ends with its CRC, and fits into one sector so that it is written atomically. */
    private static final int SECTOR = 512;

    private final Path file;
    private final byte[] original;
    private final byte[] changed;

    private TargetTimeline(Path file, byte[] original, byte[] changed) {
        this.file = file;
        this.original = original;
        this.changed = changed;
    }

    /** Changes the control file if pg_rewind would overlook the last timeline. PostgreSQL must be stopped. */
    public static TargetTimeline expose(ServerFiles files, ControlData control) throws IOException, CloneRequired {
        byte[] original = Files.readAllBytes(files.control());
        Timeline ofCheckpoint = control.checkpoint().timeline();
        Optional<Timeline> later =
                control.recoveryEnd().map(WalPosition::timeline).filter(end -> end.isAfter(ofCheckpoint));
        if (later.isEmpty()
                || DataDirectoryProbe.majorVersion(files.data()).orElse(FIRST_CORRECT_VERSION)
                        >= FIRST_CORRECT_VERSION) {
            return new TargetTimeline(files.control(), original, original);
        }
        byte[] changed = withTimeline(original, ofCheckpoint, later.get())
                .orElseThrow(() -> new CloneRequired("pg_rewind cannot rewind timeline " + later.get()
                        + ", which has no checkpoint, and pg_control has an unknown layout. This node will be cloned"));
        write(files.control(), changed);
        return new TargetTimeline(files.control(), original, changed);
    }

    /** Returns nothing unless the expected timeline and a valid CRC are found, which confirms the layout. */
    static Optional<byte[]> withTimeline(byte[] control, Timeline expected, Timeline timeline) {
        ByteBuffer copy = ByteBuffer.wrap(control.clone()).order(ByteOrder.nativeOrder());
        if (control.length < SECTOR || Integer.toUnsignedLong(copy.getInt(TIMELINE_OFFSET)) != expected.number()) {
            return Optional.empty();
        }
        for (int offset = TIMELINE_OFFSET + Integer.BYTES; offset < SECTOR; offset += Integer.BYTES) {
            if (copy.getInt(offset) == crc(control, offset)) {
                copy.putInt(TIMELINE_OFFSET, (int) timeline.number());
                copy.putInt(offset, crc(copy.array(), offset));
                return Optional.of(copy.array());
            }
        }
        return Optional.empty();
    }

    private static int crc(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** Writes in place, because the file's inode is part of the data directory's identity. */
    private static void write(Path file, byte[] content) throws IOException {
        Files.write(file, content, StandardOpenOption.WRITE);
        WalFiles.sync(file);
    }

    /** Restores the original unless pg_rewind has replaced the file. */
    public void restore() throws IOException {
        if (!Arrays.equals(changed, original) && Arrays.equals(Files.readAllBytes(file), changed)) {
            write(file, original);
        }
    }
}
