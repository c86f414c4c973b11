package io.quorate.agent.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Checks that the configured directories do not overlap. A clone or a rewind must never touch the Raft log, the agent's
 * state files or a password.
 */
final class DirectoryRules {

    /** A directory and the setting that names it. */
    record Named(Setting<?> setting, Path path) {}

    /** An error about two directories that overlap but must be separate. */
    record Overlap(Setting<?> setting, String message) {}

    private DirectoryRules() {}

    /**
     * Returns an error for each directory that is inside another one. As an exception, any directory may be inside the
     * state directory or the WAL directory, of which the agent uses only subdirectories. That excludes the pg_wal of an
     * adopted server, in which a rewind deletes all unknown files.
     *
     * @param resolved maps a path to the path to compare: either the same path, or the path with symbolic links
     *     resolved
     */
    static List<Overlap> overlaps(List<Named> directories, UnaryOperator<Path> resolved) {
        Optional<Path> pgWal = directories.stream()
                .filter(each -> each.setting().equals(Schema.POSTGRES_DATA))
                .findFirst()
                .map(data -> resolved.apply(data.path().resolve("pg_wal")));
        List<Overlap> found = new ArrayList<>();
        for (Named one : directories) {
            for (Named other : directories) {
                if (!one.equals(other) && isForbidden(one, other, pgWal, resolved)) {
                    found.add(new Overlap(
                            one.setting(),
                            "directory \"" + one.path() + "\" is the same as or inside "
                                    + other.setting().path() + " (" + other.path() + "): use a separate directory"));
                }
            }
        }
        return found;
    }

    private static boolean isForbidden(Named inner, Named outer, Optional<Path> pgWal, UnaryOperator<Path> resolved) {
        Path innerPath = resolved.apply(inner.path());
        Path outerPath = resolved.apply(outer.path());
        boolean mayContain = outer.setting().equals(Schema.STATE_DIRECTORY)
                || (outer.setting().equals(Schema.POSTGRES_WAL_DIRECTORY)
                        && pgWal.filter(innerPath::startsWith).isEmpty());
        return mayContain ? innerPath.equals(outerPath) : innerPath.startsWith(outerPath);
    }
}
