package io.quorate.agent.os;

import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * Reads a stream to its end on a separate thread and keeps the last bytes, so that a program with a lot of output never
 * blocks.
 */
final class OutputTail {
    private final byte[] kept;
    private final OutputLines lines;
    private long seen;
    private final Thread reader;

    private OutputTail(InputStream stream, int limit, String program, OutputLines lines) {
        this.kept = new byte[limit];
        this.lines = lines;
        this.reader = DaemonThreads.create("output-of-" + program, () -> drain(stream));
    }

    /**
     * Starts reading the stream.
     *
     * @param lines receives every line, on the reading thread
     */
    static OutputTail follow(InputStream stream, int limit, String program, OutputLines lines) {
        OutputTail tail = new OutputTail(stream, limit, program, lines);
        tail.reader.start();
        return tail;
    }

    /**
     * Waits for the end of the stream. A grandchild process that keeps the stream open does not delay the caller beyond
     * the limit.
     *
     * @return true if the stream has ended
     */
    boolean awaitEnd(Duration limit) throws InterruptedException {
        reader.join(Math.max(1, limit.toMillis()));
        return !reader.isAlive();
    }

    synchronized String text() {
        int length = (int) Math.min(seen, kept.length);
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = kept[(int) ((seen - length + i) % kept.length)];
        }
        return seen > kept.length ? RawText.readableEnd(bytes) : RawText.readable(bytes);
    }

    private void drain(InputStream stream) {
        byte[] buffer = new byte[4096];
        try (stream) {
            for (int count = stream.read(buffer); count >= 0; count = stream.read(buffer)) {
                keep(buffer, count);
                lines.add(buffer, count);
            }
        } catch (IOException e) {
            String note = "(could not read the rest of the program's output: " + FailureText.of(e) + ")";
            byte[] bytes = note.getBytes(StandardCharsets.UTF_8);
            keep(bytes, bytes.length);
        }
    }

    private synchronized void keep(byte[] bytes, int count) {
        for (int from = 0; from < count; ) {
            int to = (int) (seen % kept.length);
            int length = Math.min(count - from, kept.length - to);
            System.arraycopy(bytes, from, kept, to, length);
            from += length;
            seen += length;
        }
    }
}
