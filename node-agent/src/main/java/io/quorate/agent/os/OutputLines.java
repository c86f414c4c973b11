package io.quorate.agent.os;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Splits a program's output into lines. Each line is passed on without its terminator, and overlong lines are
 * truncated.
 */
public final class OutputLines {
    private static final int MAX_LINE_BYTES = 16 * 1024;

    private final Consumer<String> reader;
    private final byte[] line = new byte[MAX_LINE_BYTES];
    private int length;
    private boolean isAscii = true;

    OutputLines(Consumer<String> reader) {
        this.reader = reader;
    }

    /** Passes each line of a file that a program has written to the reader. The file may have any size. */
    public static void read(Path file, Consumer<String> reader) throws IOException {
        OutputLines lines = new OutputLines(reader);
        byte[] buffer = new byte[MAX_LINE_BYTES];
        try (InputStream stream = Files.newInputStream(file)) {
            for (int count = stream.read(buffer); count >= 0; count = stream.read(buffer)) {
                lines.add(buffer, count);
            }
        }
        if (lines.length > 0) {
            lines.emitLine();
        }
    }

    /** Returns the last line of the file that satisfies the condition. */
    public static Optional<String> last(Path file, Predicate<String> condition) throws IOException {
        AtomicReference<Optional<String>> last = new AtomicReference<>(Optional.empty());
        read(file, line -> {
            if (condition.test(line)) {
                last.set(Optional.of(line));
            }
        });
        return Objects.requireNonNull(last.get());
    }

    void add(byte[] bytes, int count) {
        int start = 0;
        for (int i = 0; i < count; i++) {
            if (bytes[i] == '\n') {
                append(bytes, start, i);
                emitLine();
                start = i + 1;
            } else if (bytes[i] < 0) {
                isAscii = false;
            }
        }
        append(bytes, start, count);
    }

    private void append(byte[] bytes, int start, int end) {
        int added = Math.min(end - start, MAX_LINE_BYTES - length);
        System.arraycopy(bytes, start, line, length, added);
        length += added;
    }

    /** Skips the decoder for ASCII, because a rewind waits while millions of lines from pg_waldump are read. */
    private void emitLine() {
        reader.accept(
                isAscii
                        ? new String(line, 0, length, StandardCharsets.ISO_8859_1)
                        : RawText.readable(Arrays.copyOf(line, length)));
        length = 0;
        isAscii = true;
    }
}
