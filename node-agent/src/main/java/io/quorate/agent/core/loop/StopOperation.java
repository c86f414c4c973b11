package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.CatchUpTime;
import io.quorate.agent.core.decision.RecoverySkip;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.operator.Preflight;
import io.quorate.agent.core.decision.operator.SwitchoverPreflight;
import io.quorate.agent.core.loop.HandOverOperation.Limits;
import io.quorate.agent.core.loop.HandOverOperation.Outcome;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.StoredSentences;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Stops this node's server permanently. A primary first switches over if another node can take over. Otherwise it
 * releases the lease after its server has shut down cleanly, and never before. Runs on the operation thread.
 */
final class StopOperation {
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration SHORT = Duration.ofSeconds(10);
    /**
     * How long to wait for the election and the promotion. Only the requester waits for this, and no decision depends
     * on it.
     */
    private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(10);
    /** How long to wait for the primary to remove this node from its synchronous standbys. */
    private static final Duration SYNC_REMOVAL_TIMEOUT = Duration.ofSeconds(3);

    /**
     * The timeout of the switchover proposal. A response may never come, and the rest of the lease is needed for a
     * clean shutdown.
     */
    private static final Duration PROPOSAL_TIMEOUT = Duration.ofMillis(1500);

    /** How long to wait for a standby to report its WAL position. Every node reports several times in this period. */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

    private static final String NO_MAJORITY_LEFT =
            "the remaining nodes are not a majority: the cluster cannot accept writes until one more node is back";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final NodeParts parts;
    private final BlockingProposals proposals;
    private final NodeView view;
    private final ClusterView cluster;
    private final Supplier<Map<NodeId, SeenStatus>> statuses;
    private final ReportTolerance tolerance;
    private final Request request;
    private final Consumer<Operation> phase;
    private final Runnable stopped;

    /**
     * Creates the operation.
     *
     * @param statuses supplies the latest statuses of all nodes, including this one
     * @param stopped runs when the server has stopped, because the loop may have observed it running just before
     */
    StopOperation(
            NodeParts parts,
            BlockingProposals proposals,
            NodeView view,
            Supplier<Map<NodeId, SeenStatus>> statuses,
            ReportTolerance tolerance,
            Request request,
            Consumer<Operation> phase,
            Runnable stopped) {
        this.parts = parts;
        this.proposals = proposals;
        this.view = view;
        this.cluster = new ClusterView(view.state(), statuses.get(), SeenStatus.FRESH);
        this.statuses = statuses;
        this.tolerance = tolerance;
        this.request = request;
        this.phase = phase;
        this.stopped = stopped;
    }

    /**
     * Stops the server. Fails if a server process is left, or if that cannot be determined. A server that does not
     * belong to the cluster is neither stopped nor fenced.
     */
    ActionResult<Void> run() {
        if (state().isDetached()) {
            // The cluster is detached, so the owner of the data may have started a server on it. Any server that still
            // belongs to the cluster is killed after the agent exits.
            return ActionResult.done();
        }
        if (view.server().process() == ServerProcess.FOREIGN) {
            return ActionResult.done();
        }
        if (view.server().process() == ServerProcess.DOWN && !view.server().isFenceRaised()) {
            // This data directory has never been started for the cluster, and fencing it would take it over.
            request.report("PostgreSQL was not running");
            return ActionResult.done();
        }
        boolean wasRunning = !isDown();
        if (view.server().process().isPrimary() && isHolder()) {
            handOver();
        } else {
            awaitRemovalFromSync();
        }
        if (shutDown() instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.failed(failed.reason());
        }
        request.report(wasRunning ? "PostgreSQL has stopped" : "PostgreSQL was not running");
        if (state().pause().kind() == PauseState.Kind.PAUSED) {
            request.report(
                    state().pause().isStopped()
                            ? "the cluster is stopped: PostgreSQL will not start on this node again until you run 'clusterctl start'"
                            : "the cluster is paused: PostgreSQL will not start on this node again until you run 'clusterctl resume'");
        }
        return fence();
    }

