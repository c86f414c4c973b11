package io.quorate.agent.network.rpc;

import java.io.Serial;
import java.net.InetSocketAddress;

/**
 * Thrown when a server cannot listen on its address. The message names the address, the setting that it comes from, and
 * how to fix the problem.
 */
public final class ListenException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception with a message for the operator.
     *
     * @param setting the name of the setting that the address comes from
     */
    public ListenException(InetSocketAddress address, String setting, Throwable cause) {
        super(
                "could not listen on " + address.getHostString() + ":" + address.getPort() + " (setting " + setting
                        + "): " + reason(cause)
                        + ". Check whether another program or agent is using the port, and configure a free port and an address of this machine",
                cause);
    }

    private static String reason(Throwable failure) {
        Throwable deepest = failure;
        while (deepest.getCause() != null) {
            deepest = deepest.getCause();
        }
        return String.valueOf(deepest.getMessage());
    }
}
