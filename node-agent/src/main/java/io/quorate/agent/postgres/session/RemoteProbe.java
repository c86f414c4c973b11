package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.datadir.Deadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks another node's postmaster for one byte, as {@link ClientProbe} asks the own one. The question is whether it offers GSSAPI encryption
 * (manual, section 55.2.11): a server with TLS would log an error for each client that asks for that and leaves.
 */
public final class RemoteProbe {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteProbe.class);
    private static final int LENGTH = 8;
    private static final int GSS_REQUEST = 80877104;

    private RemoteProbe() {}

    /**
     * Any answer counts, also a refusal. A connection that is only accepted does not: the kernel does that for a process that stands still.
     * False says that this node does not reach the server, never that the server is down.
     */
    public static boolean isAnswered(String host, int port, Duration limit) {
        InetSocketAddress address = new InetSocketAddress(host, port);
        Deadline deadline = Deadline.in(limit);
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(address, millis(deadline));
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(LENGTH)
                            .putInt(LENGTH)
                            .putInt(GSS_REQUEST)
                            .array());
            socket.setSoTimeout(millis(deadline));
            return socket.getInputStream().read() >= 0;
        } catch (IOException silent) {
            LOG.atDebug().log("the postmaster at {} does not answer: {}", address, silent.toString());
            return false;
        }
    }

    /** 0 would mean for ever. */
    private static int millis(Deadline deadline) {
        return (int) Math.max(1, deadline.remaining().toMillis());
    }
}
