package io.quorate.agent.api.grpc;

import io.quorate.agent.postgres.session.RemoteProbe;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;

/**
 * Checks whether any program responds on a TCP port. It needs no login, so that a PostgreSQL server that rejects
 * connections and an agent with an unusable certificate both count as running.
 */
final class PortProbe {
    private PortProbe() {}

    /**
     * Returns why the port cannot be considered silent. It is silent if no connection can be established, or if only the
     * kernel accepts the connection, as it does for a frozen process. This method blocks for up to twice the timeout.
     */
    static Optional<String> objection(InetSocketAddress address, Duration timeout) {
        int millis = Math.toIntExact(timeout.toMillis());
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.setSoTimeout(millis);
            socket.connect(address, millis);
            return responds(socket) ? Optional.of("responds") : Optional.empty();
        } catch (ConnectException | NoRouteToHostException | SocketTimeoutException silent) {
            return Optional.empty();
        } catch (IOException failure) {
            // Java has no exception class for ENETUNREACH, which a router reports for a site that is down.
            return FailureText.of(failure).startsWith("Network is unreachable")
                    ? Optional.empty()
                    : Optional.of("could not be checked (" + FailureText.of(failure) + ")");
        }
    }

    /** Returns true if the other side sends anything or closes the connection. */
    private static boolean responds(Socket socket) {
        try {
            socket.getOutputStream().write(RemoteProbe.request());
            var _ = socket.getInputStream().read();
            return true;
        } catch (SocketTimeoutException silent) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }
}
