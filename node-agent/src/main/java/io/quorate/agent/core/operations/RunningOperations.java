package io.quorate.agent.core.operations;

import io.quorate.agent.core.decision.operator.ClusterOperations;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.decision.operator.OperationConflicts.Conflict;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.common.EventCode;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the long operations of this agent. An entry exists only in memory, so none outlives its agent. No rule of
 * the control loop reads the entries, so none can delay a failover or a fence. This class is thread-safe.
 */
public final class RunningOperations implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RunningOperations.class);
    /** How long an exiting agent waits for the cancelled operations to kill their programs. */
    private static final long CLOSE_TIMEOUT_MS = 500;

    private final NodeId self;
    private final Supplier<ClusterView> views;
    private final Journal journal;
    private final List<OperationHandle> entries = new CopyOnWriteArrayList<>();
    private final Map<OperationKind, Result> results = new ConcurrentHashMap<>();
    /** Interrupting a thread can block on its file I/O, so the control loop leaves that to another thread. */
    private final ExecutorService canceller = Executors.newCachedThreadPool(DaemonThreads.named("operation-cancel"));

    private volatile Runnable onChange = () -> {};

    public RunningOperations(NodeId self, Supplier<ClusterView> views, Journal journal) {
        this.self = self;
        this.views = views;
        this.journal = journal;
    }

    /** Sets the action that runs when an operation begins or ends. It must not block. */
    public void subscribe(Runnable action) {
        onChange = action;
    }

    /** Returns this node's operations. Scheduled work is omitted until its first phase, because it may find nothing to do. */
    public List<RunningOperation> list() {
        return entries.stream()
                .map(OperationHandle::snapshot)
                .filter(RunningOperations::isListed)
                .toList();
    }

    private static boolean isListed(RunningOperation operation) {
        return !operation.requestedBy().isEmpty() || !operation.progress().isEmpty();
    }

    /** The end of an operation, with the reason if it failed or was cancelled. */
    public record Result(RunningOperation operation, Optional<String> failure) {}

    /** Returns the last result of each kind. A kind that is running again is omitted, because its result is outdated. */
    public List<Result> results() {
        List<String> running = list().stream().map(RunningOperation::id).toList();
        return results.values().stream()
                .filter(result -> !running.contains(result.operation().id()))
                .toList();
    }

    private void keepResult(OperationHandle entry, ActionResult<?> result) {
        Optional<String> failure = result instanceof ActionResult.Failed<?> failed
                ? Optional.of(entry.cancellation().orElse(failed.reason()))
                : Optional.empty();
        // Only the client knows the result of a rolling restart.
        if (entry.kind != OperationKind.ROLLING_RESTART && (failure.isPresent() || isListed(entry.snapshot()))) {
            results.put(entry.kind, new Result(entry.snapshot(), failure));
        }
    }

    /** Returns this node's operations of one kind, oldest first. */
    public List<OperationHandle> of(OperationKind kind) {
        return entries.stream().filter(entry -> entry.kind == kind).toList();
    }

    /** Returns the refusals for an operation on this node. Unlike this node's published status, its entries are current. */
    public List<String> refusals(OperationKind kind) {
        Stream<RunningOperation> others = ClusterOperations.of(views.get()).stream()
                .filter(each -> !each.node().equals(self.name()));
        return OperationConflicts.refusals(
                Stream.concat(entries.stream().map(OperationHandle::snapshot), others)
                        .toList(),
                kind,
                self);
    }

    /** Works like {@link #track} for work that blocks. A cancellation interrupts the executor's thread. */
    public <T> CompletableFuture<ActionResult<T>> run(
            OperationKind kind,
            String description,
            String requestedBy,
            Consumer<String> phases,
            Executor executor,
            Function<OperationHandle, ActionResult<T>> work) {
        return track(
                kind,
                description,
                requestedBy,
                phases,
                entry -> CompletableFuture.supplyAsync(() -> entry.interruptibly(() -> work.apply(entry)), executor));
    }

    /**
     * Starts an operation unless another one conflicts with it, and lists it until its future completes. The result of an
     * operator's request is recorded in the event log.
     *
     * @param description a noun phrase without an article
     * @param requestedBy empty for scheduled work
     * @param phases receives each phase
     * @return a future that never completes exceptionally
     */
    public <T> CompletableFuture<ActionResult<T>> track(
            OperationKind kind,
            String description,
            String requestedBy,
            Consumer<String> phases,
            Function<OperationHandle, CompletableFuture<ActionResult<T>>> work) {
        OperationHandle entry = new OperationHandle(self, kind, description, requestedBy, requiredLease(kind), phases);
        List<String> refusals = add(entry);
        if (!refusals.isEmpty()) {
            return CompletableFuture.completedFuture(end(entry, ActionResult.failed(String.join("; ", refusals))));
        }
        cancelIf(
                other -> conflict(kind, other, Conflict.CANCELS),
                "because of " + entry.snapshot().summary());
        onChange.run();
        return CompletableFuture.completedFuture(entry).thenCompose(work).handle((result, bug) -> {
            if (bug != null) {
                LOG.atError().setCause(bug).log("the {} failed with an unexpected exception", description);
            }
            ActionResult<T> outcome = bug == null ? result : ActionResult.failed("internal error: " + bug);
            keepResult(entry, outcome);
            return end(entry, outcome);
        });
    }

    private synchronized List<String> add(OperationHandle entry) {
        List<String> refusals = refusals(entry.kind);
        if (refusals.isEmpty()) {
            entries.add(entry);
        }
        return refusals;
    }

    private <T> ActionResult<T> end(OperationHandle entry, ActionResult<T> result) {
        entries.remove(entry);
        onChange.run();
        ActionResult<T> reported = result;
        if (!(result instanceof ActionResult.Failed<T> failed)) {
            // Only the client knows whether a rolling restart was complete. Each of its steps has an event of its own.
            String outcome = entry.kind == OperationKind.ROLLING_RESTART ? " ended" : " succeeded";
            note(entry, EventCode.REQUEST_SUCCEEDED, "the " + entry.description + outcome);
        } else if (entry.isCancelled()) {
            reported = ActionResult.failed(entry.cancellation().orElseThrow());
            note(entry, EventCode.REQUEST_CANCELLED, entry.cancellation().orElseThrow());
        } else {
            note(entry, EventCode.REQUEST_FAILED, "the " + entry.description + " failed: " + failed.reason());
        }
        entry.ended.complete(null);
        return reported;
    }

    private void note(OperationHandle entry, EventCode code, String what) {
        boolean isRequested = !entry.requestedBy.isEmpty() && entry.kind != OperationKind.REPLACEMENT_CHECK;
        if (isRequested || entry.isCancelledByOperator()) {
            journal.note(
                    new Note(views.get().state().lastEpoch(), "", what, List.of(code.asFact()), entry.requestedBy));
        }
    }

    /**
     * Cancels this node's operations of one kind for an operator.
     *
     * @return the reason if none could be cancelled
     */
    public Optional<String> cancel(OperationKind kind, String requestedBy) {
        List<OperationHandle> all = of(kind);
        if (all.isEmpty()) {
            return Optional.of("no operation " + kind.on(self.name()) + " is in progress: see 'clusterctl events'");
        }
        List<OperationHandle> cancelled = all.stream()
                .filter(entry -> entry.cancel("by " + requestedBy, true))
                .toList();
        onChange.run();
        return cancelled.isEmpty() ? Optional.of(all.get(0).snapshot().tooLate()) : Optional.empty();
    }

    /**
     * Cancels the operations that the cluster has overtaken. The control loop calls this method in every iteration, and
     * it never blocks.
     *
     * @param mayWrite false once this node is fenced, even if it has not yet learned that its lease has ended
     */
    public void update(boolean mayWrite) {
        if (entries.isEmpty()) {
            return;
        }
        ClusterView view = views.get();
        // The switchover for a full disk is never refused, and a coordinator may have had an outdated status.
        for (RunningOperation recorded : ClusterOperations.recorded(view)) {
            OperationKind kind = recorded.kind().orElseThrow();
            cancelIf(
                    entry -> conflict(kind, entry, Conflict.REFUSED)
                            || (kind == OperationKind.CLUSTER_STOP && conflict(kind, entry, Conflict.CANCELS)),
                    "because of " + recorded.summary());
        }
        Optional<Epoch> lease = ownLease(view.state()).filter(epoch -> mayWrite);
        cancelIf(
                entry -> conflict(OperationKind.FAILOVER, entry, Conflict.CANCELS)
                        && entry.lease.isPresent()
                        && !entry.lease.equals(lease),
                "because " + self
                        + " is no longer the primary (it was fenced, or a failover or switchover took place)");
    }

    /** Cancels every operation that has not passed its point of no return. Never blocks. */
    public void cancelAll(String cause) {
        cancelIf(entry -> true, cause);
    }

    private void cancelIf(Predicate<OperationHandle> condition, String cause) {
        entries.stream()
                .filter(OperationHandle::isCancellable)
                .filter(condition)
                .forEach(entry -> canceller.execute(() -> entry.cancel(cause, false)));
    }

    private static boolean conflict(OperationKind request, OperationHandle running, Conflict conflict) {
        return OperationConflicts.of(request, running.kind) == conflict;
    }

    /**
     * Returns the lease whose end cancels a new operation. A restore that begins in an epoch that is not established has
     * no primary, and waits for that lease to end.
     */
    private Optional<Epoch> requiredLease(OperationKind kind) {
        ClusterState state = views.get().state();
        boolean isRestore = kind == OperationKind.RESTORE || kind == OperationKind.REPLACEMENT_CHECK;
        return isRestore && state.established().isEmpty() ? Optional.empty() : ownLease(state);
    }

    private Optional<Epoch> ownLease(ClusterState state) {
        return state.lease().filter(lease -> lease.holder().equals(self)).map(Lease::epoch);
    }

    /** Cancels the operations, and records that the results of the others will not be known. */
    @Override
    public void close() {
        cancelAll("because the agent of " + self + " is shutting down");
        CompletableFuture.allOf(entries.stream().map(entry -> entry.ended).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .join();
        entries.forEach(entry -> note(
                entry,
                EventCode.REQUEST_FAILED,
                "the agent shut down during the " + entry.description + ": see 'clusterctl status' for the outcome"));
    }
}
