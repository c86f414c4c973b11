package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether the postmaster accepts connections, without logging in. It sends an SSLRequest (PostgreSQL manual,
 * section 55.2.10), which the newly forked backend answers with one byte before authentication. This costs a tenth of a
 * session. Disconnecting at that point leaves no entry in the server log unless log_connections is on.
 *
 * <p>A postmaster that cannot fork reports that itself, in the format of an older protocol: a letter, a message and a
 * zero byte (PostgreSQL's report_fork_failure_to_client).
 */
final class ClientProbe {
    private static final Logger LOG = LoggerFactory.getLogger(ClientProbe.class);
    private static final int LENGTH = 8;
    private static final int SSL_REQUEST = 80877103;
    private static final int MAX_RESPONSE_BYTES = 1000;
    private static final byte FAILURE = 'E';
    private static final Duration PROMPT = Duration.ofMillis(300);

    private ClientProbe() {}

    /** Sends the request. A write failure is ignored, because the reason for an earlier rejection can still be read. */
    private static void ask(SocketChannel channel, ByteBuffer request) {
        try {
            channel.write(request);
        } catch (IOException closed) {
            LOG.atDebug().log("the postmaster has already closed the connection: {}", FailureText.of(closed));
        }
    }

    /**
     * Probes the postmaster, and returns once it has responded.
     *
     * @param socket the server's Unix-domain socket
     * @param explanation returns a known reason why a working postmaster has not responded promptly
     * @throws RefusedByServer if the postmaster cannot fork a backend, or if there is such a reason
     * @throws SQLException if there is no response before the deadline, or the connection fails
     */
    static void ask(Path socket, Deadline deadline, Supplier<Optional<RefusedByServer>> explanation)
            throws SQLException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
                Selector selector = Selector.open()) {
            channel.configureBlocking(false);
            ByteBuffer request = ByteBuffer.allocate(LENGTH)
                    .putInt(LENGTH)
                    .putInt(SSL_REQUEST)
                    .flip();
            ask(channel, request);
            channel.register(selector, SelectionKey.OP_READ);
            if (selector.select(Math.max(1, deadline.atMost(PROMPT).remaining().toMillis())) == 0) {
                throwIfPresent(explanation.get());
                selector.select(Math.max(1, deadline.remaining().toMillis()));
            }
            ByteBuffer answer = ByteBuffer.allocate(MAX_RESPONSE_BYTES);
            int length = channel.read(answer);
            if (length < 1) {
                throwIfPresent(explanation.get());
                throw new SQLException("the postmaster did not respond on " + socket);
            }
            if (answer.get(0) == FAILURE) {
                throw RefusedByServer.byShortage(new String(answer.array(), 1, length - 1, StandardCharsets.UTF_8)
                        .replace('\0', ' ')
                        .strip());
            }
        } catch (IOException e) {
            throwIfPresent(explanation.get());
            throw new SQLException("could not probe the postmaster on " + socket, e);
        }
    }

    private static void throwIfPresent(Optional<RefusedByServer> refusal) throws RefusedByServer {
        if (refusal.isPresent()) {
            throw refusal.get();
        }
    }
}
