package io.quorate.client.pool;

import static java.nio.charset.StandardCharsets.UTF_8;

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

/**
 * One session at PgBouncer's console, in the simple queries of PostgreSQL's protocol (its manual, "Message Formats"). PgBouncer lets its own
 * user in over its socket as {@code pgbouncer}, without a password (its manual, "Admin console"): so there is none to keep. No wait is without
 * a limit. For one thread.
 */
final class Console implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(2);
    private static final int PROTOCOL = 3 << 16;
    private static final int HEADER = 5;
    private static final int LONGEST_MESSAGE = 1 << 16;

    private final SocketChannel channel;
    private final Selector selector;
    private final ByteBuffer input = ByteBuffer.allocate(LONGEST_MESSAGE);
    private final List<String> columns = new ArrayList<>();
    private final List<Map<String, String>> rows = new ArrayList<>();

    private Console(SocketChannel channel, Selector selector) {
        this.channel = channel;
        this.selector = selector;
    }

    /** @throws ConsoleRefusal if PgBouncer does not let this user in */
    static Console open(Path socket) throws IOException {
        Console console = new Console(SocketChannel.open(StandardProtocolFamily.UNIX), Selector.open());
        try {
            console.logIn(socket);
            return console;
        } catch (ConsoleRefusal e) {
            console.close();
            throw new ConsoleRefusal("PgBouncer at " + socket + " does not let " + System.getProperty("user.name")
                    + " in (" + e.getMessage() + "): run this as the user that PgBouncer runs as");
        } catch (IOException e) {
            console.close();
            throw new IOException("PgBouncer does not answer at " + socket + ": " + e.getMessage(), e);
        }
    }

    private void logIn(Path socket) throws IOException {
        channel.configureBlocking(false);
        if (!channel.connect(UnixDomainSocketAddress.of(socket))) {
            throw new IOException("it takes no connection");
        }
        channel.register(selector, SelectionKey.OP_READ);
        byte[] names = "user\0pgbouncer\0database\0pgbouncer\0\0".getBytes(UTF_8);
        int length = 2 * Integer.BYTES + names.length;
        write(ByteBuffer.allocate(length).putInt(length).putInt(PROTOCOL).put(names));
        awaitAnswer();
    }

    /**
     * @return the rows, by the names of their columns; NULL is an empty text
     * @throws ConsoleRefusal with PgBouncer's error; the session is of no use then
     */
    List<Map<String, String>> run(String command) throws IOException {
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
     * Whether what was sent is done, after waiting so long for it.
     *
     * @throws ConsoleRefusal with PgBouncer's error
     */
    boolean hasAnswered(Duration patience) throws IOException {
        long end = System.nanoTime() + patience.toNanos();
        while (!takeMessages()) {
            int count = channel.read(input);
            long left = Duration.ofNanos(end - System.nanoTime()).toMillis();
            if (count < 0) {
                throw new EOFException("PgBouncer has ended the session");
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
        if (!hasAnswered(PATIENCE)) {
            throw new IOException("no answer within " + PATIENCE.toSeconds() + " s");
        }
    }

    /** A socket takes a few words at once, unless nobody has read for long. */
    private void write(ByteBuffer message) throws IOException {
        channel.write(message.flip());
        if (message.hasRemaining()) {
            throw new IOException("PgBouncer reads nothing");
        }
    }

    /** Those that are there whole; true when PgBouncer is ready for the next command. */
    private boolean takeMessages() throws IOException {
        while (input.position() >= HEADER) {
            int whole = 1 + input.getInt(1);
            if (whole < HEADER || whole > LONGEST_MESSAGE) {
                throw new IOException("what answers there does not speak PostgreSQL's protocol");
            }
            if (input.position() < whole) {
                return false;
            }
            byte[] message = new byte[whole];
            input.flip().get(message).compact();
            if (message[0] == 'Z') {
                return true;
            }
            try {
                take(message[0], ByteBuffer.wrap(message, HEADER, whole - HEADER));
            } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
                throw new IOException("a message of PgBouncer's is cut off", e);
            }
        }
        return false;
    }

    private void take(byte type, ByteBuffer body) throws ConsoleRefusal {
        if (type == 'R' && body.getInt() != 0) {
            throw new ConsoleRefusal("it asks for a password");
        } else if (type == 'E') {
            throw new ConsoleRefusal(errorText(body));
        } else if (type == 'T') {
            takeColumns(body);
        } else if (type == 'D') {
            takeRow(body);
        }
    }

    private void takeColumns(ByteBuffer body) {
        int afterName = 18;
        columns.clear();
        for (int count = body.getShort(); count > 0; count--) {
            columns.add(text(body));
            body.position(body.position() + afterName);
        }
    }

    private void takeRow(ByteBuffer body) {
        Map<String, String> row = new HashMap<>();
        int count = body.getShort();
        for (int i = 0; i < count; i++) {
            int length = Math.max(0, body.getInt());
            row.put(
                    columns.get(i),
                    UTF_8.decode(body.slice(body.position(), length)).toString());
            body.position(body.position() + length);
        }
        rows.add(row);
    }

    private static String errorText(ByteBuffer body) {
        for (String field = text(body); !field.isEmpty(); field = text(body)) {
            if (field.startsWith("M")) {
                return field.substring(1);
            }
        }
        return "an error without words";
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
