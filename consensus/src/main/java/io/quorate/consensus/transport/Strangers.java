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
public final class Strangers {
    /** The maximum time that a connection may remain unauthenticated. */
    public static final Duration LONGEST = Duration.ofSeconds(10);

    static final int MOST = 50;

    private final Map<Object, Runnable> open = new LinkedHashMap<>();

    /**
     * Registers a new unauthenticated connection, and closes the oldest one if the limit is reached.
     *
     * @param end closes the connection; it is called at most once, on the thread that registers a later connection
     */
    public void begun(Object connection, Runnable end) {
        add(connection, end).ifPresent(Runnable::run);
    }

    private Optional<Runnable> add(Object connection, Runnable end) {
        synchronized (open) {
            Optional<Runnable> eldest = open.size() < MOST ? Optional.empty() : Optional.of(removeEldest());
            open.put(connection, end);
            return eldest;
        }
    }

    private Runnable removeEldest() {
        Iterator<Runnable> all = open.values().iterator();
        Runnable eldest = all.next();
        all.remove();
        return eldest;
    }

    /** Unregisters a connection that has authenticated or closed. This method is idempotent. */
    public void over(Object connection) {
        synchronized (open) {
            open.remove(connection);
        }
    }
}