    /** Stops the server as part of a stop of the whole cluster, in which no node takes over. */
    ActionResult<Void> runWithCluster() {
        return shutDown() instanceof ActionResult.Failed<Void> failed ? failed : fence();
    }

    /** Restores the fence. A start by hand must also not empty the unlogged tables of a node that may be elected again. */
    private ActionResult<Void> fence() {
        ActionResult<Void> result = parts.server().restoreFence(SHORT);
        if (RecoverySkip.isAllowed(state(), parts.self())
                && parts.server()
                                .restartSteps()
                                .map(steps -> steps.lockCleanShutdown(SHORT))
                                .orElse(null)
                        instanceof ActionResult.Failed<?> failed) {
            request.report("a start by hand may empty the unlogged tables: could not " + failed.reason());
        }
        return result;
    }

    private boolean isHolder() {
        return state().lease()
                .filter(lease -> lease.holder().equals(parts.self()))
                .isPresent();
    }

    private ClusterState state() {
        return parts.log().applied().state();
    }

    private boolean isDown() {
        return parts.processes().all().isEmpty();
    }

    private void handOver() {
        Optional<Switchover> switchover = pending().or(this::begin);
        if (switchover.isEmpty()) {
            return;
        }
        NodeId to = switchover.get().to();
        long start = parts.nanoTime().getAsLong();
        ActionResult<Outcome> ended = new HandOverOperation(
                        parts,
                        proposals,
                        view,
                        switchover.get(),
                        phase,
                        stopped,
                        false,
                        request.limits(),
                        statuses,
                        tolerance)
                .run();
        Optional<String> obstacle = obstacle(ended);
        if (obstacle.isPresent()) {
            request.report("could not switch over to " + to + ": " + obstacle.get());
        } else if (parts.threads().await(() -> isPrimary(to), POLL_INTERVAL, TAKEOVER_TIMEOUT)) {
            Duration took = Duration.ofNanos(parts.nanoTime().getAsLong() - start);
            request.report("switched over to " + to + " in " + Wording.seconds(took));
        } else {
            request.report("switched over to " + to + ", but its promotion is not confirmed yet");
        }
    }

    private static Optional<String> obstacle(ActionResult<Outcome> ended) {
        if (ended instanceof ActionResult.Failed<Outcome> failed) {
            return Optional.of(failed.reason());
        }
        return ((ActionResult.Done<Outcome>) ended).value() instanceof Outcome.Cancelled cancelled
                ? Optional.of(cancelled.reason())
                : Optional.empty();
    }

    /** Returns the switchover from this node that an operator has already requested, if any. */
    private Optional<Switchover> pending() {
        return state().switchover()
                .filter(switchover -> switchover.kind() == Switchover.Kind.SWITCHOVER)
                .filter(asked -> asked.from().equals(Optional.of(parts.self())));
    }

    private Optional<Switchover> begin() {
        Preflight checked = SwitchoverPreflight.checkAutomatic(cluster, Optional.empty());
        if (checked instanceof Preflight.Refused refused) {
            request.report("no other node can take over: " + String.join("; ", refused.reasons()));
            return Optional.empty();
        }
        if (!isMajorityWithoutThis()) {
            request.report("no other node can take over: " + NO_MAJORITY_LEFT);
            return Optional.empty();
        }
        Switchover next = new Switchover(
                cluster.state().lastSwitchoverId() + 1,
                Switchover.Kind.SWITCHOVER,
                Optional.of(parts.self()),
                ((Preflight.Ready) checked).to(),
                LegacyText.FOR_NODE_STOP,
                StoredSentences.ofSwitchover(ReasonFields.NONE.in(cluster.state()), LegacyText.FOR_NODE_STOP));
        BlockingProposals quickProposals =
                new BlockingProposals(parts.proposals(), parts.log(), parts.threads(), PROPOSAL_TIMEOUT);
        ProposalOutcome outcome = quickProposals.propose(new BeginSwitchover(
                next.id(),
                next.kind(),
                next.from(),
                next.to(),
                next.requestedBy(),
                false,
                ReasonFields.NONE.in(cluster.state())));
        if (!outcome.isApplied()) {
            request.report("could not switch over to " + next.to() + ": the request was not applied to the Raft log: "
                    + outcome);
            return Optional.empty();
        }
        return Optional.of(next);
    }

