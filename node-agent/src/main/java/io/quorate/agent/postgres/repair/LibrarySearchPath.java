package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.session.ServerSession;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directories in which this node's server searches for libraries (see {@code dynamic_library_path} and
 * {@code local_preload_libraries} in the PostgreSQL manual).
 *
 * @param libdir the directory that PostgreSQL calls {@code $libdir}
 * @param path the value of {@code dynamic_library_path}, which may contain {@code $libdir}
 */
public record LibrarySearchPath(String libdir, String path) {
    private static final String LIBDIR = "$libdir";
    private static final String SUFFIX = ".so";
    private static final String RESTRICTED = "local_preload_libraries";
    private static final int IGNORING_LIBDIR = 18;

    static LibrarySearchPath of(ServerSession session) throws SQLException {
        return new LibrarySearchPath(
                session.text("SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'"),
                session.text("SELECT current_setting('dynamic_library_path')"));
    }

    /**
     * Finds {@code $libdir} without a running server, in the layouts of Debian, of the RPM packages and of a build from
     * source. Returns empty for any other layout.
     *
     * @param programs the directory of PostgreSQL's programs
     */
    public static Optional<LibrarySearchPath> beside(Path programs, String path) {
        return Stream.of("lib", "lib/postgresql", "lib64/pgsql")
                .map(programs::resolveSibling)
                .filter(directory -> Files.isRegularFile(directory.resolve("plpgsql" + SUFFIX)))
                .findFirst()
                .map(directory -> new LibrarySearchPath(directory.toString(), path));
    }

    /**
     * Returns the libraries in the value that the server would not find. SET with an empty string stores a pair of
     * quotes, which PostgreSQL treats as a library name.
     *
     * @param setting the name of a parameter that lists libraries
     */
    public List<String> missing(String setting, String value) {
        return Stream.of(value.split(","))
                .map(String::strip)
                .filter(name -> !name.isEmpty() && !isInstalled(setting, name.replace("\"", "")))
                .toList();
    }

    private boolean isInstalled(String setting, String name) {
        return !name.isEmpty()
                && candidates(setting, name).stream().anyMatch(file -> Files.isRegularFile(Path.of(file)));
    }

    /** Returns the files that the server tries, in its order, for a library that the given parameter names. */
    public List<String> candidates(String setting, String name) {
        boolean isPlugin = setting.equals(RESTRICTED) && !name.contains("/");
        return candidates(isPlugin ? LIBDIR + "/plugins/" + name : name);
    }

    /** Returns the files that the server tries for a C function. From version 18 on, it searches the path for {@code $libdir/name}. */
    public List<String> candidatesForFunction(String name, int majorVersion) {
        return candidates(majorVersion >= IGNORING_LIBDIR ? name.replaceFirst("^\\$libdir/(?=[^/]+$)", "") : name);
    }

    private List<String> candidates(String name) {
        List<String> files = name.contains("/")
                ? List.of(name)
                : Stream.of(path.split(":"))
                        .filter(directory -> !directory.isEmpty())
                        .map(directory -> directory + "/" + name)
                        .toList();
        return Stream.of("", SUFFIX)
                .flatMap(suffix -> files.stream().map(file -> file + suffix))
                .map(file -> file.startsWith(LIBDIR) ? libdir + file.substring(LIBDIR.length()) : file)
                .toList();
    }
}
