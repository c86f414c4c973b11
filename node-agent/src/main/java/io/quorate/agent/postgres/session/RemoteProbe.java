package io.quorate.agent.postgres.session;

import io.quorate.agent.core.server.PortProber;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.consensus.transport.HostName;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes another node's postmaster for a one-byte response, as {@link ClientProbe} does for the local one. It sends a
 * GSSENCRequest (PostgreSQL manual, section 55.2.11), because a server with TLS would log an error for every client
 * that requests TLS and then disconnects.
 */
public final class RemoteProbe {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteProbe.class);
    private static final int LENGTH = 8;
    private static final int GSS_REQUEST = 80877104;

    private RemoteProbe() {}

    /**
     * Returns true if the postmaster sends any response, including a rejection. An accepted connection is not enough,
     * because the kernel accepts connections even for a stalled process. False means that this node cannot reach the
     * server, never that the server is down.
     */
    public static boolean responds(String host, int port, Duration limit) {
        return probe(host, port, limit) == PortProber.Result.REPLIED;
    }

    /** Works like {@link #responds}, but distinguishes a blocked port from an overloaded server. */
    public static PortProber.Result probe(Upstream server, Duration limit) {
        return probe(server.host(), server.port(), limit);
    }

    private static PortProber.Result probe(String host, int port, Duration limit) {
        boolean isConnected = false;
        InetSocketAddress address = HostName.socketAddress(host, port);
        Deadline deadline = Deadline.in(limit);
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(address, millis(deadline));
            isConnected = true;
            socket.getOutputStream().write(request());
            socket.setSoTimeout(millis(deadline));
            return socket.getInputStream().read() >= 0 ? PortProber.Result.REPLIED : PortProber.Result.FAILED;
        } catch (IOException silent) {
            LOG.atDebug().log("the postmaster at {} did not respond: {}", address, silent.toString());
            boolean isSlow = isConnected && silent instanceof SocketTimeoutException;
            return isSlow || address.isUnresolved() ? PortProber.Result.UNKNOWN : PortProber.Result.FAILED;
        }
    }

    /** Returns the request, which a server answers before any authentication. */
    public static byte[] request() {
        return ByteBuffer.allocate(LENGTH).putInt(LENGTH).putInt(GSS_REQUEST).array();
    }

    /** Returns the remaining time in milliseconds, at least 1, because 0 would disable the timeout. */
    private static int millis(Deadline deadline) {
        return (int) Math.max(1, deadline.remaining().toMillis());
    }
}
