package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.DataVolumes;
import io.quorate.agent.os.Volume;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A directory that the data needs, and that can be on a volume of its own.
 *
 * @param purpose a key of {@link DataVolumes}, or the name of a subdirectory of the data directory
 * @param path the directory, or the target of the data directory's link to it
 */
public record NeededDirectory(String purpose, Path path) {
    private static final String DATA = "data";
    private static final String WAL = "wal";
    private static final String TABLESPACE = "tablespace_";

    /** The other subdirectories that are never empty, and that operators move with a link or a mount. */
    private static final List<String> SUBDIRECTORIES = List.of("base", "global", "pg_xact", "pg_multixact");

    /**
     * What a directory contains at one moment.
     *
     * @param realPath the path without symbolic links, as far as it exists
     * @param identity identifies the directory that PostgreSQL has created; empty if there is none
     * @param isEmpty whether that directory has no entries, as in an unused tablespace
     * @param isUnreadable whether the directory could not be read, as on a failed disk or below a mount point that only root may enter
     */
    record Contents(String realPath, Optional<Long> identity, boolean isEmpty, boolean isUnreadable) {}

    static NeededDirectory ofData(Path data) {
        return new NeededDirectory(DATA, data);
    }

    /** Lists the directories of a complete data directory. */
    static List<NeededDirectory> allOf(Path data) throws IOException {
        List<NeededDirectory> all = new ArrayList<>();
        DataVolumes.of(data).forEach((purpose, path) -> all.add(new NeededDirectory(purpose, path.normalize())));
        SUBDIRECTORIES.forEach(name -> all.add(new NeededDirectory(name, data.resolve(name))));
        List<NeededDirectory> followed = new ArrayList<>();
        for (NeededDirectory each : all) {
            boolean isLink = !each.isData() && each.tablespaceOid().isEmpty() && Files.isSymbolicLink(each.path);
            followed.add(
                    isLink
                            ? new NeededDirectory(
                                    each.purpose,
                                    each.path
                                            .resolveSibling(Files.readSymbolicLink(each.path))
                                            .normalize())
                            : each);
        }
        return followed;
    }

    /** Lists the tablespaces in which a relation has a file, other than a temporary one. Blocks while a volume hangs. */
    public static List<NeededDirectory> tablespacesWithRelations(Path data) throws IOException {
        List<NeededDirectory> used = new ArrayList<>();
        for (Map.Entry<String, Path> volume : DataVolumes.of(data).entrySet()) {
            NeededDirectory each =
                    new NeededDirectory(volume.getKey(), volume.getValue().normalize());
            if (each.tablespaceOid().isPresent() && hasEntry(each.path, List.of("PG_*", "[0-9]*", "[0-9]*"))) {
                used.add(each);
            }
        }
        return used;
    }

    /** Returns true if a path below the directory matches the patterns, one for each level. What cannot be read shows nothing. */
    private static boolean hasEntry(Path directory, List<String> levels) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, levels.getFirst())) {
            for (Path entry : entries) {
                if (levels.size() == 1 || hasEntry(entry, levels.subList(1, levels.size()))) {
                    return true;
                }
            }
            return false;
        } catch (FileSystemException | DirectoryIteratorException unreadable) {
            return false;
        }
    }

    public boolean isData() {
        return purpose.equals(DATA);
    }

    public boolean isWal() {
        return purpose.equals(WAL);
    }

    public Optional<String> tablespaceOid() {
        return purpose.startsWith(TABLESPACE) ? Optional.of(purpose.substring(TABLESPACE.length())) : Optional.empty();
    }

    /** Returns true if the directory has the subdirectory of a tablespace, or if a lack of permission or an I/O error hides that. */
    public boolean hasTablespaceFiles() {
        try {
            return firstEntry(path, "PG_*").isPresent();
        } catch (IOException unknown) {
            return true;
        }
    }

    /**
     * Reads the directory, which makes autofs mount it. Blocks while its volume hangs.
     *
     * @param majorVersion the version of the data, which has its own subdirectory in a tablespace; empty if it is unknown
     */
    Contents read(Optional<Integer> majorVersion) throws IOException {
        try {
            return contents(majorVersion);
        } catch (FileSystemException unreadable) {
            return new Contents(realPath(path), Optional.empty(), true, true);
        }
    }

    private Contents contents(Optional<Integer> majorVersion) throws IOException {
        Optional<Path> own;
        boolean isEmpty = false;
        if (tablespaceOid().isPresent()) {
            own = firstEntry(
                    path, "PG_" + majorVersion.map(number -> number + "_").orElse("") + "*");
            isEmpty = own.isEmpty() || firstEntry(own.get(), "*").isEmpty();
        } else {
            String expected = isWal() ? "0000*" : "*";
            boolean hasFiles = isData()
                    ? DataDirectoryProbe.exists(path.resolve("PG_VERSION"))
                    : firstEntry(path, expected).isPresent();
            own = hasFiles ? Optional.of(path) : Optional.empty();
        }
        return new Contents(
                realPath(path),
                own.isPresent() ? Optional.of(identityOf(own.get())) : Optional.empty(),
                isEmpty,
                false);
    }

    /**
     * Returns a value that a move or a new mount keeps. A directory that replay has created in place of a lost tablespace can have the same
     * inode number, but has a later modification time.
     */
    private long identityOf(Path directory) throws IOException {
        long modified = tablespaceOid().isPresent()
                ? Files.getLastModifiedTime(directory).toMillis()
                : 0;
        return modified * 31 + (Long) Files.getAttribute(directory, "unix:ino");
    }

    static String realPath(Path path) throws IOException {
        Path existing = Volume.existing(path);
        return existing.toRealPath().resolve(existing.relativize(path)).toString();
    }

    private static Optional<Path> firstEntry(Path directory, String names) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, names)) {
            for (Path entry : entries) {
                if (!entry.endsWith("lost+found")) {
                    return Optional.of(entry);
                }
            }
            return Optional.empty();
        } catch (NoSuchFileException | NotDirectoryException none) {
            return Optional.empty();
        } catch (DirectoryIteratorException e) {
            throw new IOException("could not list " + directory, e);
        }
    }
}
