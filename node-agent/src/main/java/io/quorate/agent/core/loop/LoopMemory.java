package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.BlockedClients;
import io.quorate.agent.core.decision.CrashRules;
import io.quorate.agent.core.decision.Fact;
import io.quorate.agent.core.decision.NodeAction;
import io.quorate.agent.core.decision.NodeFacts;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.CrashHistory;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.NodeMemory;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.OrphanTracker;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.observation.SwitchoverActivity;
import io.quorate.agent.core.observation.TcpPort;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/** The state that the control loop keeps between iterations. Confined to the loop thread. */
final class LoopMemory {

    private static final Duration FIRST_BACKOFF = Duration.ofMillis(500);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(10);
    private static final Duration SLOT_CHECK_INTERVAL = Duration.ofSeconds(5);

    /**
     * The interval between checks of the replication slots on an overloaded primary. The check would often time out
     * there, and meanwhile delay a change of the synchronous standbys.
     */
    private static final Duration SLOT_CHECK_INTERVAL_UNDER_LOAD = Duration.ofMinutes(5);

    private static final Duration OVERLOAD = Duration.ofSeconds(10);

    private static final Duration FAILED_EPOCH_RETENTION = Duration.ofSeconds(15);
    /** How long a failed operation is reported. Any operation that is still needed is retried long before this. */
    private static final Duration FAILURE_REPORT_TIME = Duration.ofMinutes(10);

    /** The operations that stop a primary cleanly, after which it may be started again on the same timeline. */
    private static final Set<OperationCode> PLANNED_STOPS =
            Set.of(OperationCode.RESTART, OperationCode.SWITCHOVER, OperationCode.DETACH);

    /** The operations whose only purpose is to make a standby stream. */
    private static final Set<OperationCode> REJOINING = Set.of(
            OperationCode.CLONE,
            OperationCode.REWIND,
            OperationCode.CHECK_UPSTREAM,
            OperationCode.DISCARD_INCOMPLETE_RECORD,
            OperationCode.RESTART_STANDBY);

    private static final Set<NodeAction> MAY_RELEASE =
            Set.of(NodeAction.RELEASE, NodeAction.HAND_OVER, NodeAction.STOP, NodeAction.SHUT_DOWN);

    private final Stopwatch silence;
    private final OrphanTracker orphans;
    private final Stopwatch starting;
    private final Stopwatch notStreaming;
    private final Stopwatch streaming;
    private final Stopwatch sinceStreamed;
    private final Stopwatch sinceSlots;
    private final UpstreamTrial upstreamTrial;
    private final Stopwatch sinceSlow;
    private final Stopwatch sinceFailedOperation;
    private final Stopwatch sinceFailedEpoch;
    private final RejoinMemory rejoin;
    private final FitnessWatch fitness;
    private final LoginRepairs loginRepairs;
    private final PostponedHandOver handOver;
    private final UnfinishedRequest unfinished;
    private final Stopwatch uptime;
    private final Stopwatch withoutLease;
    private final Stopwatch otherPrimaryOpen;
    private final Stopwatch rejectingClients;
    private CrashHistory crashes;
    private Duration backoff = Duration.ZERO;
    private Optional<Operation> operation = Optional.empty();
    private boolean isNonDisruptive;
    private boolean isElectionRunning;
    private boolean predatesElection;
    private boolean wasSlowStandby;
    private TcpPort port = TcpPort.OPEN;
    private Optional<Epoch> servedEpoch = Optional.empty();
    private Optional<Epoch> failedEpoch = Optional.empty();
    private Optional<Epoch> confirmedEpoch = Optional.empty();
    private Optional<ElectionPromise> cut = Optional.empty();
    private Optional<WalPosition> position = Optional.empty();
    private Optional<Remark> failure = Optional.empty();
    private Optional<Lsn> replayed = Optional.empty();
    private boolean isRejoinFailure;
    private boolean restartInPlace;
    private Optional<WalPosition> servedPosition = Optional.empty();
    private Optional<WalPosition> cleanShutdown = Optional.empty();
    private Optional<FlushedWal> flushedWal = Optional.empty();
    private Optional<Incarnation> damagedIncarnation = Optional.empty();
    private long failedSwitchover;
    private ServerRequest request = ServerRequest.NONE;
    private boolean isStopping;
    private DetectorResult detectorResult = DetectorResult.NONE;
    private Optional<PortReport> ports = Optional.empty();

