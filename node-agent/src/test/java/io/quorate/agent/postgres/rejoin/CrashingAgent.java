package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Simulates an agent that crashes at a boundary, as with kill -9. Its thread goes no further and cleans up nothing,
 * while the processes that it has started keep running. The thread is parked until the test JVM exits.
 */
public final class CrashingAgent implements UnfinishedRejoin.Hook {
    private static final long TIMEOUT_SECONDS = 60;

    private final Boundary boundary;
    private final CountDownLatch reached = new CountDownLatch(1);
    private volatile String end = "the operation is still running";

    private CrashingAgent(Boundary boundary) {
        this.boundary = boundary;
    }

    static CrashingAgent at(Boundary boundary) {
        return new CrashingAgent(boundary);
    }

    @Override
    public void reached(Boundary now) throws InterruptedException {
        if (now.compareTo(boundary) >= 0) {
            reached.countDown();
            new CountDownLatch(1).await();
        }
    }

    /** Runs the operation in its own thread, which finishes only if the boundary is not reached. */
    void run(Supplier<ActionResult<?>> operation) {
        Thread thread = new Thread(() -> end = String.valueOf(operation.get()), "lost-agent-at-" + boundary);
        thread.setDaemon(true);
        thread.start();
    }

    /** Waits up to a minute for the boundary to be reached. */
    void awaitCrash() throws InterruptedException {
        if (!reached.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError(
                    "the boundary " + boundary + " was not reached within " + TIMEOUT_SECONDS + " s: " + end);
        }
    }
}
