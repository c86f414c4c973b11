package io.quorate.agent.feature.upgrade;

import io.quorate.agent.core.decision.operator.DelayedElection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.operations.OperationHandle;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade.NewSystem;
import io.quorate.agent.feature.upgrade.model.OfflineRestore;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.datadir.PendingRestore;
import io.quorate.common.OperationKind;
import io.quorate.common.Remark;
import io.quorate.consensus.command.ClusterCommand.ReplaceDatabase;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Replaces the cluster's data while no node can become primary. As in {@link DataReplacement}, one Raft log entry
 * decides. Before it, the restore gives way to any primary that starts. After it, this node installs the new data, even
 * if its agent or host is restarted in between.
 */
public final class RestoreWithoutPrimary implements AutoCloseable {

    private static final Duration POLL = Duration.ofMillis(100);
    /** Limits each wait for another node's lease to end, for the control loop, and for the new primary. */
    private static final Duration WAIT_LIMIT = Duration.ofMinutes(2);

    private final NodeId self;
    private final ClusterLog log;
    private final Supplier<ClusterView> views;
    private final RunningOperations operations;
    private final OfflineRestore files;
    private final Function<Runnable, CompletableFuture<?>> loop;
    private final ReplacementProposer proposer;
    /** Runs both the requests and {@link #settle}, so that they never overlap. */
    private final TaskRunner thread = new TaskRunner(Task.OFFLINE_RESTORE, this::settle);

    /** The state in which the running restore began, until it reaches its point of no return. */
    private volatile Optional<ClusterState> began = Optional.empty();

    /**
     * Creates the service, and completes a restore that an earlier agent has begun.
     *
     * @param loop runs a task as an operation of the control loop. Its future may complete without running the task
     */
    public RestoreWithoutPrimary(
            NodeId self,
            ClusterLog log,
            Supplier<ClusterView> views,
            Proposals proposals,
            RunningOperations operations,
            OfflineRestore files,
            Function<Runnable, CompletableFuture<?>> loop) {
        this.self = self;
        this.log = log;
        this.views = views;
        this.operations = operations;
        this.files = files;
        this.loop = loop;
        this.proposer = new ReplacementProposer(log, proposals);
        log.subscribe(applied -> began.flatMap(before -> overtaken(before, applied.state()))
                .ifPresent(cause -> operations.cancelAll("because " + cause)));
        thread.runSoon();
    }

    /** Returns what has ended the situation in which the operator confirmed the restore. */
    private static Optional<String> overtaken(ClusterState before, ClusterState now) {
        if (!now.systemIdentifier().equals(before.systemIdentifier())) {
            return Optional.of("another restore has replaced the cluster's data");
        }
        if (!now.sync().map(SyncReplication::epoch).equals(before.sync().map(SyncReplication::epoch))) {
            return now.sync().map(record -> record.holder() + " has become primary");
        }
        return now.switchover().map(pending -> "a failover to " + pending.to() + " was requested");
    }

    /**
     * Works like {@link DataReplacement#run}.
     *
     * @param checked the state in which the preconditions of the request held
     */
    CompletableFuture<ActionResult<Findings>> run(
            Replacement order, ClusterState checked, boolean isDryRun, String requestedBy, Consumer<String> phases) {
        return operations.track(
                isDryRun ? OperationKind.REPLACEMENT_CHECK : OperationKind.RESTORE,
                (isDryRun ? "dry run of the " : "") + order.description() + " without a primary",
                requestedBy,
                phases,
                entry -> CompletableFuture.supplyAsync(
                        () -> isDryRun
                                ? entry.interruptibly(() -> files.prepare(
                                        order, checked.systemIdentifier().orElseThrow(), true, entry::phase))
                                : restore(new Request(order, checked, views.get(), requestedBy, entry)),
                        task -> {
                            if (!thread.execute(task)) {
                                throw new RejectedExecutionException("the agent is shutting down");
                            }
                        }));
    }

    private record Request(
            Replacement order, ClusterState checked, ClusterView view, String requestedBy, OperationHandle entry) {
        long system() {
            return checked.systemIdentifier().orElseThrow();
        }
    }

