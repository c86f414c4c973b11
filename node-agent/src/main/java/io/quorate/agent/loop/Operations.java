package io.quorate.agent.loop;

import io.quorate.agent.observation.NodeMemory;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerRequest;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs long operations, one at a time, on the thread {@code operation}. Each ends with a fresh look at the server, taken on the same
 * thread: a decision after it never rests on what was seen before it.
 */
final class Operations implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Operations.class);

    private static final long LONGEST_END_SECONDS = 1;
    private static final Set<OperationCode> REJOINING =
            Set.of(OperationCode.REWIND, OperationCode.CLONE, OperationCode.START);

    private final PostgresServer server;
    private final LoopExecutor wake;
    private final ExecutorService thread;
    private @Nullable Thread underWay;
    private boolean isBreakable;
    private boolean isBrokenOffForReinit;

    Operations(PostgresServer server, LoopExecutor wake, LoopThreads threads) {
        this.server = server;
        this.wake = wake;
        this.thread = threads.single("operation");
    }

    /** Runs the operation, then hands its result and the look after it to the loop. */
    <T> void run(Supplier<ActionResult<T>> operation, BiConsumer<ActionResult<T>, ServerObservation> onLoop) {
        thread.execute(() -> {
            began(Thread.currentThread());
            ActionResult<T> result = guarded(operation);
            ended();
            ServerObservation after = server.observe();
            wake.post(() -> onLoop.accept(result, after));
        });
    }

    private synchronized void began(Thread operating) {
        underWay = operating;
        isBrokenOffForReinit = false;
    }

    /** What broke it off says nothing to the look that follows, unless that is the end of the agent. */
    private synchronized void ended() {
        underWay = null;
        if (!thread.isShutdown()) {
            Thread.interrupted();
        }
    }

    /** Interrupts what is under way, as the end of the agent would: it fails. */
    synchronized void breakOff() {
        if (underWay != null) {
            underWay.interrupt();
        }
    }

    /**
     * Interrupts a rejoin when the operator has asked for a new clone, so that the request does not wait for hours. The loop calls this in every
     * turn, because the operation may not have reached its thread yet. It is interrupted only once, which leaves it time to clean up.
     */
    synchronized void breakOffForReinit(NodeMemory memory) {
        boolean isRejoining = memory.operation()
                .map(Operation::code)
                .filter(REJOINING::contains)
                .isPresent();
        if (memory.order() == ServerRequest.REINIT && isRejoining && underWay != null && !isBrokenOffForReinit) {
            isBrokenOffForReinit = true;
            underWay.interrupt();
        }
    }

    /** A part of the operation under way that may take long, and is of no use without the lease in which it was begun. */
    void breakable(Runnable part) {
        isBreakable(true);
        try {
            part.run();
        } finally {
            isBreakable(false);
        }
    }

    private synchronized void isBreakable(boolean is) {
        isBreakable = is;
    }

    /** {@link #breakOff}, if the operation has come to such a part. */
    synchronized void breakOffPart() {
        if (isBreakable) {
            breakOff();
        }
    }

    /** An operation that throws has a bug; the node must go on deciding, and say so. */
    private static <T> ActionResult<T> guarded(Supplier<ActionResult<T>> operation) {
        try {
            return operation.get();
        } catch (RuntimeException bug) {
            LOG.atError().setCause(bug).log("an operation ended in an exception");
            return ActionResult.failed("internal error: " + bug);
        }
    }

    /** Interrupts what is under way, and waits for its end, at most 1 s: the next agent has to renew the lease. */
    @Override
    public void close() {
        thread.shutdownNow();
        try {
            if (!thread.awaitTermination(LONGEST_END_SECONDS, TimeUnit.SECONDS)) {
                LOG.atWarn().log("an operation goes on while the agent is closed");
            }
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }
}
