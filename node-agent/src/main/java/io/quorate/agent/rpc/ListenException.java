package io.quorate.agent.rpc;

import java.io.Serial;
import java.net.InetSocketAddress;

/** A server could not listen; the message names the address, the setting that it comes from, and the remedy. */
public final class ListenException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    /** @param setting name of the setting that the address comes from */
    public ListenException(InetSocketAddress address, String setting, Throwable cause) {
        super(
                "cannot listen on " + address.getHostString() + ":" + address.getPort() + " (setting " + setting + "): "
                        + reason(cause)
                        + "; is another program, or another agent, using it? Name a free port and an address of this machine",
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