    private boolean isMajorityWithoutThis() {
        return cluster.state().layout().hasMajority(node -> !node.equals(parts.self()) && cluster.isReachable(node));
    }

    private boolean isPrimary(NodeId node) {
        return state().primary().map(Promotion::holder).filter(node::equals).isPresent();
    }

    /**
     * Waits for the primary to remove this node from its synchronous standbys, so that the stop does not block any
     * commit.
     */
    private void awaitRemovalFromSync() {
        boolean isSynchronous = state().sync()
                .filter(sync -> sync.members().containsKey(parts.self()))
                .isPresent();
        boolean isPrimaryUp = cluster.primary()
                .filter(primary -> !primary.equals(parts.self()))
                .isPresent();
        if (isPrimaryUp && !isMajorityWithoutThis()) {
            request.report(NO_MAJORITY_LEFT);
        }
        if (isSynchronous && isPrimaryUp) {
            boolean isRemoved = parts.threads()
                    .await(
                            () -> state().sync()
                                    .filter(sync -> sync.members().containsKey(parts.self()))
                                    .isEmpty(),
                            POLL_INTERVAL,
                            SYNC_REMOVAL_TIMEOUT);
            if (!isRemoved) {
                request.report(
                        "this node is still a synchronous standby of the primary: commits may block until it is back");
            }
        }
    }

    /**
     * Shuts the server down and releases the lease. A server that is already down still shows where its WAL ends, if it
     * was shut down cleanly.
     */
    private ActionResult<Void> shutDown() {
        boolean isDown = isDown();
        if (view.server().process().isPrimary() && !isDown) {
            phase.accept(OperationCode.STOP.named("stopping the node: checkpoint"));
            // A failed checkpoint only makes the shutdown take longer. The shutdown is still clean.
            StopLimit limit = request.limits().checkpoint();
            var _ = parts.server().checkpoint(limit.time(), limit.start(parts.nanoTime()));
            // After an interrupt the shutdown would fail immediately, and a server whose shutdown fails is killed.
            if (pausePoolsForDemotion() && Thread.currentThread().isInterrupted()) {
                return ActionResult.failed("the agent is shutting down");
            }
        }
        phase.accept(OperationCode.STOP.named("stopping the node: stopping PostgreSQL"));
        StopLimit remaining = request.remaining();
        ActionResult<WalPosition> stop = parts.server().shutDown(remaining.time(), remaining.start(parts.nanoTime()));
        stopped.run();
        if (stop instanceof ActionResult.Failed<WalPosition> failed) {
            return isDown ? ActionResult.done() : kill(failed.reason());
        }
        // Standbys keep receiving the remaining WAL until this returns. They stop receiving when the lease is released.
        var _ = parts.server().stopFast(KILL_TIMEOUT);
        if (!isDown()) {
            return kill("some processes are still running");
        }
        WalPosition end = ((ActionResult.Done<WalPosition>) stop).value();
        release(end);
        return ActionResult.done();
    }

    /** Pauses the connection pools if this shutdown completes a demotion. Returns true if there was a pool to pause. */
    private boolean pausePoolsForDemotion() {
        return state().isDemoting()
                && !state().isLeasePaused()
                && parts.statuses()
                        .pausePools(
                                -view.state().lastEpoch().number(),
                                step -> phase.accept(OperationCode.STOP.named(step)));
    }

