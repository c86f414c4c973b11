package io.quorate.agent.postgres.datadir;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Finds unlogged relations by their initialization forks, which needs no connection to each database. */
public final class UnloggedFiles {
    private static final String INIT = "_init";

    private UnloggedFiles() {}

    /** A test of a file, which may be deleted at any moment. */
    @FunctionalInterface
    private interface FileTest {
        boolean holds(Path file) throws IOException;
    }

    /** Returns why a switchover could lose unlogged rows. An empty relation counts too, because clients can write to it until the shutdown. */
    public static Optional<String> obstacle(Path data) {
        try {
            return exist(data)
                    ? Optional.of("a change of the primary would empty the unlogged tables")
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.of("it is unknown whether there are unlogged tables: " + e);
        }
    }

    /** Returns true if there is an unlogged table or sequence. A standby has their initialization forks too. */
    public static boolean exist(Path data) throws IOException {
        for (Path database : databaseDirectories(data)) {
            if (anyEntry(database, "*" + INIT, _ -> true)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the OIDs of the databases in which an unlogged table has pages. PostgreSQL extends the file before it stores
     * a row in a buffer, so the tables of all other databases are empty.
     */
    public static SortedSet<Long> databasesWithPages(Path data) throws IOException {
        SortedSet<Long> oids = new TreeSet<>();
        for (Path database : databaseDirectories(data)) {
            if (anyEntry(database, "*" + INIT, UnloggedFiles::isTableWithPages)) {
                oids.add(Long.parseLong(database.getFileName().toString()));
            }
        }
        return oids;
    }

    /** Distinguishes a table from an index or a sequence, whose initialization fork and main fork always have a page. */
    private static boolean isTableWithPages(Path initFork) throws IOException {
        String name = initFork.getFileName().toString();
        try {
            return Files.size(initFork) == 0
                    && Files.size(initFork.resolveSibling(name.substring(0, name.length() - INIT.length()))) > 0;
        } catch (NoSuchFileException dropped) {
            return false;
        }
    }

    private static List<Path> databaseDirectories(Path data) throws IOException {
        List<Path> parents = new ArrayList<>(List.of(data.resolve("base")));
        for (Path tablespace : entries(data.resolve("pg_tblspc"), "[0-9]+")) {
            parents.addAll(entries(tablespace, "PG_.*"));
        }
        List<Path> databases = new ArrayList<>();
        for (Path parent : parents) {
            databases.addAll(entries(parent, "[0-9]{1,10}"));
        }
        return databases;
    }

    private static List<Path> entries(Path directory, String regex) throws IOException {
        List<Path> entries = new ArrayList<>();
        boolean _ = anyEntry(directory, "*", entry -> {
            if (entry.getFileName().toString().matches(regex)) {
                entries.add(entry);
            }
            return false;
        });
        return entries;
    }

    /** Stops at the first match. A directory that does not exist, as after a concurrent DROP DATABASE, has no rows to lose. */
    private static boolean anyEntry(Path directory, String glob, FileTest test) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
            for (Path entry : entries) {
                if (test.holds(entry)) {
                    return true;
                }
            }
            return false;
        } catch (NoSuchFileException dropped) {
            return false;
        } catch (DirectoryIteratorException e) {
            throw new IOException("could not list " + directory, e);
        }
    }
}
