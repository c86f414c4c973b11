package io.quorate.agent.core.operations;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The entry of one operation in {@link RunningOperations}. The code that performs the operation uses it to report its
 * phase and its point of no return. This class is thread-safe.
 */
public final class OperationHandle {
    final OperationKind kind;
    final String description;
    final String requestedBy;
    /** The epoch of the lease that this node held when the operation began. */
    final Optional<Epoch> lease;

    final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final NodeId node;
    private final long startedAtMs = System.currentTimeMillis();
    private final Consumer<String> phases;
    private volatile String phase = "";
    private volatile boolean isCommitted;
    private volatile boolean isCancelledByOperator;
    private volatile Optional<String> cancellation = Optional.empty();
    private Runnable cancelAction = () -> {};
    private Runnable commitAction = () -> {};

    OperationHandle(
            NodeId node,
            OperationKind kind,
            String description,
            String requestedBy,
            Optional<Epoch> lease,
            Consumer<String> phases) {
        this.node = node;
        this.kind = kind;
        this.description = description;
        this.requestedBy = requestedBy;
        this.lease = lease;
        this.phases = phases;
    }

    /** Publishes the current phase, and sends it to the client if that is still connected. */
    public void phase(String text) {
        phase = text;
        phases.accept(text);
    }

    /**
     * Passes the point of no return, after which the operation cannot be cancelled.
     *
     * @return false if it has been cancelled already, in which case the caller must not continue
     */
    public synchronized boolean commit() {
        isCommitted = cancellation.isEmpty();
        if (isCommitted) {
            commitAction.run();
        }
        return isCommitted;
    }

    /** Sets the action that runs at the point of no return. It must not block. */
    public synchronized void onCommit(Runnable action) {
        commitAction = action;
    }

    /** Sets the action that makes the operation end early. It runs at most once, at once if the operation is already cancelled, and must not block. */
    public synchronized void onCancel(Runnable action) {
        cancelAction = action;
        if (isCancelled()) {
            action.run();
        }
    }

    /** Runs the work on the calling thread, which a cancellation interrupts. That also kills its external programs. */
    public <T> ActionResult<T> interruptibly(Supplier<ActionResult<T>> work) {
        onCancel(Thread.currentThread()::interrupt);
        try {
            return isCancelled() ? ActionResult.failedBeforeStart(cancellation.orElseThrow()) : work.get();
        } finally {
            onCancel(() -> {});
            var _ = isCancelled() && Thread.interrupted();
        }
    }

    public boolean isCancelled() {
        return cancellation.isPresent();
    }

    public boolean isCancelledByOperator() {
        return isCancelledByOperator;
    }

    boolean isCancellable() {
        return !isCommitted && !isCancelled();
    }

    /** Returns a sentence that says who or what has cancelled the operation, or empty if it is not cancelled. */
    public Optional<String> cancellation() {
        return cancellation;
    }

    /**
     * Cancels the operation, and returns false if it has passed its point of no return.
     *
     * @param cause continues the sentence "the restore was cancelled"
     */
    synchronized boolean cancel(String cause, boolean isByOperator) {
        if (isCancellable()) {
            isCancelledByOperator = isByOperator;
            cancellation = Optional.of("the " + description + " was cancelled " + cause);
            cancelAction.run();
        }
        return !isCommitted;
    }

    public RunningOperation snapshot() {
        return new RunningOperation(
                kind.on(node.name()),
                kind.id(),
                node.name(),
                description,
                requestedBy,
                startedAtMs,
                isCancelled() ? "cancelled; cleaning up" : phase,
                isCancellable());
    }
}
