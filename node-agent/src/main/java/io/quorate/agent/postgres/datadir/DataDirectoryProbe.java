package io.quorate.agent.postgres.datadir;

import io.quorate.agent.observation.DataDirectory;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/** Inspects the data directory using only its files. */
public final class DataDirectoryProbe {
    private static final int STATE_OFFSET = 16;
    private static final int SHUT_DOWN = 1;
    private static final int SHUTTING_DOWN = 3;
    private static final int IN_PRODUCTION = 6;

    private DataDirectoryProbe() {}

    /**
     * Returns the state of the data directory. Content that is not a complete data directory counts as unfinished,
     * because it must be neither started nor overwritten.
     */
    public static DataDirectory state(ServerFiles files, UnfinishedRejoin rejoin) throws IOException {
        if (rejoin.isUnderWay()) {
            return DataDirectory.UNFINISHED;
        }
        if (isEmpty(files.data())) {
            // An upgrade or a restore may have been interrupted. The next start then moves the data that the Raft log
            // names into place.
            return Staging.displaced(files).isPresent() ? DataDirectory.PRESENT : DataDirectory.EMPTY;
        }
        boolean isComplete = exists(files.data().resolve("PG_VERSION")) && exists(files.control());
        return isComplete ? DataDirectory.PRESENT : DataDirectory.UNFINISHED;
    }

    /**
     * Returns true if the file exists. An I/O error is thrown, so that a disk failure is not mistaken for a missing
     * file.
     */
    public static boolean exists(Path file) throws IOException {
        try {
            Files.readAttributes(file, BasicFileAttributes.class);
            return true;
        } catch (NoSuchFileException none) {
            return false;
        }
    }

    public static boolean isEmpty(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return true;
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            return !entries.iterator().hasNext();
        }
    }

    /** Returns the major version from PG_VERSION, or empty if there is no data directory. */
    public static Optional<Integer> majorVersion(Path data) {
        try {
            return Optional.of(Integer.parseInt(
                    Files.readString(data.resolve("PG_VERSION")).strip()));
        } catch (IOException | NumberFormatException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the cluster's system identifier as last stored from the Raft log. Returns empty if the file cannot be
     * read, in which case the Raft log soon supplies it again.
     */
    public static Optional<Long> clusterSystemIdentifier(ServerFiles files) {
        try {
            return Optional.of(Long.parseUnsignedLong(
                    Files.readString(files.clusterSystemIdentifier()).strip()));
        } catch (IOException | NumberFormatException unreadable) {
            return Optional.empty();
        }
    }

    /**
     * Returns false only if the state in pg_control is certainly not that of a clean shutdown. This avoids running
     * pg_controldata, which is authoritative. In every PostgreSQL version, the state follows the system identifier and
     * two version fields (pg_control.h, DBState).
     */
    public static boolean mayBeShutDown(byte[] control) {
        if (control.length < STATE_OFFSET + Integer.BYTES) {
            return true;
        }
        int state = ByteBuffer.wrap(control).order(ByteOrder.nativeOrder()).getInt(STATE_OFFSET);
        return state < SHUTTING_DOWN || state > IN_PRODUCTION;
    }

    /** Returns true if the state in pg_control shows that a primary has begun its shutdown checkpoint. */
    public static boolean isWritingShutdownCheckpoint(byte[] control) {
        return control.length >= STATE_OFFSET + Integer.BYTES
                && ByteBuffer.wrap(control).order(ByteOrder.nativeOrder()).getInt(STATE_OFFSET) == SHUTTING_DOWN;
    }

    /** Returns whether the state in pg_control is that of a primary that runs, has crashed or has been shut down. */
    public static boolean lastRanAsPrimary(byte[] control) {
        if (control.length < STATE_OFFSET + Integer.BYTES) {
            return false;
        }
        int state = ByteBuffer.wrap(control).order(ByteOrder.nativeOrder()).getInt(STATE_OFFSET);
        return state == SHUT_DOWN || state == SHUTTING_DOWN || state == IN_PRODUCTION;
    }

    /**
     * Returns the unsigned system identifier. In every version it is the first eight bytes of pg_control, in native
     * byte order.
     */
    public static Optional<Long> systemIdentifier(ServerFiles files) {
        byte[] bytes = new byte[Long.BYTES];
        try (DataInputStream control = new DataInputStream(Files.newInputStream(files.control()))) {
            control.readFully(bytes);
            return Optional.of(
                    ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder()).getLong());
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
