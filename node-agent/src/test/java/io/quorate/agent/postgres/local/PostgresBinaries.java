package io.quorate.agent.postgres.local;

import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Finds the PostgreSQL programs for the tests. */
public final class PostgresBinaries {
    private static final Path FETCH = Path.of("../deploy/local/fetch-postgresql");

    private PostgresBinaries() {}

    static Path find() {
        return Needs.selectedPostgres();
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
}
