package io.quorate.agent.os;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A fixed-size pool of named daemon threads with a bounded queue. */
public final class NamedPool implements AutoCloseable {
    private static final int QUEUE_LIMIT = 1000;

    private final ThreadPoolExecutor executor;

    public NamedPool(String name, int threads) {
        executor = new ThreadPoolExecutor(
                threads,
                threads,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(QUEUE_LIMIT),
                DaemonThreads.numbered(name));
    }

    public ExecutorService executor() {
        return executor;
    }

    /** Interrupts the tasks and waits briefly for them, because an interrupt does not end a file operation at once. */
    @Override
    public void close() {
        executor.shutdownNow();
        try {
            var _ = executor.awaitTermination(500, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
