package io.quorate.chaos.report;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Writes {@code results.json} and {@code report.html} next to the history of a run. */
public final class ReportFiles {
    /** The machine-readable results, which {@link ResultsTable} reads. */
    public static final String RESULTS = "results.json";

    private ReportFiles() {}

    /**
     * Writes both report files.
     *
     * @param directory the target directory, which is created if necessary
     */
    public static void write(Path directory, Run run) {
        try {
            Files.createDirectories(directory);
            Files.writeString(directory.resolve(RESULTS), ResultsJson.of(run));
            Files.writeString(directory.resolve("report.html"), HtmlPage.of(run));
        } catch (IOException e) {
            throw new UncheckedIOException("could not write the report to " + directory, e);
        }
    }
}
