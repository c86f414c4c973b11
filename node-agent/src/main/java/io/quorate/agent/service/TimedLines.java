package io.quorate.agent.service;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/** A connection that carries lines of text, and on which nobody waits for ever. Read by one thread, written by one at a time. */
final class TimedLines implements AutoCloseable {
    private static final int LONGEST = 8192;

    private final SocketChannel channel;
    private final Selector selector;
    private final ByteBuffer received = ByteBuffer.allocate(LONGEST).flip();

    /** Closes the connection with itself, also when this fails. */
    TimedLines(SocketChannel channel) throws IOException {
        this.channel = channel;
        try {
            channel.configureBlocking(false);
            selector = Selector.open();
            channel.register(selector, SelectionKey.OP_READ);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * The next line, without its end; empty when the other side has closed the connection.
     *
     * @throws SocketTimeoutException when none has come in this time
     */
    Optional<String> next(Duration limit) throws IOException {
        long start = System.nanoTime();
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        while (line.size() < LONGEST) {
            while (received.hasRemaining()) {
                byte letter = received.get();
                if (letter == '\n') {
                    return Optional.of(line.toString(StandardCharsets.UTF_8));
                }
                line.write(letter);
            }
            if (!receive(limit.toMillis() - (System.nanoTime() - start) / 1_000_000)) {
                return Optional.empty();
            }
        }
        throw new IOException("a line is longer than " + LONGEST + " bytes");
    }

    /** False at the end of the stream. */
    private boolean receive(long millis) throws IOException {
        if (millis <= 0) {
            throw new SocketTimeoutException("no line has come in time");
        }
        selector.select(millis);
        selector.selectedKeys().clear();
        received.clear();
        int length = channel.read(received);
        received.flip();
        return length >= 0;
    }

    /** @throws IOException also when the other side does not read */
    void write(String line) throws IOException {
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(line.replace('\n', ' ') + "\n");
        channel.write(bytes);
        if (bytes.hasRemaining()) {
            throw new IOException("the other side does not read");
        }
    }

    @Override
    public void close() throws IOException {
        selector.close();
        channel.close();
    }
}