    /**
     * Kills the server, as the KILL_SERVER action does. The lease is not released in this case, and expires instead.
     */
    private ActionResult<Void> kill(String reason) {
        boolean isGone = parts.server().kill(KILL_TIMEOUT);
        stopped.run();
        if (!isGone) {
            return ActionResult.failed("could not kill PostgreSQL: " + reason);
        }
        request.report(
                "PostgreSQL did not shut down cleanly and was killed, so its next start will perform crash recovery: "
                        + reason);
        return ActionResult.done();
    }

    /**
     * Returns true if a node that could take over reports that it has all of this primary's WAL. Recording that
     * position in the Raft log proves that a node which has it lacks nothing, and prevents the election of any other
     * node.
     */
    private boolean isHeldElsewhere(WalPosition end) {
        return view.server().process().isPrimary()
                && couldTakeOver().findAny().isPresent()
                && parts.threads().await(() -> isReported(end), POLL_INTERVAL, REPORT_TIMEOUT);
    }

    private boolean isReported(WalPosition end) {
        return couldTakeOver()
                .filter(status -> status.timeline().equals(Optional.of(end.timeline())))
                .flatMap(status -> status.lsn().stream())
                .anyMatch(lsn -> lsn.isAfter(end.lsn()));
    }

    private Stream<NodeStatus> couldTakeOver() {
        return parts.statuses().others().values().stream()
                .filter(SeenStatus::isFresh)
                .map(SeenStatus::status)
                .filter(status -> status.role() == NodeRole.STANDBY
                        && status.notElectable().isEmpty());
    }

    /**
     * Releases the lease if this node still holds it.
     *
     * @param end the end of the WAL. It is recorded only if another node has it; otherwise the epoch's record of
     *     synchronous standbys determines what was acknowledged
     */
    private void release(WalPosition end) {
        Epoch epoch = view.state().lastEpoch();
        if (state().lease().filter(lease -> lease.isHeldBy(parts.self(), epoch)).isEmpty()) {
            return;
        }
        boolean isWithCluster = view.state().pause().isStopped();
        boolean completesDemotion = state().isDemoting()
                && !isWithCluster
                && view.server().process().isPrimary();
        ProposalOutcome outcome = new FinalRelease(parts, proposals, epoch)
                .send(
                        Optional.of(end).filter(last -> completesDemotion || isHeldElsewhere(last)),
                        Optional.of(parts.self()).filter(self -> isWithCluster),
                        isWithCluster ? "the cluster was stopped" : "the node was stopped");
        String otherwise = state().release().isPresent()
                ? "the cluster is being detached, which continues when this agent is started again, unless you run 'clusterctl detach --cancel'"
                : "could not confirm that the lease was released; it will expire on its own";
        request.report(outcome.isApplied() ? "the lease was released" : otherwise);
    }

    /**
     * A request to stop this node's server permanently.
     *
     * @param since measures the time since the request
     * @param limit the time limit for the clean shutdown
     * @param progress receives progress messages for the operator, on any thread
     * @param completion completes when no server process is left
     */
    record Request(Stopwatch since, StopLimit limit, Consumer<String> progress, CompletableFuture<Void> completion) {
        private static final Duration MINIMUM = Duration.ofSeconds(1);

        void report(String what) {
            progress.accept(what);
        }

        /**
         * Splits the time limit: half for the steps during which clients can still write, and half for the shutdown.
         */
        Limits limits() {
            Duration half = limit.time().dividedBy(2);
            // A stop cannot be postponed, so it waits briefly. Otherwise one burst of WAL would cancel the switchover.
            return new Limits(leftOf(half), new StopLimit(half, limit.isFixed()), CatchUpTime.LIMIT, false);
        }

        StopLimit remaining() {
            return leftOf(limit.time());
        }

        /**
         * Returns what remains of the given time, and at least a second. A limit on the time without progress is not
         * used up by earlier steps.
         */
        private StopLimit leftOf(Duration time) {
            Duration left = limit.isFixed() ? time.minus(since.elapsed()) : time;
            return new StopLimit(left.compareTo(MINIMUM) < 0 ? MINIMUM : left, limit.isFixed());
        }
    }
}
