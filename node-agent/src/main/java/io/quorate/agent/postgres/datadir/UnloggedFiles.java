package io.quorate.agent.postgres.datadir;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Finds unlogged relations by their initialization forks, which needs no connection to each database. */
public final class UnloggedFiles {
    private static final int TABLESPACE_DEPTH = 4;

    private UnloggedFiles() {}

    /** Returns why a switchover could lose unlogged rows. An empty relation counts too, because clients can write to it until the shutdown. */
    public static Optional<String> obstacle(Path data) {
        try {
            return hasInitFork(data.resolve("base"), 2) || hasInitFork(data.resolve("pg_tblspc"), TABLESPACE_DEPTH)
                    ? Optional.of("a change of the primary would empty the unlogged tables")
                    : Optional.empty();
        } catch (IOException | DirectoryIteratorException e) {
            return Optional.of("it is unknown whether there are unlogged tables: " + e);
        }
    }

    private static boolean hasInitFork(Path directory, int depth) throws IOException {
        try (DirectoryStream<Path> entries =
                Files.newDirectoryStream(directory, depth == 1 ? "*_init" : "{[0-9],PG_}*")) {
            for (Path entry : entries) {
                if (depth == 1 || hasInitFork(entry, depth - 1)) {
                    return true;
                }
            }
            return false;
        }
    }
}
