package io.quorate.agent.core.server;

/**
 * The part of the agent configuration that determines how clients on the server's own host can connect.
 *
 * @param isEnabled true if the server offers PostgreSQL's default socket directory and the loopback addresses, unless
 *     cluster-wide parameters name others
 * @param isPortShared true if another node on this host uses the same port on another loopback address
 */
public record LocalClients(boolean isEnabled, boolean isPortShared) {
    public static final LocalClients DISABLED = new LocalClients(false, false);
}
