package io.quorate.agent.os;

import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Splits a program's output into lines. Each line is passed on without its terminator, and overlong lines are
 * truncated.
 */
final class OutputLines {
    private static final int LONGEST = 16 * 1024;

    private final Consumer<String> reader;
    private final byte[] line = new byte[LONGEST];
    private int length;

    OutputLines(Consumer<String> reader) {
        this.reader = reader;
    }

    void add(byte[] bytes, int count) {
        for (int i = 0; i < count; i++) {
            if (bytes[i] == '\n') {
                end();
            } else if (length < LONGEST) {
                line[length++] = bytes[i];
            }
        }
    }

    private void end() {
        reader.accept(RawText.readable(Arrays.copyOf(line, length)));
        length = 0;
    }
}
