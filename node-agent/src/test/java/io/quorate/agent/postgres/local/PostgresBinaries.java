package io.quorate.agent.postgres.local;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Finds the PostgreSQL programs for the tests. It uses the requested version
 * ({@code mvn verify -Dpostgres.version=18}), or otherwise an installed one: first from PATH, then the newest of
 * Debian's directories.
 */
public final class PostgresBinaries {
    private static final String VERSION = "QUORATE_LOCAL_POSTGRESQL";
    private static final Path FETCH = Path.of("../deploy/local/fetch-postgresql");
    private static final Path DEBIAN = Path.of("/usr/lib/postgresql");

    private PostgresBinaries() {}

    static Path find() {
        String version = System.getenv().getOrDefault(VERSION, "");
        return version.isEmpty() ? installed() : ofVersion(version);
    }

    public static Path ofVersion(String version) {
        try {
            Process fetch = new ProcessBuilder(FETCH.toString(), version)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            String directory = new String(fetch.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (fetch.waitFor() != 0) {
                throw new IllegalStateException("could not fetch PostgreSQL " + version + ": see the output above");
            }
            return Path.of(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while PostgreSQL " + version + " was fetched", e);
        }
    }

    private static Path installed() {
        List<Path> candidates = new ArrayList<>();
        for (String directory : System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
            candidates.add(Path.of(directory));
        }
        candidates.addAll(newestFirst());
        return candidates.stream()
                .filter(directory -> Files.isExecutable(directory.resolve("pg_rewind"))
                        && Files.isExecutable(directory.resolve("postgres")))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no PostgreSQL server was found on PATH or in " + DEBIAN
                        + "/*/bin: install one, such as 'apt-get install postgresql-15'"));
    }

    private static List<Path> newestFirst() {
        List<Path> found = new ArrayList<>();
        if (Files.isDirectory(DEBIAN)) {
            try (DirectoryStream<Path> versions = Files.newDirectoryStream(DEBIAN, "[0-9]*")) {
                versions.forEach(version -> found.add(version.resolve("bin")));
            } catch (IOException e) {
                throw new IllegalStateException("cannot read " + DEBIAN, e);
            }
        }
        found.sort(Comparator.comparingInt(PostgresBinaries::version).reversed());
        return found;
    }

    private static int version(Path bin) {
        return Integer.parseInt(bin.getName(bin.getNameCount() - 2).toString());
    }
}