    private ActionResult<Findings> restore(Request request) {
        OperationHandle entry = request.entry();
        began = Optional.of(request.checked());
        try {
            Optional<String> earlier = completeEarlier();
            if (earlier.isPresent()) {
                return ActionResult.failed(earlier.get());
            }
            // This also ends an attempt whose outcome is unknown. If that one is accepted, this one is overtaken.
            if (files.discard() instanceof ActionResult.Failed<Void> failed) {
                return ActionResult.failed("could not " + failed.reason());
            }
            ActionResult<Findings> prepared =
                    entry.interruptibly(() -> files.prepare(request.order(), request.system(), false, entry::phase));
            if (!(prepared instanceof ActionResult.Done<Findings> done)) {
                return prepared;
            }
            entry.phase("stopping PostgreSQL");
            AtomicReference<ActionResult<Findings>> result =
                    new AtomicReference<>(ActionResult.failed("the agent could not begin the restore within "
                            + WAIT_LIMIT.toSeconds() + " s: see 'clusterctl status' for what this node is doing"));
            CompletableFuture<Void> ran = new CompletableFuture<>();
            boolean _ = await(() -> {
                runYielding(request, () -> {
                    ran.complete(null);
                    result.set(replace(request, done.value()));
                });
                return ran.isDone() || entry.isCancelled();
            });
            ActionResult<Findings> restored = Objects.requireNonNull(result.get());
            return restored instanceof ActionResult.Done<Findings> ? awaitPrimary(entry, restored) : restored;
        } finally {
            began = Optional.empty();
            thread.runSoon();
        }
    }

    /** Installs data that the Raft log has already accepted, and returns why no other restore may then begin. */
    private Optional<String> completeEarlier() {
        ActionResult<Optional<PendingRestore>> read = files.pending();
        if (read instanceof ActionResult.Failed<Optional<PendingRestore>> failed) {
            return Optional.of("could not " + failed.reason());
        }
        return ((ActionResult.Done<Optional<PendingRestore>>) read)
                .value()
                .filter(pending -> isAccepted(pending) && !files.isLost(pending))
                .map(pending -> install() instanceof ActionResult.Failed<Void> failed
                        ? "the cluster has switched to the data of an earlier restore, but the agent could not "
                                + failed.reason() + "; correct that, and the agent completes that restore. To give its"
                                + " data up, restore on another node, or move its directory away first"
                        : "an interrupted restore has just been completed: run 'clusterctl wait --for primary'");
    }