    LoopMemory(LongSupplier nanoTime, LongSupplier runningTime, CrashPolicy crashPolicy) {
        uptime = new Stopwatch(nanoTime);
        uptime.restart();
        fitness = new FitnessWatch(nanoTime);
        crashes = CrashHistory.empty(crashPolicy);
        withoutLease = new Stopwatch(nanoTime);
        otherPrimaryOpen = new Stopwatch(nanoTime);
        rejectingClients = new Stopwatch(runningTime);
        silence = new Stopwatch(runningTime);
        orphans = new OrphanTracker(nanoTime);
        starting = new Stopwatch(runningTime);
        notStreaming = new Stopwatch(runningTime);
        streaming = new Stopwatch(nanoTime);
        sinceStreamed = new Stopwatch(nanoTime);
        sinceSlots = new Stopwatch(nanoTime);
        upstreamTrial = new UpstreamTrial(nanoTime);
        sinceSlow = new Stopwatch(nanoTime);
        sinceFailedOperation = new Stopwatch(nanoTime);
        sinceFailedEpoch = new Stopwatch(nanoTime);
        rejoin = new RejoinMemory(nanoTime);
        loginRepairs = new LoginRepairs(nanoTime);
        handOver = new PostponedHandOver(nanoTime);
        unfinished = new UnfinishedRequest(nanoTime);
    }

    RejoinMemory rejoin() {
        return rejoin;
    }

    FitnessWatch fitness() {
        return fitness;
    }

    LoginRepairs loginRepairs() {
        return loginRepairs;
    }

    /** Records the health report. Operations that have failed for lack of a session must not delay the repair. */
    void recordHealth(ServerObservation observation, Optional<HealthReport> health) {
        if (loginRepairs.update(observation, health)) {
            backoff = Duration.ZERO;
        }
    }

    NodeMemory view() {
        return new NodeMemory(
                operation,
                isNonDisruptive,
                sinceFailedOperation.isRunning()
                        && sinceFailedOperation.elapsed().compareTo(backoff) < 0,
                servedEpoch,
                withoutLease.elapsed(),
                otherPrimaryOpen.elapsed(),
                failedEpoch,
                rejoin.isRewindTried(),
                rejoin.canResumeRewind(),
                restartInPlace,
                servedPosition,
                cleanShutdown,
                flushedWal,
                damagedIncarnation,
                crashes.at(uptime.elapsed()),
                loginRepairs.state(),
                failedSwitchover,
                handOver.reason(),
                cut,
                silence.elapsed(),
                orphans.seenFor(),
                starting.elapsed(),
                notStreaming.elapsed(),
                sinceStreamed.isRunning()
                        && sinceStreamed.elapsed().compareTo(StandbySelection.MAX_DISCONNECTED_TIME) < 0,
                upstreamTrial.mayCascade(),
                rejoin.isDataUnusable(),
                areSlotsDue(),
                rejoin.upstreamAnswer(),
                fitness.exclusion(),
                port,
                request,
                unfinished.isPresent(),
                isStopping,
                detectorResult,
                ports);
    }

