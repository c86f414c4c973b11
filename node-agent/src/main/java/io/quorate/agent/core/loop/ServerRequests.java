package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.operations.OperationHandle;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Rebuilder;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.core.server.Upstream;
import io.quorate.common.CloneOptions;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks an operator's request for this node's server, one request at a time. The node's rule table decides when the
 * request starts, and this class completes the caller's future. Confined to the loop thread.
 */
final class ServerRequests {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
    /**
     * How long a reinit request may wait to start. The primary removes a synchronous standby in several steps, each of
     * which may have to be retried.
     */
    private static final Duration REINIT_START_TIMEOUT = Duration.ofMinutes(1);

    /**
     * How long a restarted server may take to serve clients. This normally takes seconds, unless a repair is needed
     * that takes longer than any caller waits.
     */
    private static final Duration RETURN_TIMEOUT = Duration.ofMinutes(1);

    /**
     * How long the checkpoint may go without progress. The limit for the stop also counts only time without progress.
     */
    private static final Duration CHECKPOINT = Duration.ofMinutes(1);

    private static final Duration STOP = Duration.ofMinutes(1);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);

    private static final Set<OperationCode> HAVE_OWN_LIMIT = Set.of(OperationCode.START, OperationCode.PROMOTE);

    private final LoopMemory memory;
    private final Stopwatch waiting;
    private final Stopwatch returning;
    private Optional<CompletableFuture<ActionResult<List<PendingRestart>>>> pendingResult = Optional.empty();
    private Optional<Lsn> replayed = Optional.empty();
    private boolean isComingBack;
    private boolean isToBeCloned;
    private Optional<Reinit> reinit = Optional.empty();
    /** The reinit whose clone is running. A later request may already be pending. */
    private Optional<Reinit> cloning = Optional.empty();

    private Optional<Runnable> whileDown = Optional.empty();
    private Epoch epoch = Epoch.NONE;

    /**
     * A reinit that is registered as an operation.
     *
     * @param end completes when the clone has ended, or the request has failed before it
     */
    record Reinit(
            CloneOptions options, OperationHandle entry, CompletableFuture<ActionResult<List<PendingRestart>>> end) {
        /** Runs the clone on the operation thread. A cancellation has changed nothing, and so is no failure of the node. */
        ActionResult<Void> run(Supplier<ActionResult<Void>> clone) {
            ActionResult<Void> result = entry.interruptibly(clone);
            return entry.isCancelled() ? ActionResult.done() : result;
        }

        /** Passes the point of no return, or else interrupts the calling thread and returns false. */
        boolean commit() {
            if (!entry.commit()) {
                Thread.currentThread().interrupt();
            }
            return !entry.isCancelled();
        }
    }

    ServerRequests(LoopMemory memory, LongSupplier nanoTime) {
        this.memory = memory;
        this.waiting = new Stopwatch(nanoTime);
        this.returning = new Stopwatch(nanoTime);
    }

    void submit(ServerRequest request, CompletableFuture<ActionResult<List<PendingRestart>>> future) {
        if (pendingResult.isPresent()) {
            future.complete(ActionResult.failed(
                    reinit.map(other -> other.entry().snapshot().refusal())
                            .orElse("a previous request for this server is still in progress")));
            return;
        }
        pendingResult = Optional.of(future);
        memory.setRequest(request);
        waiting.restart();
    }

    void submit(Reinit request) {
        boolean isFree = pendingResult.isEmpty();
        CompletableFuture<ActionResult<List<PendingRestart>>> begun = new CompletableFuture<>();
        CompletableFuture<Void> _ = begun.thenAccept(result -> {
            if (result instanceof ActionResult.Failed) {
                request.end().complete(result);
            }
        });
        submit(ServerRequest.REINIT, begun);
        reinit = isFree ? Optional.of(request) : reinit;
    }

    /** Ends a cancelled reinit that has not started. One that has started is interrupted instead. */
    void withdraw(Reinit request) {
        if (reinit.equals(Optional.of(request)) && memory.view().request() == ServerRequest.REINIT) {
            complete(ActionResult.failed("cancelled"));
        }
    }

    /** Requests a restart with a task that runs on the operation thread between the stop and the start. */
    void submitRestart(Runnable meanwhile, CompletableFuture<ActionResult<List<PendingRestart>>> future) {
        boolean isFree = pendingResult.isEmpty();
        submit(ServerRequest.RESTART, future);
        whileDown = isFree ? Optional.of(meanwhile) : whileDown;
    }

    /** Requests that a restore without a primary run on the operation thread. */
    void submitRestore(Runnable restore, CompletableFuture<ActionResult<List<PendingRestart>>> future) {
        whileDown = pendingResult.isEmpty() ? Optional.of(restore) : whileDown;
        submit(ServerRequest.RESTORE, future);
    }

    /** Returns the operation for {@link #submitRestore}. The task reports its own result. */
    Supplier<ActionResult<Void>> restoring() {
        Runnable restore = whileDown.orElseThrow();
        markStarted();
        return () -> {
            restore.run();
            return ActionResult.done();
        };
    }

    /** Records that the rule table has started the request. */
    void markStarted() {
        memory.setRequest(ServerRequest.NONE);
        waiting.stop();
    }

    /**
     * Returns the operation that stops the server for a restart. It must run on the operation thread. A task that runs
     * while the server is down may replace the data, so a promotion always follows it.
     *
     * @param mayStop called after the checkpoint; false leaves the server running
     * @param acceptsNoLogin whether every login fails, in which case a failed checkpoint does not prevent the stop
     */
    Supplier<ActionResult<Void>> stopping(PostgresServer server, BooleanSupplier mayStop, boolean acceptsNoLogin) {
        Optional<Runnable> meanwhile = whileDown;
        whileDown = Optional.empty();
        if (meanwhile.isPresent()) {
            memory.requirePromotion();
        }
        Optional<RestartSteps> steps = server.restartSteps()
                .filter(any -> memory.view().servedPosition().isPresent());
        return () -> {
            ActionResult<Void> stopped = stop(server, steps, mayStop, acceptsNoLogin);
            if (stopped instanceof ActionResult.Done<Void>) {
                meanwhile.ifPresent(Runnable::run);
            }
            return stopped;
        };
    }

    /**
     * Continues the restart of a server that is already down, and not because this request stopped it. Returns false if
     * the restart has a task, which relies on a clean shutdown.
     */
    boolean skipStop() {
        memory.requirePromotion();
        memory.clearFailure();
        isComingBack = whileDown.isEmpty();
        return isComingBack;
    }

    /**
     * Runs a checkpoint and stops the server. A server that does not shut down cleanly is killed, because it will be
     * restarted anyway.
     */
    private static ActionResult<Void> stop(
            PostgresServer server, Optional<RestartSteps> steps, BooleanSupplier mayStop, boolean acceptsNoLogin) {
        if (server.checkpoint(CHECKPOINT) instanceof ActionResult.Failed<Void> failed && !acceptsNoLogin) {
            return failed;
        }
        if (!mayStop.getAsBoolean()) {
            return ActionResult.failedBeforeStart("interrupted");
        }
        ActionResult<WalPosition> stop = steps.isPresent() ? steps.get().stopForRestart(STOP) : server.stopFast(STOP);
        return stop instanceof ActionResult.Failed<WalPosition> failed && !server.kill(KILL_TIMEOUT)
                ? ActionResult.failed(failed.reason())
                : ActionResult.done();
    }

    /**
     * Returns the operation that rebuilds this node. For a reinit request, the requester is notified as soon as nothing
     * prevents the clone. An unresponsive server is killed at that point, because it cannot be stopped and its data is
     * no longer needed.
     *
     * @param mayBegin called after the checks; if it returns false, it must have interrupted the thread
     */
    Supplier<ActionResult<Void>> cloning(
            PostgresServer server, NodeView view, LoopExecutor wake, Duration limit, BooleanSupplier mayBegin) {
        Upstream upstream = Upstream.of(view.state(), view.others());
        ClusterView cluster = new ClusterView(view.state(), view.others(), SeenStatus.FRESH);
        ServerObservation observation = view.server();
        Optional<Rebuilder> rebuilder = server.rebuilder();
        if (memory.view().request() != ServerRequest.REINIT) {
            Runnable begins = () -> {
                var _ = mayBegin.getAsBoolean();
            };
            return () -> rebuilder.isPresent()
                    ? rebuilder.get().rebuild(cluster, Optional.empty(), limit, begins)
                    : server.cloneFrom(upstream, limit, begins);
        }
        markStarted();
        isToBeCloned = true;
        boolean isResponsive =
                observation.process() == ServerProcess.IN_RECOVERY || observation.process() == ServerProcess.DOWN;
        Optional<Reinit> registered = reinit;
        cloning = registered;
        Runnable begins = () -> {
            if (mayBegin.getAsBoolean() && registered.map(Reinit::commit).orElse(true)) {
                var _ = isResponsive || server.kill(KILL_TIMEOUT);
                wake.post(() -> begun(ActionResult.done()));
            }
        };
        Optional<CloneOptions> request =
                Optional.of(registered.map(Reinit::options).orElse(CloneOptions.DEFAULT));
        Supplier<ActionResult<Void>> clone = () -> rebuilder.isPresent()
                ? rebuilder.get().rebuild(cluster, request, limit, begins)
                : server.cloneFrom(upstream, limit, begins);
        return () -> registered.isPresent() ? registered.get().run(clone) : clone.get();
    }

    /** Completes a reinit request when the clone has started, or has failed before it could start. */
    private void begun(ActionResult<Void> result) {
        if (isToBeCloned) {
            isToBeCloned = false;
            complete(withoutValue(result));
        }
    }

    /** Returns true if the running clone belongs to a cancelled reinit, and so has changed nothing. */
    boolean isCloneCancelled() {
        return cloning.filter(running -> running.entry().isCancelled()).isPresent();
    }

    /** Records the end of a clone. */
    void cloned(ActionResult<Void> result) {
        begun(result);
        cloning.ifPresent(ended -> ended.end()
                .complete(ended.entry().isCancelled() ? ActionResult.failed("cancelled") : withoutValue(result)));
        cloning = Optional.empty();
    }

    private static ActionResult<List<PendingRestart>> withoutValue(ActionResult<Void> result) {
        return result instanceof ActionResult.Failed<Void> failed
                ? ActionResult.failed(failed.reason())
                : ActionResult.done(List.of());
    }

    /**
     * Records the result of the stop. After a successful stop, the request completes when the server is running again.
     */
    void stopped(ActionResult<Void> result) {
        if (result instanceof ActionResult.Failed<Void> failed) {
            complete(ActionResult.failed("could not stop PostgreSQL: " + failed.reason()));
        } else {
            isComingBack = true;
        }
    }

    /**
     * Completes the pending request if it has succeeded, failed or timed out. A request was checked for safety under
     * one primary, so it is not started after the primary has changed.
     *
     * @param observation an observation taken after the last finished operation
     * @param last the latest epoch
     */
    void update(ServerObservation observation, Epoch last) {
        boolean isStale =
                !last.equals(epoch) && waiting.isRunning() && memory.view().request() != ServerRequest.RELOAD;
        epoch = last;
        if (isStale) {
            complete(ActionResult.failed("the primary changed before the request could start"));
            return;
        }
        trackReturn(observation);
        Duration limit = memory.view().request() == ServerRequest.REINIT ? REINIT_START_TIMEOUT : START_TIMEOUT;
        if (waiting.elapsed().compareTo(limit) > 0) {
            complete(ActionResult.failed(
                    "the request could not start within " + limit.toSeconds() + " s" + currentOperationSuffix()));
        } else if (isComingBack && isBack(observation)) {
            complete(ActionResult.done(List.of()));
        } else if (isComingBack && memory.failure().isPresent()) {
            complete(ActionResult.failed("PostgreSQL was stopped and could not be started again: "
                    + memory.failure().orElseThrow().text()));
        } else if (returning.elapsed().compareTo(RETURN_TIMEOUT) > 0) {
            complete(ActionResult.failed(describeNotReady(observation) + " after " + RETURN_TIMEOUT.toSeconds() + " s"
                    + currentOperationSuffix()));
        }
    }

    /**
     * Tracks how long the restarted server has failed to come back. Starts and promotions are excluded because they
     * have their own limits, and so is WAL replay, because a standby streams only after it.
     */
    private void trackReturn(ServerObservation observation) {
        Optional<OperationCode> operation = memory.view().operation().map(Operation::code);
        boolean isStarting = (observation.process() == ServerProcess.DOWN && operation.isPresent())
                || operation.filter(HAVE_OWN_LIMIT::contains).isPresent();
        boolean isReplaying = !observation.receiver().isStreaming()
                && observation.replayLsn().isPresent()
                && !observation.replayLsn().equals(replayed);
        replayed = observation.replayLsn().or(() -> replayed);
        returning.track(isComingBack && !isStarting && !isReplaying);
    }

    private String currentOperationSuffix() {
        return memory.view().operation().map(other -> ": " + other.text()).orElse("");
    }

    private static String describeNotReady(ServerObservation observation) {
        return switch (observation.process()) {
            case PRIMARY -> "PostgreSQL was restarted, but still does not accept connections";
            case IN_RECOVERY -> "PostgreSQL was restarted, but is still not streaming";
            case SLOW_PRIMARY, SLOW_STANDBY -> "PostgreSQL was restarted, but still responds slowly";
            case REFUSING, REFUSING_PRIMARY -> "PostgreSQL was restarted, but still refuses the agent's connections";
            case DOWN, STARTING, UNRESPONSIVE, DISPLACED, FOREIGN -> "PostgreSQL was stopped, and is still not running";
        };
    }

    private boolean isBack(ServerObservation observation) {
        boolean serves = observation.process() == ServerProcess.PRIMARY
                || observation.receiver().isStreaming();
        return serves && memory.fitness().exclusion().isAdmissionDone(observation);
    }

    void complete(ActionResult<List<PendingRestart>> result) {
        markStarted();
        reinit = Optional.empty();
        whileDown = Optional.empty();
        isComingBack = false;
        returning.stop();
        pendingResult.ifPresent(future -> future.complete(result));
        pendingResult = Optional.empty();
    }
}
