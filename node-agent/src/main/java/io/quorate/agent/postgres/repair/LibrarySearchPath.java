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
        if (name.isEmpty()) {
            return false;
        }
        if (name.contains("/")) {
            return isFile(name);
        }
        return setting.equals(RESTRICTED)
                ? isFile(LIBDIR + "/plugins/" + name)
                : Stream.of(path.split(":")).anyMatch(directory -> isFile(directory + "/" + name));
    }

    private boolean isFile(String name) {
        String file = name.startsWith(LIBDIR) ? libdir + name.substring(LIBDIR.length()) : name;
        return Files.isRegularFile(Path.of(file)) || Files.isRegularFile(Path.of(file + SUFFIX));
    }
}
