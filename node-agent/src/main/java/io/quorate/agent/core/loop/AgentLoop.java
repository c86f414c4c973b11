package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.ElectionDemand;
import io.quorate.agent.core.decision.NodeAction;
import io.quorate.agent.core.decision.NodeDecision;
import io.quorate.agent.core.decision.NodeFacts;
import io.quorate.agent.core.decision.NodeFactsReader;
import io.quorate.agent.core.decision.NodeRules;
import io.quorate.agent.core.decision.operator.DefectiveDisk;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.fencing.OwnEpoch;
import io.quorate.agent.core.loop.eager.SuspicionMonitor;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.GiveWayCause;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.core.operations.OperationHandle;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.RejoinSteps;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.common.CloneOptions;
import io.quorate.common.OperationCode;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's control loop. A single thread, {@code agent-loop}, owns the agent's state. It wakes up on every event,
 * and when {@link LoopPace} says so. Each iteration reads the current state, evaluates the node's rule table until the
 * result is to wait, runs the coordinator, and publishes this node's status.
 */
public final class AgentLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AgentLoop.class);

    private static final int ACTIONS_PER_ITERATION = 8;
    private static final int QUEUE_LIMIT = 10_000;
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final NodeParts parts;
    private final LinkedBlockingQueue<Runnable> changes = new LinkedBlockingQueue<>(QUEUE_LIMIT);
    private final AtomicReference<@Nullable Runnable> deferred = new AtomicReference<>();
    private final FlushTracker flushTracker = new FlushTracker();
    private final AcknowledgementTracker acknowledgements = new AcknowledgementTracker();
    private final LoopMemory memory;
    private final ServerRequests requests;
    private final SynchronousStandbys sync;
    private final Renewals renewals;
    private final PeerRestarts peerRestarts;
    private final OwnEpoch ownEpoch;
    private final EmergencyStop emergencyStop;
    private final ServerWatch watch;
    private final PollingRate pollingRate;
    private final LoopPace pace;
    private final Operations operations;
    private final NodeActions actions;
    private final Coordinator coordinator;
    private final SuspicionMonitor suspicionMonitor;
    private final PortWatch ports;
    private final CatchUp catchUp;
    private final StatusPublisher ownStatus;
    private final DecisionReporter reporter;
    private final Thread thread;
    private final Function<ClusterState, Optional<String>> exitReason;
    private Optional<ServerObservation> server = Optional.empty();
    private GuardView guard = GuardView.DEAD;
    private long observedGeneration;

    /** The number of operations that have finished. An observation that predates the last of them is obsolete. */
    private volatile long finishedOperations;

    private volatile boolean isClosed;
    private volatile boolean isFenced;

    public AgentLoop(NodeParts given) {
        this(given, state -> Optional.empty());
    }

    /**
     * Creates a loop that fences the node instead of acting on a state in which its name belongs to another copy of it.
     *
     * @param exitReason returns the message for such a state, and otherwise empty
     */
    public AgentLoop(NodeParts given, Function<ClusterState, Optional<String>> exitReason) {
        this.exitReason = exitReason;
        parts = given.with(new CachingLeaseGuard(given.guard(), given.nanoTime()));
        pace = new LoopPace(parts.nanoTime());
        memory = new LoopMemory(parts.nanoTime(), parts.runningTime(), parts.crashPolicy());
        ownStatus = new StatusPublisher(parts, memory);
        requests = new ServerRequests(memory, parts.nanoTime());
        sync = new SynchronousStandbys(
                parts.self(),
                parts.runningTime(),
                () -> parts.statuses()
                        .reportedHealth()
                        .map(HealthReport::fitness)
                        .orElse(Fitness.UNKNOWN));
        renewals = new Renewals(
                parts.proposals(), parts.clock(), parts.guard(), parts.margin(), this::post, parts.nanoTime());
        peerRestarts = new PeerRestarts(parts.self(), parts.nanoTime());
        ownEpoch = new OwnEpoch(parts.self(), parts.clock());
        watch = new ServerWatch(parts.server(), parts.processes(), this::generation, this::deliver);
        pollingRate = new PollingRate(parts.self(), parts.nanoTime());
        emergencyStop = new EmergencyStop(parts.server(), () -> watch.requestPoll(), parts.threads());
        operations = new Operations(parts.server(), this::post, parts.threads());
        actions = new NodeActions(
                parts,
                memory,
                requests,
                sync,
                renewals,
                emergencyStop,
                operations,
                this::onOperationFinished,
                ownStatus::withOthers,
                this::post);
        coordinator = new Coordinator(
                parts.self(), parts.bootstrapCommand(), parts.log(), parts.journal(), this::post, parts.nanoTime());
        suspicionMonitor = parts.newSuspicionMonitor(this::post);
        ports = new PortWatch(parts, this::post);
        catchUp = new CatchUp(parts.log(), parts.proposals(), this::post, parts.nanoTime());
        reporter = new DecisionReporter(parts.self(), parts.journal());
        thread = new Thread(this::run, "agent-loop");
    }

    /**
     * Starts the loop and its threads. The lease deadline of a previous agent on this node is adopted from its guard.
     */
    public void start() {
        begin();
        watch.start();
        thread.start();
    }

    /**
     * Performs the setup of {@link #start} without starting threads, for use with {@link #step} and
     * {@link ServerWatch#poll}.
     */
    void begin() {
        parts.guard().armedUntil().ifPresent(parts.clock()::adopt);
        parts.log().subscribe(applied -> post(() -> {}));
    }

    /** Runs all posted tasks and then one iteration on the calling thread. Returns false if the loop has terminated. */
    boolean step() {
        return iterate(Duration.ZERO);
    }

    /** Returns true if the loop thread would run an iteration within the next tick. */
    boolean isDueSoon() {
        return !changes.isEmpty() || pace.remaining().compareTo(LoopPace.TICK) <= 0;
    }

    ServerWatch watch() {
        return watch;
    }

    /** Wakes the loop because one of its inputs has changed. */
    public void wake() {
        post(() -> {});
    }

    /**
     * Submits an operator's request for the server, which starts as soon as the rule table selects it. May be called
     * from any thread.
     *
     * @return a future that completes on the loop thread when the server has reloaded its configuration or is running
     *     again; it never completes exceptionally
     */
    public CompletableFuture<ActionResult<List<PendingRestart>>> submit(ServerRequest order) {
        CompletableFuture<ActionResult<List<PendingRestart>>> answer = new CompletableFuture<>();
        post(() -> requests.submit(order, answer));
        return answer;
    }

    /**
     * Works like {@link #submit(ServerRequest)} for a registered operation. Only a reinit can be cancelled, until it changes
     * the data, and its future completes when the clone has ended.
     */
    public CompletableFuture<ActionResult<List<PendingRestart>>> submit(
            ServerRequest order, CloneOptions options, OperationHandle entry) {
        if (order != ServerRequest.REINIT) {
            return entry.commit() ? submit(order) : CompletableFuture.completedFuture(ActionResult.failed("cancelled"));
        }
        ServerRequests.Reinit reinit = new ServerRequests.Reinit(options, entry, new CompletableFuture<>());
        entry.onCancel(() -> post(() -> requests.withdraw(reinit)));
        post(() -> requests.submit(reinit));
        return reinit.end();
    }

    /**
     * Restarts the server, and runs a task while it is down. The task may take long, and the lease is kept meanwhile.
     * It is interrupted if the lease is lost or the node is stopped.
     *
     * @param whileDown runs on the operation thread, and receives a callback for progress messages
     * @return a future like that of {@link #submit}
     */
    public CompletableFuture<ActionResult<List<PendingRestart>>> restart(Consumer<Consumer<String>> whileDown) {
        CompletableFuture<ActionResult<List<PendingRestart>>> answer = new CompletableFuture<>();
        Consumer<String> phase = text -> post(() -> memory.describeOperation(OperationCode.REPLACE_DATA.named(text)));
        post(() -> requests.submitRestart(() -> operations.runAbortable(() -> whileDown.accept(phase)), answer));
        return answer;
    }

    /**
     * Runs a step of a restore as an operation, during which no rule starts the server or makes a promise.
     *
     * @return a future that completes after the step, or without it if this node keeps the lease or is busy
     */
    public CompletableFuture<ActionResult<List<PendingRestart>>> restore(Runnable step) {
        CompletableFuture<ActionResult<List<PendingRestart>>> answer = new CompletableFuture<>();
        post(() -> requests.submitRestore(step, answer));
        return answer;
    }

    /**
     * Shuts the server down cleanly and permanently. A primary first hands over to another node, if one can take over.
     * May be called once, from any thread.
     *
     * @param limit the time limit for the clean shutdown
     * @param progress receives progress messages for the operator
     * @return a future that completes when no server process is left; it stays incomplete while the server cannot be
     *     killed, and never completes exceptionally
     */
    public CompletableFuture<Void> stopServer(StopLimit limit, Consumer<String> progress) {
        CompletableFuture<Void> answer = new CompletableFuture<>();
        Stopwatch since = new Stopwatch(parts.nanoTime());
        since.restart();
        post(() -> actions.stop().requestStop(new StopOperation.Request(since, limit, progress, answer)));
        return answer;
    }

    /**
     * Extends the lease for longer than usual, because this agent is about to be restarted. May be called once, from
     * any thread.
     *
     * @return a future that completes when the guard has the later deadline, or immediately if no server is running as
     *     primary under a lease
     */
    public CompletableFuture<Void> extendLeaseForRestart() {
        CompletableFuture<Void> answer = new CompletableFuture<>();
        post(() -> {
            boolean isServing = memory.view().leavesServerRunning()
                    && server.filter(observation -> observation.process().isPrimary())
                            .isPresent();
            renewals.extendForRestart(parts.log().applied().state(), isServing, answer);
        });
        return answer;
    }

    /** Works like {@link #extendLeaseForRestart} for another node's agent, which is about to exit. */
    public CompletableFuture<Void> extendLeaseForPeer(NodeId node, String agentIncarnation) {
        return CompletableFuture.completedFuture(node)
                .thenComposeAsync(
                        peer -> {
                            peerRestarts.announce(peer, agentIncarnation);
                            return renewals.extendForPeer(parts.log().applied().state());
                        },
                        this::post);
    }

    /** Replaces the policy for a crashed primary. May be called from any thread. */
    public void setCrashPolicy(CrashPolicy policy) {
        post(() -> memory.setCrashPolicy(policy));
    }

    /** Returns how much longer this node may accept writes. May be called from any thread. */
    public Duration leaseRemaining() {
        return parts.clock().remaining().orElse(Duration.ZERO);
    }

    /**
     * Kills PostgreSQL and exits the agent, because this node cannot continue as a member. May be called from any
     * thread.
     */
    public void fence(String reason) {
        killServer();
        parts.exit().accept(reason);
    }

    /**
     * Kills PostgreSQL, and never starts or promotes it again. A running operation is interrupted, because it could
     * start the server or continue to fill the disk. May be called from any thread.
     *
     * @return false if a process is still running, or if that cannot be determined
     */
    public boolean killServer() {
        isFenced = true;
        parts.clock().end();
        operations.abort();
        return emergencyStop.killNow();
    }

    private void post(Runnable change) {
        if (!changes.offer(change) && !isClosed) {
            // Treat a loop that cannot keep up as dead. The deadline thread and the guard do not depend on it.
            LOG.atError().addKeyValue("node", parts.self()).log("the control loop's queue is full");
            parts.exit().accept("the agent's control loop cannot keep up with its queue");
        }
    }

    /** Wakes the loop for an observation, or keeps one that has no news for the next iteration. */
    private void deliver(ServerObservation observation, long generation) {
        Runnable change = () -> onObservation(observation, generation);
        if (pace.canWait(observation)) {
            deferred.set(change);
        } else {
            deferred.set(null);
            post(change);
        }
    }

    private void run() {
        boolean isRunning = true;
        while (isRunning) {
            isRunning = iterate(pace.remaining());
        }
    }

    /**
     * Runs one iteration, and returns false if the loop must terminate.
     *
     * @param maxWait the maximum time to wait for an event
     */
    private boolean iterate(Duration maxWait) {
        if (isClosed) {
            return false;
        }
        try {
            drain(maxWait);
            iterate();
            return true;
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException bug) {
            if (isClosed) {
                LOG.atInfo().setCause(bug).log("the control loop was closed during an iteration");
            } else {
                LOG.atError().setCause(bug).log("the control loop failed with an exception: fencing PostgreSQL");
                emergencyStop.killNow();
                parts.exit().accept("internal error: " + bug);
            }
        }
        return false;
    }

    private void drain(Duration maxWait) throws InterruptedException {
        Runnable change = changes.poll(maxWait.toNanos(), TimeUnit.NANOSECONDS);
        while (change != null) {
            change.run();
            change = changes.poll();
        }
        Optional.ofNullable(deferred.getAndSet(null)).ifPresent(Runnable::run);
    }

    private void iterate() {
        pace.reset();
        AppliedState applied = parts.log().applied();
        Optional<String> superseded = exitReason.apply(applied.state());
        if (superseded.isPresent()) {
            if (!isFenced) {
                fence(superseded.get());
            }
            return;
        }
        catchUp.update(applied);
        guard = parts.guard().restartMissing();
        ClusterState state = applied.state();
        parts.server().updateClusterState(state);
        memory.recordDetectorResult(suspicionMonitor.update(state, server));
        renewals.setPeersRestarting(peerRestarts.areUnderWay(state, parts.statuses()));
        renewals.respondToSuspicion(state.suspectedAtRenewal());
        if (state.isInMaintenance(parts.self())) {
            memory.resetForMaintenance();
        }
        if (server.isPresent()) {
            if (catchUp.isDone() && ownEpoch.hasChanged(state)) {
                renewals.reset();
                operations.abortIfAbortable();
            }
            if (catchUp.isDone()) {
                memory.fitness().update(parts, state, server.get());
            }
            operations.abortForReinit(memory.view());
            NodeView before = view(state, server.get());
            memory.recordProbes(ports.update(before, sync.probeRequest()));
            yieldToElection(ElectionDemand.of(before));
            if (actions.stop().interruptForClusterStop(state)) {
                requests.complete(ActionResult.failed("an operator has stopped the cluster"));
            }
            decideForNode(applied, server.get());
            requests.update(server.get(), state.lastEpoch());
            NodeView view = view(state, server.get());
            ownStatus.publish(view);
            pace.plan(
                    view,
                    renewals.untilDue(state.settings()),
                    ports.isAnyFailing() || parts.threads().haveStalledRecently());
            suspicionMonitor.expectSleep(pace.remaining().minus(LoopPace.TICK));
        }
        watch.setFastPolling(
                pollingRate.needsFastPolling(state, server, memory.view()) || suspicionMonitor.isSuspicious());
        coordinator.update(applied, ownStatus.withOthers(), memory.detectorResult());
    }

    private void yieldToElection(ElectionDemand demand) {
        memory.recordElection(demand != ElectionDemand.NONE);
        if (demand != ElectionDemand.NONE) {
            operations.abortForElection(demand == ElectionDemand.OLD_DATA);
        }
    }

    private void decideForNode(AppliedState applied, ServerObservation observation) {
        // A witness has no server, so the node rules do not apply to it.
        if (parts.isWitness() && parts.log().health() instanceof LogHealth.Dead dead) {
            parts.exit().accept(dead.reason());
        }
        if (parts.isWitness() || isFenced || actions.stop().isDone()) {
            return;
        }
        memory.recordHealth(observation, parts.statuses().reportedHealth());
        memory.recordRecoveryProgress(parts.server().isRecoveryAdvancing());
        parts.server().rejoinSteps().map(RejoinSteps::isPortClosed).ifPresent(memory::recordPort);
        for (int i = 0; i < ACTIONS_PER_ITERATION; i++) {
            NodeView view = view(applied.state(), observation);
            SyncWork standbys = syncWork(view);
            NodeFacts facts = NodeFactsReader.read(view, standbys);
            NodeDecision decision = NodeRules.decide(facts);
            // The observation predates the last kill or operation. Acting on it could kill a newly started server.
            if (decision.action() == NodeAction.KILL_SERVER && observedGeneration != generation()) {
                return;
            }
            reporter.report(view.state(), facts, decision);
            memory.decided(view, facts, decision.action());
            if (isClosed || isFenced || decision.action() == NodeAction.WAIT) {
                return;
            }
            if (decision.action() == NodeAction.KILL_SERVER
                    && standbys.giveWay().isPresent()) {
                ports.recordGivingWay(standbys.giveWay().get(), view.state().lastEpoch());
                memory.recordProbes(ports.update(view, sync.probeRequest()));
            }
            boolean isMoreToDo = actions.perform(decision, view, standbys);
            guard = parts.guard().view();
            if (!isMoreToDo) {
                return;
            }
        }
    }

    private SyncWork syncWork(NodeView view) {
        SyncWork work = sync.work(view, renewals.isConfirmedUnder(view.state().settings()));
        boolean leavesDisk = work.giveWay().isEmpty()
                && !work.isUnsettled()
                && parts.statuses()
                        .reportedHealth()
                        .filter(health -> DefectiveDisk.isClearedToGiveWay(health.latencies(), view.state()))
                        .isPresent()
                && DefectiveDisk.shouldGiveWay(
                        view, new ClusterView(view.state(), ownStatus.withOthers(), SeenStatus.FRESH));
        return leavesDisk ? SyncWork.givingWay(GiveWayCause.DEFECTIVE_DISK) : work;
    }

    private NodeView view(ClusterState state, ServerObservation observation) {
        boolean isLogDead = parts.log().health() instanceof LogHealth.Dead;
        return new NodeView(
                parts.self(),
                state,
                isLogDead,
                catchUp.isDone(),
                observation,
                new LeaseView(
                        parts.clock().deadline().isPresent(), parts.clock().isSafe()),
                guard,
                renewals.view(state.settings()),
                memory.view(),
                parts.statuses().others());
    }

    /**
     * Returns the number of finished operations and server stops. An observation that began at a lower count is
     * obsolete.
     */
    private long generation() {
        return finishedOperations + emergencyStop.count();
    }

    /**
     * Processes a new observation of the server.
     *
     * @param generation the value of {@link #generation} when the observation began
     */
    private void onObservation(ServerObservation observation, long generation) {
        if (generation != generation()) {
            watch.requestPoll();
            return;
        }
        if (memory.view().operation().isPresent() && server.isPresent()) {
            // An observation during an operation does not predict its result, but a crash or a hang must still be
            // noticed.
            boolean counts = memory.view().isNonDisruptive()
                    || observation.process().isPrimary()
                    || server.get().process().isPrimary();
            server = counts ? Optional.of(observation) : server;
            observedGeneration = generation;
            memory.trackSilence(observation);
            if (observation.process().isPrimary()) {
                trackAcknowledged(parts.log().applied().state(), observation);
            }
            return;
        }
        accept(observation);
    }

    private void accept(ServerObservation observation) {
        server = Optional.of(observation);
        observedGeneration = generation();
        ClusterState state = parts.log().applied().state();
        memory.recordObservation(observation, ownStatus.isPrimaryUp(state));
        memory.rejoin()
                .recordInterruptedRewind(parts.server()
                        .rejoinSteps()
                        .filter(RejoinSteps::canResumeRewind)
                        .isPresent());
        parts.server().walSteps().ifPresent(wal -> {
            flushTracker.next(state, observation, wal.flushed(), wal::forksOf).ifPresent(wal::recordFlushed);
            memory.recordWal(wal.flushed(), wal.damagedIncarnation());
        });
        trackAcknowledged(state, observation);
        sync.update(observation, state);
        boolean serves = observation.process().isPrimary()
                && (parts.clock().isSafe() || new LeaseCheck(parts, state.lastEpoch()).isHeldInPause());
        if (serves) {
            ownEpoch.known().ifPresent(memory::served);
        }
    }

    private void trackAcknowledged(ClusterState state, ServerObservation observation) {
        parts.server()
                .walSteps()
                .ifPresent(wal -> acknowledgements
                        .next(view(state, observation))
                        .ifPresent(next -> {
                            wal.recordFlushed(next);
                            memory.recordWal(wal.flushed(), wal.damagedIncarnation());
                        }));
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the loop thread writes this field.
    private void onOperationFinished(ServerObservation after) {
        finishedOperations++;
        accept(after);
    }

    /**
     * Stops making decisions, and waits up to 5 s for the current iteration to finish. The server keeps running,
     * watched by the guard.
     */
    @Override
    public void close() {
        isClosed = true;
        thread.interrupt();
        awaitExit();
        watch.close();
        suspicionMonitor.close();
        ports.close();
        operations.close();
        emergencyStop.close();
    }

    /**
     * Waits for the loop thread to exit. The Raft log is closed next, and an iteration that was still running would
     * consider it dead and kill the server.
     */
    private void awaitExit() {
        if (Thread.currentThread() == thread) {
            return;
        }
        try {
            thread.join(STOP_TIMEOUT.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
