package io.quorate.deploy.failover;

import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ServerProbe;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Polls {@code synchronous_standby_names} on one server every few milliseconds, on its own thread. */
final class SyncListWatch implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(3);
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(30);

    // Guarded by this.
    private final List<String> seen = new ArrayList<>();
    private final Thread thread;
    private volatile boolean isClosed;

    private SyncListWatch(LocalCluster cluster, String node) {
        thread = new Thread(() -> watch(cluster, node), "sync-list-watch");
    }

    static SyncListWatch on(LocalCluster cluster, String node) {
        SyncListWatch watch = new SyncListWatch(cluster, node);
        watch.thread.start();
        return watch;
    }

    /** Waits until the list has changed the given number of times. Returns false on timeout. */
    synchronized boolean awaitChanges(int count, Duration limit) {
        long until = System.nanoTime() + limit.toNanos();
        long left = limit.toNanos();
        while (seen.size() - 1 < count && left > 0) {
            try {
                wait(left / 1_000_000 + 1);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
            left = until - System.nanoTime();
        }
        return seen.size() - 1 >= count;
    }

    /** Returns all observed values, without consecutive duplicates. */
    synchronized List<String> seen() {
        return List.copyOf(seen);
    }

    /** Returns the latest value, or an empty string if there is none yet. */
    synchronized String current() {
        return seen.isEmpty() ? "" : seen.getLast();
    }

    private void watch(LocalCluster cluster, String node) {
        try (ServerProbe probe = cluster.probe(node)) {
            while (!isClosed) {
                note(list(probe));
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        }
    }

    /** Returns the current value, or null if the server does not respond. */
    private static @Nullable String list(ServerProbe probe) {
        try {
            return probe.value("SHOW synchronous_standby_names");
        } catch (SQLException e) {
            return null;
        }
    }

    private synchronized void note(@Nullable String list) {
        if (list != null && (seen.isEmpty() || !seen.getLast().equals(list))) {
            seen.add(list);
            notifyAll();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        try {
            thread.join(JOIN_TIMEOUT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
