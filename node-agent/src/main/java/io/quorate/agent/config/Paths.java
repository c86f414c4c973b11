package io.quorate.agent.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Provides checks for directory paths that may not exist yet. */
final class Paths {
    private static final int WRITABLE_BY_ALL = 02;
    private static final int STICKY = 01000;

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

    /**
     * Returns the path itself or a directory above it whose permissions let any user create or replace the path. In a
     * directory with the sticky bit, such as /tmp, other users can only create entries.
     */
    static Optional<Path> findWritableByAll(Path path) throws IOException {
        for (Path start : List.of(path, withLinksFollowed(path))) {
            Path existing = nearest(start);
            for (Path each = existing; each != null; each = each.getParent()) {
                int mode = ((Number) Files.getAttribute(each, "unix:mode")).intValue();
                if ((mode & WRITABLE_BY_ALL) != 0 && ((mode & STICKY) == 0 || each.equals(existing))) {
                    return Optional.of(each);
                }
            }
        }
        return Optional.empty();
    }

    static Path nearest(Path path) {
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