    /** Records a decision of the node's rules, which affects how the server is started after it has stopped. */
    void decided(NodeView view, NodeFacts facts, NodeAction action) {
        crashes = CrashRules.record(view, facts, action);
        if (!view.memory().leavesServerRunning() || !facts.is(Fact.PRIMARY_UP)) {
            sinceStreamed.stop();
        } else if (view.server().receiver().isStreaming() && (isStreamStable() || facts.is(Fact.COUNTED))) {
            sinceStreamed.restart();
        }
        unfinished.update(view, facts);
        upstreamTrial.update(view);
        if (facts.standing() != NodeFacts.Standing.MINE_PAUSED || MAY_RELEASE.contains(action)) {
            confirmedEpoch = Optional.empty();
        }
        rejectingClients.track(action != NodeAction.CLOSE_PORT && BlockedClients.areRejected(view));
        otherPrimaryOpen.track(view.others().values().stream()
                .anyMatch(seen -> seen.isFresh() && seen.status().acceptsWrites()));
        withoutLease.track(view.state()
                .lease()
                .filter(lease -> lease.holder().equals(view.self()))
                .isEmpty());
        if (action == NodeAction.KILL_SERVER || !facts.standing().mayWrite()) {
            requirePromotion();
        }
    }

    void recordPort(boolean isClosed) {
        boolean isBlocking =
                fitness.exclusion().fromReads() || rejectingClients.elapsed().compareTo(BlockedClients.LIMIT) > 0;
        port = isClosed ? TcpPort.CLOSED : isBlocking ? TcpPort.BLOCKING : TcpPort.OPEN;
    }

    void recordProbes(Optional<PortReport> report) {
        ports = report;
    }

    void recordDetectorResult(DetectorResult now) {
        detectorResult = now;
    }

    DetectorResult detectorResult() {
        return detectorResult;
    }

    void recordObservation(ServerObservation observation, boolean isPrimaryUp) {
        trackSilence(observation);
        if (observation.process() == ServerProcess.SLOW_PRIMARY) {
            sinceSlow.restart();
        }
        boolean isSilent = observation.process() == ServerProcess.UNRESPONSIVE;
        // A server that becomes unresponsive during startup still counts as starting.
        boolean isStarting = observation.process() == ServerProcess.STARTING || (isSilent && starting.isRunning());
        starting.track(isStarting && operation.isEmpty());
        boolean isStandby = observation.process() == ServerProcess.IN_RECOVERY;
        if (isStandby || observation.process() == ServerProcess.PRIMARY) {
            cleanShutdown = Optional.empty();
            servedPosition = isStandby ? Optional.empty() : observation.position();
            rejoin.resetStarts();
        }
        boolean isHealthy = observation.receiver().isStreaming() || observation.process() == ServerProcess.PRIMARY;
        if (isHealthy && sinceFailedOperation.elapsed().compareTo(FAILURE_REPORT_TIME) > 0) {
            failure = Optional.empty();
        }
        trackStream(observation, (isStandby || observation.process() == ServerProcess.SLOW_STANDBY) && isPrimaryUp);
        boolean isPrimary = observation.process() == ServerProcess.PRIMARY;
        if (isPrimary || isStreamStable()) {
            forgetRejoinFailure(isPrimary);
        }
    }

    /** Ends the report of a failed attempt to make this node stream. */
    private void forgetRejoinFailure(boolean isPrimary) {
        rejoin.rejoined(isPrimary);
        if (isRejoinFailure && !failure.equals(rejoin.unresolvedCloneFailure())) {
            failure = Optional.empty();
        }
    }

    private boolean isStreamStable() {
        return streaming.elapsed().compareTo(ReceiverState.STABLE_AFTER) >= 0;
    }

    /**
     * Records the progress of recovery. A start counts as hung only by the time since its recovery last made progress.
     */
    void recordRecoveryProgress(boolean isAdvancing) {
        if (isAdvancing) {
            crashes = crashes.at(uptime.elapsed()).recovering();
        }
        if (isAdvancing && starting.isRunning()) {
            starting.restart();
        }
    }

    private void trackStream(ServerObservation observation, boolean isExpected) {
        boolean isStreaming = observation.receiver().isStreaming();
        boolean isAdvancing = !observation.position().equals(position)
                || !observation.replayLsn().equals(replayed);
        position = observation.position();
        replayed = observation.replayLsn();
        if (isAdvancing) {
            notStreaming.stop();
        }
        // PostgreSQL requests more WAL only after it has replayed its local WAL. Until then it is unknown whether
        // streaming would work.
        boolean isDelayed = observation.replayDelay().isPresent() && !observation.isLocalReplayFinished();
        streaming.track(isStreaming);
        boolean isStable = isStreamStable();
        notStreaming.track(isExpected && !isStable && !isDelayed);
        if (isStreaming) {
            rejoin.streamed(isStable);
        }
    }

