package io.quorate.client.pool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.common.host.FailureText;
import java.io.EOFException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A session on the PgBouncer admin console, which uses PostgreSQL's simple query protocol (see "Message Formats" in the
 * PostgreSQL manual). PgBouncer accepts its own operating system user on its Unix socket as {@code pgbouncer} without a
 * password (see "Admin console" in its manual), so no password has to be stored. Every wait has a timeout. Not
 * thread-safe.
 */
final class PgBouncerConsole implements AutoCloseable {
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);
    private static final int PROTOCOL = 3 << 16;
    private static final int HEADER = 5;
    private static final int MAX_MESSAGE_BYTES = 1 << 16;

    private final SocketChannel channel;
    private final Selector selector;
    private final ByteBuffer input = ByteBuffer.allocate(MAX_MESSAGE_BYTES);
    private final List<String> columns = new ArrayList<>();
    private final List<Map<String, String>> rows = new ArrayList<>();
    private Predicate<Map<String, String>> isWanted = row -> true;

    private PgBouncerConsole(SocketChannel channel, Selector selector) {
        this.channel = channel;
        this.selector = selector;
    }

    /**
     * Connects to the admin console and logs in.
     *
     * @throws ConsoleRefusal if PgBouncer rejects the current user
     */
    static PgBouncerConsole open(Path socket) throws IOException {
        PgBouncerConsole console =
                new PgBouncerConsole(SocketChannel.open(StandardProtocolFamily.UNIX), Selector.open());
        try {
            console.logIn(socket);
            return console;
        } catch (ConsoleRefusal e) {
            console.close();
            throw new ConsoleRefusal(
                    "PgBouncer at " + socket + " rejected the login of user " + System.getProperty("user.name") + " ("
                            + e.getMessage() + "): run this command as the user that PgBouncer runs as");
        } catch (IOException e) {
            console.close();
            throw new IOException("could not connect to PgBouncer at " + socket + ": " + FailureText.of(e), e);
        }
    }

    private void logIn(Path socket) throws IOException {
        channel.configureBlocking(false);
        if (!channel.connect(UnixDomainSocketAddress.of(socket))) {
            throw new IOException("the socket is not accepting connections");
        }
        channel.register(selector, SelectionKey.OP_READ);
        byte[] names = "user\0pgbouncer\0database\0pgbouncer\0\0".getBytes(UTF_8);
        int length = 2 * Integer.BYTES + names.length;
        write(ByteBuffer.allocate(length).putInt(length).putInt(PROTOCOL).put(names));
        awaitAnswer();
    }

    /**
     * Runs a command and waits for its result.
     *
     * @return the rows as maps from column name to value; NULL is an empty string
     * @throws ConsoleRefusal if PgBouncer reports an error, after which the session is unusable
     */
    List<Map<String, String>> run(String command) throws IOException {
        return run(command, row -> true);
    }

    /** Keeps only the rows that satisfy the condition. Use it for commands that return a row for each connection. */
    List<Map<String, String>> run(String command, Predicate<Map<String, String>> condition) throws IOException {
        isWanted = condition;
        send(command);
        awaitAnswer();
        return List.copyOf(rows);
    }

    void send(String command) throws IOException {
        rows.clear();
        byte[] text = (command + "\0").getBytes(UTF_8);
        write(ByteBuffer.allocate(HEADER + text.length)
                .put((byte) 'Q')
                .putInt(Integer.BYTES + text.length)
                .put(text));
    }

    /**
     * Waits for the last command to complete, and returns false if it has not completed within the timeout.
     *
     * @throws ConsoleRefusal if PgBouncer reports an error
     */
    boolean hasAnswered(Duration timeout) throws IOException {
        long end = System.nanoTime() + timeout.toNanos();
        while (!processMessages()) {
            int count = channel.read(input);
            long left = Duration.ofNanos(end - System.nanoTime()).toMillis();
            if (count < 0) {
                throw new EOFException("PgBouncer closed the connection");
            } else if (count == 0 && left <= 0) {
                return false;
            } else if (count == 0) {
                selector.select(left);
                selector.selectedKeys().clear();
            }
        }
        return true;
    }

    private void awaitAnswer() throws IOException {
        if (!hasAnswered(RESPONSE_TIMEOUT)) {
            throw new IOException("PgBouncer did not respond within " + RESPONSE_TIMEOUT.toSeconds() + " s");
        }
    }

    /**
     * Sends a message without blocking. A short message fits into the socket buffer unless PgBouncer has stopped
     * reading.
     */
    private void write(ByteBuffer message) throws IOException {
        channel.write(message.flip());
        if (message.hasRemaining()) {
            throw new IOException("could not send the command: PgBouncer is not reading from its socket");
        }
    }

    /** Processes all complete messages in the buffer. Returns true when PgBouncer is ready for the next command. */
    private boolean processMessages() throws IOException {
        while (input.position() >= HEADER) {
            int messageLength = 1 + input.getInt(1);
            if (messageLength < HEADER || messageLength > MAX_MESSAGE_BYTES) {
                throw new IOException("the server does not use the PostgreSQL protocol");
            }
            if (input.position() < messageLength) {
                return false;
            }
            byte[] message = new byte[messageLength];
            input.flip().get(message).compact();
            if (message[0] == 'Z') {
                return true;
            }
            try {
                processMessage(message[0], ByteBuffer.wrap(message, HEADER, messageLength - HEADER));
            } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
                throw new IOException("received a truncated message from PgBouncer", e);
            }
        }
        return false;
    }

    private void processMessage(byte type, ByteBuffer body) throws ConsoleRefusal {
        if (type == 'R' && body.getInt() != 0) {
            throw new ConsoleRefusal("a password is required");
        } else if (type == 'E') {
            throw new ConsoleRefusal(errorText(body));
        } else if (type == 'T') {
            readColumns(body);
        } else if (type == 'D') {
            readRow(body);
        }
    }

    private void readColumns(ByteBuffer body) {
        int afterName = 18;
        columns.clear();
        for (int count = body.getShort(); count > 0; count--) {
            columns.add(text(body));
            body.position(body.position() + afterName);
        }
    }

    private void readRow(ByteBuffer body) {
        Map<String, String> row = new HashMap<>();
        int count = body.getShort();
        for (int i = 0; i < count; i++) {
            int length = Math.max(0, body.getInt());
            row.put(
                    columns.get(i),
                    UTF_8.decode(body.slice(body.position(), length)).toString());
            body.position(body.position() + length);
        }
        if (isWanted.test(row)) {
            rows.add(row);
        }
    }

    private static String errorText(ByteBuffer body) {
        for (String field = text(body); !field.isEmpty(); field = text(body)) {
            if (field.startsWith("M")) {
                return field.substring(1);
            }
        }
        return "an error without a message";
    }

    private static String text(ByteBuffer body) {
        int start = body.position();
        int length = 0;
        while (body.get() != 0) {
            length++;
        }
        return UTF_8.decode(body.slice(start, length)).toString();
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            selector.close();
        }
    }
}
