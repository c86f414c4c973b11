package io.quorate.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;

/**
 * Checks whether any process accepts TCP connections at an address. This also detects an agent that hangs, or that runs
 * an unknown version.
 */
final class AddressProbe {
    private AddressProbe() {}

    /** Returns true if a connection can be opened within the timeout, which is at least 1 ms. */
    static boolean acceptsConnections(Endpoint endpoint, Duration timeout) {
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(endpoint.host(), endpoint.port()), Math.max(1, (int) timeout.toMillis()));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
