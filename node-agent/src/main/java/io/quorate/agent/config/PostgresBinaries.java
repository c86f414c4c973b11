package io.quorate.agent.config;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.format.MajorVersions;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the PostgreSQL programs in PATH, or in the per-version directories of the Debian packages and the
 * postgresql.org RPMs.
 */
public final class PostgresBinaries {
    /** The programs that the agent runs. A directory qualifies only if it contains all of them. */
    static final List<String> PROGRAMS =
            List.of("postgres", "pg_ctl", "initdb", "pg_basebackup", "pg_rewind", "pg_controldata");

    private static final Pattern VERSION = Pattern.compile("(?:.*/)?(?:pgsql-)?([0-9]+)/bin");

    private final List<Path> searchPath;
    private final List<Path> roots;

    /**
     * Creates a finder for the given directories.
     *
     * @param searchPath the directories to search, in order
     * @param roots directories that have one subdirectory per major version, such as {@code 15/bin} or
     *     {@code pgsql-15/bin}
     */
    PostgresBinaries(List<Path> searchPath, List<Path> roots) {
        this.searchPath = List.copyOf(searchPath);
        this.roots = List.copyOf(roots);
    }

    public static PostgresBinaries ofThisMachine(Map<String, String> environment) {
        List<Path> searchPath = Arrays.stream(
                        environment.getOrDefault("PATH", "").split(File.pathSeparator))
                .filter(text -> !text.isBlank())
                .map(Path::of)
                .toList();
        return new PostgresBinaries(searchPath, List.of(Path.of("/usr/lib/postgresql"), Path.of("/usr")));
    }

    /**
     * Returns the directory of the programs for this data directory. It prefers the data directory's major version,
     * then the first match in PATH, and then the newest installed version that is supported.
     */
    public Optional<Path> find(Path data) {
        List<Path> versioned = versioned();
        Optional<String> version = versionOf(data);
        if (version.isPresent()) {
            Optional<Path> fitting = versioned.stream()
                    .filter(directory -> Integer.toString(major(directory)).equals(version.get()))
                    .findFirst();
            if (fitting.isPresent()) {
                return fitting;
            }
        }
        return findDefault();
    }

    /** Returns the directory that a node without data uses. */
    public Optional<Path> findDefault() {
        return Stream.concat(searchPath.stream(), versioned().stream())
                .filter(directory -> missing(directory).isEmpty())
                .findFirst();
    }

    /** Returns the required programs that are missing from the directory. */
    static List<String> missing(Path directory) {
        return PROGRAMS.stream()
                .filter(program -> !Files.isExecutable(directory.resolve(program)))
                .toList();
    }

    private List<Path> versioned() {
        return roots.stream()
                .flatMap(root -> entries(root).stream())
                .map(entry -> entry.resolve("bin"))
                .filter(directory -> major(directory) > 0 && missing(directory).isEmpty())
                .sorted(Comparator.comparing((Path directory) -> MajorVersions.isSupported(major(directory)))
                        .thenComparingInt(PostgresBinaries::major)
                        .reversed())
                .toList();
    }

    private static List<Path> entries(Path root) {
        if (!Files.isDirectory(root) || !Files.isReadable(root)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(root)) {
            return entries.toList();
        } catch (IOException e) {
            throw new UncheckedIOException("could not search for PostgreSQL in \"" + root + "\"", e);
        }
    }

    private static int major(Path directory) {
        Matcher matcher = VERSION.matcher(directory.toString());
        return matcher.matches() ? Integer.parseInt(matcher.group(1)) : 0;
    }

    /**
     * Returns the data directory's major version from PG_VERSION. Returns empty if the file is missing or unreadable;
     * the start checks report problems with the directory.
     */
    static Optional<String> versionOf(Path data) {
        try {
            return Optional.of(SmallFiles.readString(data.resolve("PG_VERSION")).strip());
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
