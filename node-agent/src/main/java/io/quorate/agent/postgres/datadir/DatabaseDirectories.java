package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Finds the directories of the databases in a data directory. */
public final class DatabaseDirectories {
    private static final String VERSION_FILE = "PG_VERSION";

    private DatabaseDirectories() {}

    /** Returns the directory of each database in each tablespace. */
    public static List<Path> in(Path data) throws IOException {
        List<Path> all = subdirectories(data.resolve("base"), "[0-9]*");
        String version = SmallFiles.readString(data.resolve(VERSION_FILE)).strip();
        for (Path tablespace : tablespacesOf(data)) {
            for (Path ofVersion : subdirectories(tablespace, "PG_" + version + "_*")) {
                all.addAll(subdirectories(ofVersion, "[0-9]*"));
            }
        }
        return all;
    }

    public static List<Path> tablespacesOf(Path data) throws IOException {
        return subdirectories(data.resolve("pg_tblspc"), "*");
    }

    /** Returns whether a database was created or copied after this time. Nothing else writes its PG_VERSION. */
    public static boolean hasNewerThan(Path data, Instant time) throws IOException {
        for (Path database : in(data)) {
            Path version = database.resolve(VERSION_FILE);
            if (Files.exists(version)
                    && Files.getLastModifiedTime(version).toInstant().isAfter(time)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Adds PG_VERSION to each database that lacks it. pg_rewind of PostgreSQL 13 never copies that file, even when it
     * restores a database that the target has dropped or moved, and every login to that database then fails.
     */
    public static void addVersionFiles(Path data, DurableFiles writer) throws IOException {
        for (Path database : in(data)) {
            if (Files.exists(database.resolve("pg_filenode.map")) && Files.notExists(database.resolve(VERSION_FILE))) {
                writer.copy(data.resolve(VERSION_FILE), database.resolve(VERSION_FILE));
            }
        }
    }

    private static List<Path> subdirectories(Path directory, String glob) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
            entries.forEach(found::add);
        } catch (NoSuchFileException missing) {
            // PostgreSQL reports that when it starts.
            return found;
        }
        found.removeIf(entry -> !Files.isDirectory(entry));
        return found;
    }
}
