package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.format.ControlFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/** Inspects the data directory using only its files. */
public final class DataDirectoryProbe {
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
        return isComplete(files) ? DataDirectory.PRESENT : DataDirectory.UNFINISHED;
    }

    static boolean isComplete(ServerFiles files) throws IOException {
        return exists(files.data().resolve("PG_VERSION")) && exists(files.control());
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
                    SmallFiles.readString(data.resolve("PG_VERSION")).strip()));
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
                    SmallFiles.readString(files.clusterSystemIdentifier()).strip()));
        } catch (IOException | NumberFormatException unreadable) {
            return Optional.empty();
        }
    }

    /** Returns the unsigned system identifier, or empty if pg_control cannot be read or was overwritten with zeros. */
    public static Optional<Long> systemIdentifier(ServerFiles files) {
        try (InputStream control = Files.newInputStream(files.control())) {
            return ControlFile.systemIdentifier(control.readNBytes(Long.BYTES)).filter(system -> system != 0);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns the WAL segment size, or empty if pg_control cannot be read, in which case no server can start either. */
    public static Optional<Long> walSegmentBytes(ServerFiles files) {
        try {
            return ControlFile.walSegmentBytes(SmallFiles.readAllBytes(files.control()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
