package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.datadir.Deadline;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks whether the postmaster takes clients, without becoming one: the first question of a client that would like TLS (manual, section
 * 55.2.10) is answered, in one byte, by the process that was made for this client, before it knows who that is. A tenth of the cost of
 * a session. A client that then goes away leaves no line in the server's log, unless that has one for each connection (log_connections).
 *
 * <p>A postmaster that can make no process says so itself, in the words of an older protocol: a letter, a sentence and a zero (PostgreSQL's
 * report_fork_failure_to_client).
 */
final class ClientProbe {
    private static final Logger LOG = LoggerFactory.getLogger(ClientProbe.class);
    private static final int LENGTH = 8;
    private static final int SSL_REQUEST = 80877103;
    private static final int LONGEST_ANSWER = 1000;
    private static final byte FAILURE = 'E';

    private ClientProbe() {}

    /** Whoever was sent away before can read what for. */
    private static void ask(SocketChannel channel, ByteBuffer request) {
        try {
            channel.write(request);
        } catch (IOException closed) {
            LOG.atDebug().log("the postmaster has closed the connection already: {}", closed.getMessage());
        }
    }

    /**
     * Returns once it has answered.
     *
     * @param socket of the server
     * @throws RefusedByServer when it can make no process
     * @throws SQLException when no answer has come until the deadline, or none can come
     */
    static void ask(Path socket, Deadline deadline) throws SQLException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
                Selector selector = Selector.open()) {
            channel.configureBlocking(false);
            ByteBuffer request = ByteBuffer.allocate(LENGTH)
                    .putInt(LENGTH)
                    .putInt(SSL_REQUEST)
                    .flip();
            ask(channel, request);
            channel.register(selector, SelectionKey.OP_READ);
            selector.select(Math.max(1, deadline.remaining().toMillis()));
            ByteBuffer answer = ByteBuffer.allocate(LONGEST_ANSWER);
            int length = channel.read(answer);
            if (length < 1) {
                throw new SQLException("the postmaster does not answer on " + socket);
            }
            if (answer.get(0) == FAILURE) {
                throw RefusedByServer.withoutProcess(new String(answer.array(), 1, length - 1, StandardCharsets.UTF_8)
                        .replace('\0', ' ')
                        .strip());
            }
        } catch (IOException e) {
            throw new SQLException("the postmaster cannot be asked on " + socket, e);
        }
    }
}
