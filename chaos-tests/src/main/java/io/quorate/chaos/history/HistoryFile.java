package io.quorate.chaos.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes a history to a file, one event per line. Every line is flushed to the operating system immediately, so that it
 * survives a crash of the harness.
 */
public final class HistoryFile implements AutoCloseable {
    private final Path path;
    private final Format format;
    private final BufferedWriter writer;

    /** The file format. */
    public enum Format {
        /** The format that Jepsen and Elle read. */
        EDN,
        JSON_LINES
    }

    /** Creates the file, or truncates it if it exists. */
    public HistoryFile(Path path, Format format) {
        this.path = path;
        this.format = format;
        try {
            // This writer replaces an unpaired surrogate with a question mark, whereas the one from Files would abort
            // the run.
            this.writer = new BufferedWriter(new OutputStreamWriter(Files.newOutputStream(path), UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException("could not create " + path, e);
        }
    }

    void write(Event event) {
        try {
            writer.write(line(format, event));
            writer.write('\n');
            writer.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("could not write event " + event.index() + " to " + path, e);
        }
    }

    @Override
    public void close() {
        try {
            writer.close();
        } catch (IOException e) {
            throw new UncheckedIOException("could not close " + path, e);
        }
    }

    static String line(Format format, Event event) {
        return switch (format) {
            case EDN -> EdnText.of(PlainForm.of(event));
            case JSON_LINES -> JsonText.of(PlainForm.of(event));
        };
    }
}
