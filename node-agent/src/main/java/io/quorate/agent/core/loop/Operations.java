package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.NodeMemory;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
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
 * Runs long operations, one at a time, on the thread {@code operation}. After each operation, the same thread observes
 * the server again, so that no later decision is based on an earlier observation.
 */
final class Operations implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Operations.class);

    private static final long STOP_TIMEOUT_SECONDS = 1;
    private static final Set<OperationCode> REJOINING =
            Set.of(OperationCode.REWIND, OperationCode.CLONE, OperationCode.START);

    private final PostgresServer server;
    private final LoopExecutor wake;
    private final ExecutorService thread;
    private @Nullable Thread runningThread;
    private boolean isAbortable;
    private boolean isAbortedForReinit;
    private boolean yieldsToElection;
    private boolean isAbortedForElection;

    Operations(PostgresServer server, LoopExecutor wake, LoopThreads threads) {
        this.server = server;
        this.wake = wake;
        this.thread = threads.single("operation");
    }

    /** Runs the operation, and then passes its result and a fresh observation to the loop. */
    <T> void run(Supplier<ActionResult<T>> operation, BiConsumer<ActionResult<T>, ServerObservation> onLoop) {
        thread.execute(() -> {
            markStarted(Thread.currentThread());
            ActionResult<T> result = markFinished(guarded(operation));
            ServerObservation after = server.observe();
            wake.post(() -> onLoop.accept(result, after));
        });
    }

    private synchronized void markStarted(Thread operating) {
        runningThread = operating;
        isAbortedForReinit = false;
        yieldsToElection = false;
        isAbortedForElection = false;
    }

    /**
     * Marks the operation as finished. Clears a pending interrupt so that it does not affect the following observation,
     * unless the agent is shutting down.
     */
    private synchronized <T> ActionResult<T> markFinished(ActionResult<T> result) {
        runningThread = null;
        if (!thread.isShutdown()) {
            Thread.interrupted();
        }
        return isAbortedForElection && result instanceof ActionResult.Failed<T>
                ? new ActionResult.Failed<>(
                        "interrupted by an election of a new primary", ActionResult.Extent.INTERRUPTED_BY_ELECTION)
                : result;
    }

    /** Interrupts the running operation, which then fails, as it would at an agent shutdown. */
    synchronized void abort() {
        if (runningThread != null) {
            runningThread.interrupt();
        }
    }

    /**
     * Interrupts a rejoin when the operator has asked for a new clone or a restore, so that the request does not wait for hours. The
     * loop calls this in every iteration, because the operation may not have reached its thread yet. It is interrupted
     * only once, which leaves it time to clean up.
     */
    synchronized void abortForReinit(NodeMemory memory) {
        boolean isRejoining = memory.operation()
                .map(Operation::code)
                .filter(REJOINING::contains)
                .isPresent();
        boolean isReplaced = memory.request() == ServerRequest.REINIT || memory.request() == ServerRequest.RESTORE;
        if (isReplaced && isRejoining && runningThread != null && !isAbortedForReinit) {
            isAbortedForReinit = true;
            runningThread.interrupt();
        }
    }

    /**
     * Returns an operation that an election interrupts, until it calls {@link #stopYielding}. Every operation of a
     * standby that waits for another node, the repository or a checkpoint must yield, because the promise needs this
     * thread.
     */
    <T> Supplier<T> yielding(Supplier<T> operation) {
        return () -> {
            synchronized (this) {
                yieldsToElection = true;
            }
            return operation.get();
        };
    }

    /**
     * Lets the calling operation continue during an election, because it is about to stop the server.
     *
     * @return false if an election has already interrupted it; the thread's interrupt flag is then set
     */
    synchronized boolean stopYielding() {
        yieldsToElection = false;
        if (isAbortedForElection) {
            abort();
        }
        return !isAbortedForElection;
    }

    /**
     * Interrupts the running operation once if it yields. The loop calls this in every iteration of an election.
     *
     * @param isForced whether to interrupt it even if it has stopped yielding
     */
    synchronized void abortForElection(boolean isForced) {
        if (runningThread != null && !isAbortedForElection && (yieldsToElection || isForced)) {
            isAbortedForElection = true;
            runningThread.interrupt();
        }
    }

    /**
     * Runs a part of the current operation that may take long and is pointless once the lease is lost.
     * {@link #abortIfAbortable} can interrupt it.
     */
    void runAbortable(Runnable part) {
        isAbortable(true);
        try {
            part.run();
        } finally {
            isAbortable(false);
        }
    }

    private synchronized void isAbortable(boolean is) {
        isAbortable = is;
    }

    /** Calls {@link #abort} if the operation is in a part that was started with {@link #runAbortable}. */
    synchronized void abortIfAbortable() {
        if (isAbortable) {
            abort();
        }
    }

    /**
     * Converts an exception into a failed result. An exception indicates a bug, which must be reported while the node
     * keeps making decisions.
     */
    private static <T> ActionResult<T> guarded(Supplier<ActionResult<T>> operation) {
        try {
            return operation.get();
        } catch (RuntimeException bug) {
            LOG.atError().setCause(bug).log("an operation failed with an unexpected exception");
            return ActionResult.failed("internal error: " + bug);
        }
    }

    /**
     * Interrupts the running operation and waits for it to finish. The wait is limited to 1 s, because the next agent
     * has to renew the lease.
     */
    @Override
    public void close() {
        thread.shutdownNow();
        try {
            if (!thread.awaitTermination(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.atWarn().log("an operation is still running while the agent shuts down");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