    /**
     * Tracks how long the server has been unresponsive. No response is expected while an operation starts, stops or
     * replaces the server.
     */
    void trackSilence(ServerObservation observation) {
        boolean isSilent = observation.process() == ServerProcess.UNRESPONSIVE || observation.writesHang();
        boolean isExpected = operation.isEmpty() || isNonDisruptive;
        boolean isSlowStandby = observation.process() == ServerProcess.SLOW_STANDBY;
        // The time for which a standby was merely slow does not count toward a hang.
        if (wasSlowStandby && !isSlowStandby) {
            silence.stop();
        }
        silence.track((isSilent || isSlowStandby) && isExpected);
        wasSlowStandby = isSlowStandby;
        orphans.update(observation, isExpected);
    }

    /** Records that this agent has observed its server as the primary under a safe lease. */
    void served(Epoch epoch) {
        servedEpoch = Optional.of(epoch);
        restartInPlace = false;
    }

    /**
     * Records that an operation has started.
     *
     * @param isNonDisruptive whether the operation leaves the server running unchanged, so that a WAL position reported for
     *     an election stays valid and unresponsiveness is still tracked
     */
    void operationStarted(Operation name, boolean isNonDisruptive) {
        operation = Optional.of(name);
        this.isNonDisruptive = isNonDisruptive;
        predatesElection = false;
        if (name.code() == OperationCode.CLONE) {
            rejoin.cloneStarted();
        }
        if (!isNonDisruptive) {
            cut = Optional.empty();
            cleanShutdown = Optional.empty();
            rejoin.forgetUpstreamAnswer();
            orphans.reset();
        }
        if (!isNonDisruptive && !PLANNED_STOPS.contains(name.code())) {
            requirePromotion();
        }
    }

    void describeOperation(Operation phase) {
        operation = operation.map(present -> phase);
    }

    void operationSucceeded() {
        rejectingClients.stop();
        operation = Optional.empty();
        silence.stop();
        starting.stop();
        notStreaming.stop();
        sinceFailedOperation.stop();
        backoff = Duration.ZERO;
        failure = Optional.empty();
    }

    void operationFailed(Remark reason) {
        isRejoinFailure =
                operation.map(Operation::code).filter(REJOINING::contains).isPresent();
        operation = Optional.empty();
        silence.stop();
        starting.stop();
        notStreaming.stop();
        sinceFailedOperation.restart();
        Duration doubled = backoff.isZero() ? FIRST_BACKOFF : backoff.multipliedBy(2);
        backoff = predatesElection ? Duration.ZERO : doubled.compareTo(MAX_BACKOFF) > 0 ? MAX_BACKOFF : doubled;
        failure = Optional.of(reason);
    }

    /** Records whether an election is running. Failures of operations that began before it must not delay the promise. */
    void recordElection(boolean isRunning) {
        if (isRunning && !isElectionRunning) {
            backoff = Duration.ZERO;
            predatesElection = true;
        }
        isElectionRunning = isRunning;
    }

    void pausedLeaseConfirmed(Epoch epoch) {
        confirmedEpoch = Optional.of(epoch);
    }

    /** Returns true if the paused lease has been renewed since this node last may have proposed its release. */
    boolean isPausedLeaseConfirmed(Epoch epoch) {
        return confirmedEpoch.equals(Optional.of(epoch));
    }

    void failedAsHolder(Epoch epoch) {
        failedEpoch = Optional.of(epoch);
        sinceFailedEpoch.restart();
    }

    void recordCleanShutdown(Optional<WalPosition> end) {
        cleanShutdown = end;
    }

