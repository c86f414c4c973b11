package io.quorate.consensus.transport;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Limits the number of connections to a port that have not yet authenticated. When the limit is reached, the oldest
 * such connection is closed. This does not affect cluster nodes, whose handshakes take only milliseconds. This class is
 * thread-safe.
 */
public final class UnauthenticatedConnections {
    /** The maximum time that a connection may remain unauthenticated. */
    public static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

    static final int MAX_CONNECTIONS = 50;

    private final Map<Object, Runnable> open = new LinkedHashMap<>();

    /**
     * Registers a new unauthenticated connection, and closes the oldest one if the limit is reached.
     *
     * @param close closes the connection; it is called at most once, on the thread that registers a later connection
     */
    public void register(Object connection, Runnable close) {
        add(connection, close).ifPresent(Runnable::run);
    }

    private Optional<Runnable> add(Object connection, Runnable close) {
        synchronized (open) {
            Optional<Runnable> oldest = open.size() < MAX_CONNECTIONS ? Optional.empty() : Optional.of(removeOldest());
            open.put(connection, close);
            return oldest;
        }
    }

    private Runnable removeOldest() {
        Iterator<Runnable> all = open.values().iterator();
        Runnable oldest = all.next();
        all.remove();
        return oldest;
    }

    /** Unregisters a connection that has authenticated or closed. This method is idempotent. */
    public void unregister(Object connection) {
        synchronized (open) {
            open.remove(connection);
        }
    }
}
