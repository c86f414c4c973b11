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

/** What can be said of the data directory from its files alone. */
public final class DataDirectoryLook {
    private static final int STATE_OFFSET = 16;
    private static final int SHUT_DOWN = 1;
    private static final int SHUTTING_DOWN = 3;
    private static final int IN_PRODUCTION = 6;

    private DataDirectoryLook() {}

    /** Content that is no whole data directory is nobody's to start or to overwrite, so it counts as unfinished. */
    public static DataDirectory state(ServerFiles files, UnfinishedRejoin rejoin) throws IOException {
        if (rejoin.isUnderWay()) {
            return DataDirectory.UNFINISHED;
        }
        if (isEmpty(files.data())) {
            // An upgrade or a restore was broken off: the next start puts those data there that the log names.
            return Staging.displaced(files).isPresent() ? DataDirectory.PRESENT : DataDirectory.EMPTY;
        }
        boolean isWhole = isThere(files.data().resolve("PG_VERSION")) && isThere(files.control());
        return isWhole ? DataDirectory.PRESENT : DataDirectory.UNFINISHED;
    }

    /** A broken disk does not say that a file is missing. */
    public static boolean isThere(Path file) throws IOException {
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

    /** PG_VERSION; empty while there is no data directory. */
    public static Optional<Integer> majorVersion(Path data) {
        try {
            return Optional.of(Integer.parseInt(
                    Files.readString(data.resolve("PG_VERSION")).strip()));
        } catch (IOException | NumberFormatException e) {
            return Optional.empty();
        }
    }

    /** As the log has told it. Empty also when it cannot be read: then the log tells soon. */
    public static Optional<Long> clustersSystem(ServerFiles files) {
        try {
            return Optional.of(Long.parseUnsignedLong(
                    Files.readString(files.clustersSystem()).strip()));
        } catch (IOException | NumberFormatException notKnown) {
            return Optional.empty();
        }
    }

    /**
     * False only where the state in pg_control is surely none of a clean shutdown: that saves running pg_controldata, which has the last word. The
     * state follows the system identifier and two versions, in every release (pg_control.h, DBState).
     */
    public static boolean mayBeShutDown(byte[] control) {
        if (control.length < STATE_OFFSET + Integer.BYTES) {
            return true;
        }
        int state = ByteBuffer.wrap(control).order(ByteOrder.nativeOrder()).getInt(STATE_OFFSET);
        return state < SHUTTING_DOWN || state > IN_PRODUCTION;
    }

    /** Returns whether the state in pg_control is that of a primary that runs, has crashed or has been shut down. */
    public static boolean lastRanAsPrimary(byte[] control) {
        if (control.length < STATE_OFFSET + Integer.BYTES) {
            return false;
        }
        int state = ByteBuffer.wrap(control).order(ByteOrder.nativeOrder()).getInt(STATE_OFFSET);
        return state == SHUT_DOWN || state == SHUTTING_DOWN || state == IN_PRODUCTION;
    }

    /** The first eight bytes of pg_control, in every version, in the machine's byte order. Unsigned. */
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