    /** Runs a step on the operation thread, and cancels the restore if a failover needs this node meanwhile. */
    private void runYielding(Request request, Runnable step) {
        boolean isInPlace = files.isInPlace(request.order());
        DelayedElection election =
                new DelayedElection(self, request.view(), views.get().seen(self).filter(own -> !isInPlace));
        CompletableFuture<?> running = loop.apply(step);
        while (!running.isDone() && !Thread.currentThread().isInterrupted()) {
            if (began.isPresent()) {
                election.in(views.get()).ifPresent(cause -> operations.cancelAll("because " + cause));
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
        running.join();
    }

    /** Creates, records and installs the new data. Runs on the operation thread, so that no rule starts the server. */
    private ActionResult<Findings> replace(Request request, Findings prepared) {
        OperationHandle entry = request.entry();
        entry.phase(request.order().work());
        ActionResult<NewSystem> created =
                entry.interruptibly(() -> files.create(request.order(), request.system(), prepared));
        if (created instanceof ActionResult.Failed<NewSystem> failed) {
            return ActionResult.failed(failed.reason());
        }
        NewSystem system = ((ActionResult.Done<NewSystem>) created).value();
        entry.phase("recording the new data in the Raft log");
        Optional<String> failure = record(request, system);
        if (failure.isPresent()) {
            return ActionResult.failed(failure.get());
        }
        if (files.install() instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.failed("the cluster has switched to the new data, but the agent could not "
                    + failed.reason() + "; it keeps trying");
        }
        return ActionResult.done(system.recovered().map(prepared::with).orElse(prepared));
    }

    /**
     * Proposes the new data, and returns the reason if it was not recorded. Nodes that fail to start may hold the lease in
     * turn, so the proposal waits for a gap. It names the next epoch, so it is rejected if any primary could have
     * acknowledged a write since the state that was checked.
     */
    private Optional<String> record(Request request, NewSystem system) {
        AtomicReference<Optional<String>> failure =
                new AtomicReference<>(Optional.of("another node has held the lease for " + WAIT_LIMIT.toSeconds()
                        + " s, and may be about to become primary"));
        boolean _ = await(() -> {
            ClusterState state = log.applied().state();
            Optional<String> cause = overtaken(request.checked(), state).or(request.entry()::cancellation);
            if (cause.isPresent()) {
                failure.set(cause.map(what -> "the new data was not used, because " + what));
                return true;
            }
            if (state.lease().isPresent()) {
                return false;
            }
            began = Optional.empty();
            Epoch epoch = state.lastEpoch().next();
            if (!request.entry().commit()) {
                return false;
            }
            if (files.markProposed(system.after(), epoch) instanceof ActionResult.Failed<Void> failed) {
                failure.set(Optional.of("could not " + failed.reason()));
                return true;
            }
            ReplacementProposer.Outcome outcome = proposer.record(new ReplaceDatabase(
                    new DatabaseReplacement(
                            self, epoch, system.before(), system.after(), system.majorVersion(), request.requestedBy()),
                    Optional.of(OfflineRestore.incarnationOf(system.after()))));
            if (outcome instanceof ReplacementProposer.Outcome.Refused refused) {
                failure.set(Optional.of("the cluster rejected the new data: " + refused.reason()));
                return !log.applied().state().lastEpoch().equals(epoch);
            }
            failure.set(
                    outcome instanceof ReplacementProposer.Outcome.Recorded
                            ? Optional.empty()
                            : Optional.of(
                                    "could not determine whether the cluster has switched to the new data: check the outcome with 'clusterctl status'"));
            return true;
        });
        return Objects.requireNonNull(failure.get());
    }

    private ActionResult<Findings> awaitPrimary(OperationHandle entry, ActionResult<Findings> restored) {
        entry.phase("starting PostgreSQL");
        Supplier<Optional<NodeStatus>> own = () -> views.get().fresh(self);
        return await(() -> own.get().filter(NodeStatus::acceptsWrites).isPresent())
                ? restored
                : ActionResult.failed(
                        "the cluster has switched to the new data, but PostgreSQL does not accept connections yet: "
                                + own.get()
                                        .flatMap(status -> status.remarks().cause())
                                        .map(Remark::text)
                                        .orElse("see 'clusterctl status'"));
    }

    /** Returns false if the condition does not hold in time, or the agent is shutting down. */
    private static boolean await(BooleanSupplier condition) {
        long end = System.nanoTime() + WAIT_LIMIT.toNanos();
        try {
            while (!condition.getAsBoolean()) {
                if (System.nanoTime() - end > 0) {
                    return false;
                }
                Thread.sleep(POLL.toMillis());
            }
            return true;
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /**
     * Installs or discards the data of a restore that has ended early. Proposed data is kept until the Raft log has reached
     * its epoch, because only then is the proposal either applied or void. Returns true if there is no such data.
     */
    private boolean settle() throws IOException {
        Optional<PendingRestore> found = valueOf(files.pending());
        if (found.isEmpty()) {
            return true;
        }
        // Read this first: the Raft log may accept the data at any moment before it has reached that epoch.
        boolean isDecided =
                log.applied().state().lastEpoch().compareTo(found.get().epoch()) >= 0;
        if (isAccepted(found.get())) {
            require(install());
        } else if (isDecided) {
            require(files.discard());
        }
        return false;
    }

    /** Returns true if the Raft log has accepted the data, and the data is not installed yet. */
    private boolean isAccepted(PendingRestore pending) {
        return log.applied().state().systemIdentifier().equals(Optional.of(pending.system()))
                && !files.isInstalled(pending);
    }

    private ActionResult<Void> install() {
        AtomicReference<ActionResult<Void>> installed = new AtomicReference<>(
                ActionResult.failed("install the restored data yet: this node is busy or paused"));
        loop.apply(() -> installed.set(files.install())).join();
        return Objects.requireNonNull(installed.get());
    }

    private static <T> T valueOf(ActionResult<T> result) throws IOException {
        require(result);
        return ((ActionResult.Done<T>) result).value();
    }

    private static <T> void require(ActionResult<T> result) throws IOException {
        if (result instanceof ActionResult.Failed<T> failed) {
            throw new IOException("could not " + failed.reason());
        }
    }

    @Override
    public void close() {
        thread.close();
    }
}