    void recordReceiverStop(ElectionPromise position) {
        cut = Optional.of(position);
    }

    /**
     * Discards everything that is known about the server and its data, because an operator may change both during
     * maintenance.
     */
    void resetForMaintenance() {
        cut = Optional.empty();
        rejoin.reset();
    }

    void rewound(ActionResult<Void> result) {
        rejoin.rewound(result, request);
    }

    void recordWal(Optional<FlushedWal> flushed, Optional<Incarnation> damaged) {
        flushedWal = flushed;
        damagedIncarnation = damaged;
    }

    /** Clears the failure of the last operation, because the operator has requested a different one. */
    void clearFailure() {
        failure = Optional.empty();
    }

    private boolean areSlotsDue() {
        boolean isOverloaded = sinceSlow.isRunning() && sinceSlow.elapsed().compareTo(OVERLOAD) < 0;
        Duration interval = isOverloaded ? SLOT_CHECK_INTERVAL_UNDER_LOAD : SLOT_CHECK_INTERVAL;
        return !sinceSlots.isRunning() || sinceSlots.elapsed().compareTo(interval) > 0;
    }

    /** Records that the standby could not use its configured upstream, so that it stays with the primary for a while. */
    void upstreamFailed() {
        upstreamTrial.failed();
    }

    void slotsChecked() {
        sinceSlots.restart();
    }

    /**
     * Begins a switchover attempt, and returns true if there is still time to wait for a temporary obstacle. Until the
     * attempt reports progress, the status continues to show the previous reason for waiting.
     */
    boolean beginHandOver(long switchoverId) {
        boolean mayPostpone = handOver.begin(switchoverId);
        handOver.lastReason().ifPresent(why -> describeOperation(SwitchoverActivity.postponed(why)));
        return mayPostpone;
    }

    void handedOver(long switchoverId, HandOverOperation.Outcome end) {
        if (end instanceof HandOverOperation.Outcome.Cancelled cancelled) {
            failedSwitchover = switchoverId;
            restartInPlace = cancelled.serverIsDown();
        } else if (end instanceof HandOverOperation.Outcome.Postponed postponed) {
            handOver.postpone(postponed.reason(), postponed.bytesToReplay());
        }
    }

    /**
     * Records that the lease holder's server is being restarted in place, so that the stop does not cause a failover.
     * A failure that the primary has outlived, such as one in the last step of its promotion, must not cause one either.
     */
    void markRestartInPlace() {
        restartInPlace = true;
        failedEpoch = Optional.empty();
    }

    /** Records that the server must not continue its timeline once it is down, so that its next start is fenced. */
    void requirePromotion() {
        servedPosition = Optional.empty();
    }

    void setRequest(ServerRequest next) {
        request = next;
    }

    /**
     * Records that the node is stopping, which lasts until this agent exits. The backoff of earlier failures does not
     * apply to the stop.
     */
    void stopping() {
        isStopping = true;
        sinceFailedOperation.stop();
    }

    /**
     * Returns the server's remarks, plus the failure of a recent clone even if other operations have succeeded since.
     */
    Remarks remarks(Remarks serverRemarks) {
        Optional<Remark> cloneFailure = rejoin.recentCloneFailure();
        return cloneFailure.equals(failure)
                ? serverRemarks
                : cloneFailure.map(serverRemarks::and).orElse(serverRemarks);
    }

    /** Returns the failure of the last operation, or an empty string after a success. */
    Optional<Remark> failure() {
        return failure;
    }

    /**
     * Returns the epoch whose lease this node recently released after a failure. This expires after a while, so that
     * the node can be elected again.
     */
    Optional<Epoch> recentlyFailedEpoch() {
        boolean isRecent =
                sinceFailedEpoch.isRunning() && sinceFailedEpoch.elapsed().compareTo(FAILED_EPOCH_RETENTION) < 0;
        return isRecent ? failedEpoch : Optional.empty();
    }

    void setCrashPolicy(CrashPolicy policy) {
        crashes = crashes.withPolicy(policy);
    }
}
