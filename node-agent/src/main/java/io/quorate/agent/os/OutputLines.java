package io.quorate.agent.os;

import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Splits a program's output into lines. Each line is passed on without its terminator, and overlong lines are
 * truncated.
 */
final class OutputLines {
    private static final int MAX_LINE_BYTES = 16 * 1024;

    private final Consumer<String> reader;
    private final byte[] line = new byte[MAX_LINE_BYTES];
    private int length;

    OutputLines(Consumer<String> reader) {
        this.reader = reader;
    }

    void add(byte[] bytes, int count) {
        for (int i = 0; i < count; i++) {
            if (bytes[i] == '\n') {
                emitLine();
            } else if (length < MAX_LINE_BYTES) {
                line[length++] = bytes[i];
            }
        }
    }

    private void emitLine() {
        reader.accept(RawText.readable(Arrays.copyOf(line, length)));
        length = 0;
    }
}
