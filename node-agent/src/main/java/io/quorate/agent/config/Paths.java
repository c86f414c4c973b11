package io.quorate.agent.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Provides checks for directory paths that may not exist yet. */
final class Paths {

    private Paths() {}

    /** Returns the reason why this process could not create or write to the directory, or empty if it can. */
    static Optional<String> whyNotWritable(Path directory, Machine machine) {
        Path existing = nearest(directory);
        if (!Files.isDirectory(existing)) {
            return Optional.of("\"" + existing + "\" is not a directory");
        }
        if (machine.isWritable(existing)) {
            return Optional.empty();
        }
        return Optional.of(
                existing.equals(directory)
                        ? "directory \"" + directory
                                + "\" is not writable by the agent's user: change its owner (chown)"
                        : "directory \"" + directory + "\" does not exist, and \"" + existing
                                + "\" is not writable by the agent's user: create the directory and make that user its owner (chown)");
    }

    /** Returns the path with the symbolic links in its existing part resolved. */
    static Path withLinksFollowed(Path path) {
        Path existing = nearest(path);
        try {
            return existing.toRealPath().resolve(existing.relativize(path)).normalize();
        } catch (IOException e) {
            throw new UncheckedIOException("could not resolve the symbolic links in \"" + existing + "\"", e);
        }
    }

    private static Path nearest(Path path) {
        Path current = path;
        while (!Files.exists(current)) {
            Path parent = current.getParent();
            if (parent == null) {
                return current;
            }
            current = parent;
        }
        return current;
    }
}
