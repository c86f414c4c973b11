package io.quorate.agent.core.loop;

import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.loop.StandbyActions.Runner;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Stops this node's server permanently, as soon as no other operation is running. Confined to the loop thread. */
final class StopActions {
    /**
     * The operations that a stop aborts. They may take long, lose nothing when aborted, and are started again by the
     * next agent.
     */
    private static final Set<OperationCode> ABORTED_OPERATIONS = Set.of(OperationCode.CLONE, OperationCode.START);

    private static final StopLimit CLUSTER_STOP = StopLimit.withoutProgress(Duration.ofMinutes(1));

    private final NodeParts parts;
    private final LoopMemory memory;
    private final BlockingProposals proposals;
    private final Supplier<Map<NodeId, SeenStatus>> statuses;
    private final ReportTolerance tolerance;
    private final Runnable onStopped;
    private final Operations operations;
    private final LoopExecutor wake;
    private final Runner runner;
    private final DetachOperation detach;
    private Optional<StopOperation.Request> request = Optional.empty();
    private boolean isDone;
    private boolean isClusterStopped;

    /**
     * Creates the actions.
     *
     * @param statuses supplies the statuses of all nodes, including this one
     * @param onStopped runs when the server has stopped, because the loop may have observed it running just before
     */
    StopActions(
            NodeParts parts,
            LoopMemory memory,
            BlockingProposals proposals,
            Supplier<Map<NodeId, SeenStatus>> statuses,
            ReportTolerance tolerance,
            Runnable onStopped,
            Operations operations,
            LoopExecutor wake,
            Runner runner) {
        this.parts = parts;
        this.memory = memory;
        this.proposals = proposals;
        this.statuses = statuses;
        this.tolerance = tolerance;
        this.onStopped = onStopped;
        this.operations = operations;
        this.wake = wake;
        this.runner = runner;
        this.detach = new DetachOperation(
                parts.server(),
                parts.processes(),
                proposals::propose,
                () -> parts.log().applied().state().release().isPresent(),
                onStopped);
    }

    /** Requests the stop. This is called at most once per agent process. */
    void requestStop(StopOperation.Request stopRequest) {
        request = Optional.of(stopRequest);
        memory.stopping();
        if (parts.isWitness()) {
            complete(stopRequest);
            return;
        }
        operations.abortIfAbortable();
        abortLongOperation();
        memory.view().operation().ifPresent(name -> stopRequest.report("operation in progress: " + name.text()));
    }

    /** Aborts a long operation and returns true, if the cluster has been stopped since the last call. */
    boolean interruptForClusterStop(ClusterState state) {
        boolean isNew = state.pause().isStopped() && !isClusterStopped;
        isClusterStopped = state.pause().isStopped();
        if (isNew) {
            abortLongOperation();
        }
        return isNew;
    }

    private void abortLongOperation() {
        if (memory.view()
                .operation()
                .map(Operation::code)
                .filter(ABORTED_OPERATIONS::contains)
                .isPresent()) {
            operations.abort();
        }
    }

    /** Shuts the server down for a stop or a demotion of the whole cluster, or for a failover. The agent keeps running. */
    boolean shutDownWithCluster(NodeView view) {
        Consumer<Operation> phase = current -> wake.post(() -> memory.describeOperation(current));
        Consumer<String> report = what -> parts.journal()
                .note(Note.requested(
                        view.state().lastEpoch(), what, view.state().pause().requestedBy()));
        StopOperation.Request stopRequest = new StopOperation.Request(
                new Stopwatch(parts.nanoTime()), CLUSTER_STOP, report, new CompletableFuture<>());
        StopOperation stop =
                new StopOperation(parts, proposals, view, statuses, tolerance, stopRequest, phase, onStopped);
        return runner.run(OperationCode.STOP.operation(), false, stop::runWithCluster, result -> {});
    }

    /** Returns true if no server process is left and none may be started. */
    boolean isDone() {
        return isDone;
    }

    boolean perform(NodeView view) {
        StopOperation.Request stopRequest = request.orElseThrow();
        Consumer<Operation> phase = current -> wake.post(() -> memory.describeOperation(current));
        StopOperation stop =
                new StopOperation(parts, proposals, view, statuses, tolerance, stopRequest, phase, onStopped);
        return runner.run(OperationCode.STOP.operation(), false, stop::run, result -> {
            if (result instanceof ActionResult.Done<Void>) {
                parts.clock().end();
                var _ = parts.guard().markNoLease();
                complete(stopRequest);
            }
        });
    }

    /** Detaches the data directory from the cluster. If the detachment is cancelled, the server restarts in place. */
    boolean detach(NodeView view) {
        ClusterRelease release = view.state().release().orElseThrow();
        memory.markRestartInPlace();
        return runner.run(OperationCode.DETACH.operation(), false, () -> detach.run(release), result -> {
            if (result instanceof ActionResult.Done<Boolean> done && done.value()) {
                parts.clock().end();
                var _ = parts.guard().markNoLease();
            }
        });
    }

    private void complete(StopOperation.Request stopRequest) {
        isDone = true;
        stopRequest.completion().complete(null);
    }
}
