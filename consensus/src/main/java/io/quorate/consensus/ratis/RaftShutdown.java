package io.quorate.consensus.ratis;

import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shuts down a Raft server with a bounded wait. Ratis closes its files and its port first, and then waits two seconds
 * for its network threads to become idle. A restarting agent cannot afford that wait, because its lease keeps running
 * out.
 */
final class RaftShutdown {
    private static final Logger LOG = LoggerFactory.getLogger(RaftShutdown.class);

    /** The maximum time to wait for the server to close. Ratis itself may wait for hours. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private RaftShutdown() {}

    /** Closes the server, and returns when it has closed completely or the timeout has passed. */
    static void close(RaftServer server) {
        closeUntil(server, new InetSocketAddress(0), () -> false);
    }

    /**
     * Closes the server, and returns as soon as its files and its port are free for another server.
     *
     * @param address the address on which the server listens
     */
    static void closeUntil(RaftServer server, InetSocketAddress address, BooleanSupplier areFilesClosed) {
        Thread closing = new Thread(() -> closeNow(server), "log-close");
        closing.setDaemon(true);
        closing.start();
        long end = System.nanoTime() + TIMEOUT.toNanos();
        try {
            while (closing.isAlive() && !(areFilesClosed.getAsBoolean() && isFree(address))) {
                if (System.nanoTime() - end > 0) {
                    LOG.atWarn().log("the Raft server is still closing after {} s", TIMEOUT.toSeconds());
                    return;
                }
                closing.join(POLL_INTERVAL.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void closeNow(RaftServer server) {
        try {
            server.close();
        } catch (IOException | RuntimeException e) {
            LOG.atWarn().setCause(e).log("the Raft server did not close cleanly");
        }
    }

    private static boolean isFree(InetSocketAddress address) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(address);
            return true;
        } catch (BindException taken) {
            return false;
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not determine whether the Raft port is free");
            return true;
        }
    }
}
