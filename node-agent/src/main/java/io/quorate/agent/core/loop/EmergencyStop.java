package io.quorate.agent.core.loop;

import io.quorate.agent.core.server.PostgresServer;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills PostgreSQL immediately, on the thread {@code fence}, so that no running operation can delay it. This class is
 * thread-safe.
 */
final class EmergencyStop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EmergencyStop.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final PostgresServer server;
    private final Runnable afterwards;
    private final AtomicBoolean isInProgress = new AtomicBoolean();
    private final AtomicLong count = new AtomicLong();
    private final ExecutorService thread;

    EmergencyStop(PostgresServer server, Runnable afterwards, LoopThreads threads) {
        this.server = server;
        this.afterwards = afterwards;
        this.thread = threads.single("fence");
    }

    /** Starts killing the server in the background, unless that is already in progress. */
    void killAsync() {
        if (!isInProgress.compareAndSet(false, true)) {
            return;
        }
        thread.execute(() -> {
            try {
                killNow();
            } finally {
                isInProgress.set(false);
                afterwards.run();
            }
        });
    }

    /** Records that an operation has shut the server down cleanly. */
    void stoppedCleanly() {
        count.incrementAndGet();
        afterwards.run();
    }

    /**
     * Returns how many times the server was stopped, including failed attempts. An observation that predates the last
     * stop is obsolete.
     */
    long count() {
        return count.get();
    }

    /** Kills the server on the calling thread, and returns true if no process is left. */
    boolean killNow() {
        boolean isGone = false;
        try {
            isGone = server.kill(TIMEOUT);
        } catch (RuntimeException notKnown) {
            // The caller must continue, above all to exit the agent. The guard and the deadline thread fence
            // independently.
            LOG.atError().setCause(notKnown).log("could not determine whether PostgreSQL has been killed");
        }
        count.incrementAndGet();
        if (!isGone) {
            LOG.atError()
                    .addKeyValue("limit_ms", TIMEOUT.toMillis())
                    .log("could not kill PostgreSQL in time: shut down this machine if the server keeps running");
        }
        return isGone;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
