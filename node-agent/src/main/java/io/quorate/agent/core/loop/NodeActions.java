package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Cascade;
import io.quorate.agent.core.decision.GivingWay;
import io.quorate.agent.core.decision.LoginRules;
import io.quorate.agent.core.decision.NodeDecision;
import io.quorate.agent.core.decision.RecoverySkip;
import io.quorate.agent.core.decision.sync.SyncStep;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.GiveWayCause;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.core.server.ServerError;
import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the decisions of the node's rule table. Quick actions run on the loop thread, and long ones on the operation
 * thread.
 */
final class NodeActions {
    private static final Logger LOG = LoggerFactory.getLogger(NodeActions.class);
    private static final Operation STARTING = OperationCode.START.named("starting");
    private static final Operation RESTARTING = OperationCode.RESTART.named("restarting");
    private static final Operation PROMOTING = OperationCode.PROMOTE.named("promoting");
    private static final Operation RESTORING =
            OperationCode.REPLACE_DATA.named("restore: replacing the data without a primary");
    private static final Duration INITIALISE = Duration.ofMinutes(2);

    /** How long a start may go without progress. */
    private static final Duration START = Duration.ofMinutes(10);

    private static final Duration SHORT = Duration.ofSeconds(10);
    private static final Duration RELEASE = Duration.ofSeconds(2);

    private final NodeParts parts;
    private final LoopMemory memory;
    private final ServerRequests requests;
    private final Renewals renewals;
    private final EmergencyStop emergencyStop;
    private final Operations operations;
    private final Consumer<ServerObservation> finished;
    private final LoopExecutor wake;
    private final BlockingProposals proposals;
    private final SynchronousStandbys sync;
    private final StandbyActions standby;
    private final StopActions stop;
    private final CleanShutdownActions cleanShutdown;
    private final Supplier<Map<NodeId, SeenStatus>> statuses;
    private final ReportTolerance reportTolerance = new ReportTolerance();
    private String notedFailure = "";

    NodeActions(
            NodeParts parts,
            LoopMemory memory,
            ServerRequests requests,
            SynchronousStandbys sync,
            Renewals renewals,
            EmergencyStop emergencyStop,
            Operations operations,
            Consumer<ServerObservation> finished,
            Supplier<Map<NodeId, SeenStatus>> statuses,
            LoopExecutor wake) {
        this.parts = parts;
        this.memory = memory;
        this.requests = requests;
        this.sync = sync;
        this.renewals = renewals;
        this.emergencyStop = emergencyStop;
        this.operations = operations;
        this.finished = finished;
        this.wake = wake;
        this.statuses = statuses;
        this.standby = new StandbyActions(parts, memory, requests, operations, wake, this::run);
        this.cleanShutdown = new CleanShutdownActions(parts, memory, this::run);
        this.proposals = new BlockingProposals(parts.proposals(), parts.log(), parts.threads());
        this.stop = new StopActions(
                parts,
                memory,
                proposals,
                statuses,
                reportTolerance,
                emergencyStop::stoppedCleanly,
                operations,
                wake,
                this::run);
    }

    StopActions stop() {
        return stop;
    }

    /** Executes the decision, and returns true if the rule table should be evaluated again in this iteration. */
    boolean perform(NodeDecision decision, NodeView view, SyncWork standbys) {
        PostgresServer server = parts.server();
        return switch (decision.action()) {
            case WAIT -> false;
            case FENCE_AND_EXIT -> fenceAndExit(decision);
            case KILL_SERVER -> runAndEndIteration(emergencyStop::killAsync);
            case ENSURE_GUARD -> parts.guard().ensureRunning(isReadOnly(view));
            case GUARD_NO_LEASE -> parts.guard().markNoLease();
            case DISMISS_GUARD -> runAndEndIteration(parts.guard()::dismiss);
            case GUARD_PAUSED -> suspendForPause();
            case RENEW -> renew(view);
            case RENEW_TO_RESUME -> renewToResume(view);
            case RELEASE -> release(view, decision.sentence());
            case INITIALISE -> asHolder(view, OperationCode.INITDB.operation(), () -> server.initialise(INITIALISE));
            case START_FENCED -> start(view);
            case START_AS_PRIMARY -> startAsPrimary(view);
            case RESTORE_FENCE -> run(OperationCode.RESTORE_FENCE.operation(), true, () -> server.restoreFence(SHORT));
            case CUT_RECEIVER -> RecoverySkip.applies(view) ? cleanShutdown.promise(view) : stopReceiver(view);
            case PROMOTE -> promote(view);
            case KEEP_SYNC -> reconcileSync(view, standbys.step());
            case HAND_OVER -> handOver(view);
            case STOP -> stop.perform(view);
            case SHUT_DOWN -> stop.shutDownWithCluster(view);
            case GIVE_BACK -> stop.detach(view);
            case RELOAD -> reload();
            case RESTART -> restart(view);
            case STOP_FOR_REPAIR -> stopForRepair(view);
            case ADMIT_CLIENTS -> admitClients(view);
            case REFUSE_CLIENTS -> refuseClients();
            case KEEP_SLOTS -> reconcileSlots(view);
            case CLOSE_PORT ->
                run(RESTARTING, false, () -> server.rejoinSteps().orElseThrow().restartWithoutTcp(START));
            case REOPEN_PORT -> run(RESTARTING, false, () -> server.stopFast(START));
            case FOLLOW -> standby.follow(view);
            case ASK_UPSTREAM -> standby.queryPrimary(view);
            case REWIND -> standby.rewind(view);
            case CLONE -> standby.rebuild(view);
            case RESTORE ->
                run(RESTORING, false, requests.restoring(), done -> requests.complete(ActionResult.done(List.of())));
        };
    }

    /** A primary that has restarted on its timeline is first judged here. If it would give wrong data, it stops, and releases the lease. */
    private boolean admitClients(NodeView view) {
        PostgresServer server = parts.server();
        return view.memory().exclusion().fromElection().isPresent()
                ? run(RESTARTING, false, () -> server.stopFast(START))
                : run(
                        OperationCode.ACCEPT_CONNECTIONS.operation(),
                        true,
                        memory.fitness().judgingBefore(() -> server.admitClients(SHORT)));
    }

    private static boolean isReadOnly(NodeView view) {
        boolean isFenced = view.server().process() == ServerProcess.IN_RECOVERY
                && view.server().isFenceRaised();
        return view.memory().operation().isEmpty() && (isFenced || view.server().process() == ServerProcess.DOWN);
    }

    private boolean fenceAndExit(NodeDecision decision) {
        emergencyStop.killNow();
        parts.exit().accept(decision.sentence() + " (" + parts.log().health() + ")");
        return false;
    }

    /** Runs the action and returns false, because only the next iteration can see its result. */
    private static boolean runAndEndIteration(Runnable action) {
        action.run();
        return false;
    }

    /**
     * Suspends the lease deadline for a pause, in the guard first. Without a deadline the deadline thread is idle too.
     * Resuming sets the next deadline.
     */
    private boolean suspendForPause() {
        if (!parts.guard().markPaused()) {
            return false;
        }
        parts.clock().end();
        return true;
    }

    /**
     * Sends a renewal. While a resume is pending, every renewal refers to that resume, even if its first deadline has
     * passed without a response.
     */
    private boolean renew(NodeView view) {
        if (view.state().pause().kind() == PauseState.Kind.RESUMING) {
            return renewToResume(view);
        }
        renewals.updateAcknowledged(view);
        renewals.send(view.state(), Renewals.ownPosition(view));
        return true;
    }

    private boolean renewToResume(NodeView view) {
        Lease lease = view.state().lease().orElseThrow();
        renewals.updateAcknowledged(view);
        renewals.sendToResume(
                lease,
                view.state().settings(),
                Renewals.ownPosition(view),
                view.state().pause().resumeNumber());
        return true;
    }

    private boolean release(NodeView view, String why) {
        AppliedState applied = parts.log().applied();
        Epoch epoch = view.state().lastEpoch();
        Optional<Lease> held = applied.state().lease().filter(lease -> lease.isHeldBy(parts.self(), epoch));
        if (renewals.isReleasing(view.state().settings()) || held.isEmpty() || !renewals.areAllAppliedIn(applied)) {
            return false;
        }
        Lease lease = held.get();
        parts.clock().end(lease.epoch());
        renewals.releasing();
        String reason = memory.failure().map(Remark::text).orElse(why);
        Optional<NodeId> successor =
                Optional.of(parts.self()).filter(self -> view.state().pause().isStopped());
        ReleaseLease command = new ReleaseLease(
                parts.self(),
                lease.epoch(),
                lease.renewals(),
                Optional.empty(),
                successor,
                reason,
                ReasonFields.NONE
                        .with(Flag.OPERATION_FAILED, memory.failure().isPresent())
                        .with(Flag.DEGRADED, GivingWay.isFor(view, GiveWayCause.DEFECTIVE_DISK))
                        .in(view.state()));
        wake.onCompletion(parts.proposals().propose(command, RELEASE), outcome -> {
            LOG.atInfo()
                    .addKeyValue("node", parts.self())
                    .addKeyValue("epoch", lease.epoch())
                    .addKeyValue("outcome", outcome)
                    .log(FinalRelease.describe(outcome));
            if (!outcome.isApplied()) {
                renewals.notReleased(outcome);
            }
        });
        return true;
    }

    private boolean start(NodeView view) {
        Supplier<ActionResult<WalPosition>> fenced = memory.fitness()
                .judgingAfter(() -> parts.server()
                        .startFenced(
                                START,
                                () -> parts.statuses().others().values().stream()
                                        .anyMatch(seen ->
                                                seen.isFresh() && seen.status().acceptsWrites())));
        boolean isHolder = view.state()
                .lease()
                .filter(l -> l.holder().equals(parts.self()))
                .isPresent();
        Epoch epoch = view.state().lastEpoch();
        return run(STARTING, false, cleanShutdown.starting(view, fenced), result -> {
            cleanShutdown.started(result);
            if (!isHolder) {
                memory.rejoin().started(result);
            } else if (result instanceof ActionResult.Failed) {
                memory.failedAsHolder(epoch);
            }
        });
    }

    /** Starts the server on its timeline. If that fails, the rule table starts it fenced and promotes it. */
    private boolean startAsPrimary(NodeView view) {
        Optional<RestartSteps> steps = parts.server().restartSteps();
        if (steps.isEmpty()) {
            return start(view);
        }
        Epoch epoch = view.state().lastEpoch();
        WalPosition served = view.memory().servedPosition().orElseThrow();
        SyncSet set = sync.forPromotion(view.state(), view.others());
        return asHolder(
                view, STARTING, new StartAsPrimaryOperation(parts, steps.get(), epoch, served, set)::run, end -> {
                    if (end instanceof StartAsPrimaryOperation.Outcome.Started started && started.isSetInEffect()) {
                        sync.promoted(set, view.others());
                    }
                    noteRestart(epoch, served.timeline(), end);
                });
    }

    private void noteRestart(Epoch epoch, Timeline timeline, StartAsPrimaryOperation.Outcome end) {
        if (end instanceof StartAsPrimaryOperation.Outcome.NeedsPromotion failed) {
            String what = "could not restart PostgreSQL on timeline " + timeline
                    + ", so it will be promoted to a new timeline, which may empty its unlogged tables";
            LOG.atWarn()
                    .addKeyValue("node", parts.self())
                    .addKeyValue("reason", failed.reason())
                    .log(what);
            parts.journal()
                    .note(Note.of(
                            epoch, EventCode.TIMELINE_NOT_KEPT, what + ": " + ServerError.brief(failed.reason())));
        } else {
            String what = "restarted PostgreSQL on timeline " + timeline + "; its unlogged tables are kept";
            parts.journal().note(Note.of(epoch, EventCode.TIMELINE_KEPT, what));
        }
    }

    private boolean stopReceiver(NodeView view) {
        Epoch after = view.state().lastEpoch();
        boolean hasNoHolder = view.state().lease().isEmpty() && !view.state().isFollowing();
        Operation name = OperationCode.STOP_WAL_RECEIVER.operation();
        memory.operationStarted(name, false);
        // While no node holds the lease, promise the next epoch, so that no WAL from an earlier epoch is received any
        // more.
        Epoch promised = hasNoHolder ? after.next() : after;
        Optional<Long> suspicion = view.suspicionOfOtherHolder();
        operations.run(() -> standby.stopReceiver(view, promised, suspicion), (result, observation) -> {
            if (result instanceof ActionResult.Done<WalPosition> done && (hasNoHolder || suspicion.isPresent())) {
                finishOperation(name, recordPromise(after, suspicion, done, observation), observation);
            } else {
                finishOperation(name, result, observation);
            }
        });
        return true;
    }

    private ActionResult<WalPosition> recordPromise(
            Epoch after, Optional<Long> suspicion, ActionResult.Done<WalPosition> done, ServerObservation observation) {
        if (observation.incarnation().isEmpty()) {
            return ActionResult.failed(
                    "the incarnation of the data directory is unknown, so this node cannot give a promise for the election");
        }
        memory.recordReceiverStop(new ElectionPromise(
                after, done.value(), observation.incarnation().get(), suspicion));
        return done;
    }

    private boolean promote(NodeView view) {
        if (view.state().isLeasePaused()
                && !memory.isPausedLeaseConfirmed(view.state().lastEpoch())) {
            return confirmPausedLease(view.state().lastEpoch());
        }
        SyncSet set = sync.forPromotion(view.state(), view.others());
        PromoteOperation promotion = new PromoteOperation(parts, proposals, view, set);
        if (RecoverySkip.applies(view)) {
            WalPosition end = view.memory().cleanShutdown().orElseThrow();
            Supplier<Optional<Defect>> judging = memory.fitness().judgingPrimary(view.self(), view.state());
            return asHolder(
                    view,
                    PROMOTING,
                    () -> promotion.runWithoutRecovery(end, judging),
                    failure -> failure.ifPresentOrElse(cleanShutdown::attemptFailed, () -> {
                        recordPromotion(view);
                        cleanShutdown.promoted();
                    }));
        }
        return asHolder(view, PROMOTING, promotion::run, done -> {
            sync.promoted(set, view.others());
            recordPromotion(view);
        });
    }

    /**
     * Renews a paused lease before a promotion. Such a lease has no periodic renewals, so a release with an unknown
     * outcome could otherwise be applied when the server is already writable. After a renewal, it is rejected.
     */
    private boolean confirmPausedLease(Epoch epoch) {
        RenewLease renewal = new RenewLease(parts.self(), epoch, Optional.empty(), Optional.empty());
        Supplier<ActionResult<Void>> renewing = () -> {
            ProposalOutcome outcome = proposals.propose(renewal);
            return outcome.isApplied()
                    ? ActionResult.done()
                    : ActionResult.failed("a majority did not confirm the paused lease: " + outcome);
        };
        return run(PROMOTING, false, renewing, result -> {
            if (result instanceof ActionResult.Done<Void>) {
                memory.pausedLeaseConfirmed(epoch);
            }
        });
    }

    private boolean reconcileSync(NodeView view, SyncStep step) {
        Operation name = OperationCode.CHANGE_SYNCHRONOUS_STANDBYS.operation();
        memory.operationStarted(name, true);
        SyncOperation operation = new SyncOperation(parts, proposals, view, step, sync.unsettled());
        operations.run(operation::run, (result, observation) -> {
            noteSync(result, view);
            noteActivation(view.state(), parts.log().applied().state());
            finishOperation(name, result, observation);
        });
        return true;
    }

    private void noteActivation(ClusterState before, ClusterState after) {
        long active = after.policies().activeNumber();
        if (active != before.policies().activeNumber()) {
            parts.journal()
                    .note(Note.of(
                            after.lastEpoch(),
                            EventCode.POLICY_ACTIVATED,
                            "activated version " + active + " of the policy"));
        }
    }

    private void noteSync(ActionResult<SyncOperation.Outcome> result, NodeView before) {
        if (!(result instanceof ActionResult.Done<SyncOperation.Outcome> done)) {
            sync.invalidate();
            return;
        }
        switch (done.value()) {
            case SyncOperation.Outcome.Applied applied -> sync.applied(applied.set(), applied.from(), before.others());
            case SyncOperation.Outcome.Unknown notKnown -> sync.markUnsettled(notKnown.command());
            case SyncOperation.Outcome.Settled _ -> sync.settled();
            default -> sync.refused();
        }
    }

    private boolean handOver(NodeView view) {
        Switchover switchover = view.state().switchover().orElseThrow();
        Operation name = OperationCode.SWITCHOVER.named("switchover");
        memory.operationStarted(name, false);
        boolean mayPostpone = memory.beginHandOver(switchover.id());
        Consumer<Operation> phase = current -> wake.post(() -> memory.describeOperation(current));
        HandOverOperation handOver = new HandOverOperation(
                parts,
                proposals,
                view,
                switchover,
                phase,
                emergencyStop::stoppedCleanly,
                mayPostpone,
                HandOverOperation.Limits.DEFAULT,
                statuses,
                reportTolerance);
        operations.run(handOver::run, (result, observation) -> {
            if (result instanceof ActionResult.Done<HandOverOperation.Outcome> done) {
                memory.handedOver(switchover.id(), done.value());
            }
            finishOperation(name, result, observation);
        });
        return true;
    }

    /**
     * Makes the server refuse clients. Commits that were waiting become visible as a result, so the synchronous
     * standbys must confirm them before clients are admitted again.
     */
    private boolean refuseClients() {
        SuspicionSteps steps = parts.server().suspicionSteps().orElseThrow();
        return run(
                OperationCode.REJECT_CONNECTIONS.operation(),
                true,
                () -> steps.refuseClients(SHORT),
                result -> sync.invalidate());
    }

    private boolean reload() {
        requests.markStarted();
        return run(
                OperationCode.RELOAD.named("reloading"),
                true,
                () -> parts.server().reload(SHORT),
                requests::complete);
    }

    /**
     * Stops the server for a restart. The rule table then starts a primary on its timeline, or else like any stopped
     * server.
     */
    private boolean restart(NodeView view) {
        if (view.state().lease().map(Lease::holder).equals(Optional.of(parts.self()))) {
            memory.markRestartInPlace();
        }
        requests.markStarted();
        if (view.server().process() == ServerProcess.DOWN && requests.skipStop()) {
            return true;
        }
        boolean isPrimary = view.server().process().isPrimary();
        Supplier<ActionResult<Void>> stopping = requests.stopping(
                parts.server(),
                () -> (!isPrimary || pausePools()) && operations.stopYielding(),
                parts.statuses().acceptsNoLogin());
        return run(RESTARTING, false, operations.yielding(stopping), result -> {
            parts.statuses().endPoolPause();
            requests.stopped(result);
        });
    }

    /**
     * Pauses the connection pools between the checkpoint and the shutdown, on the operation thread. Returns false after
     * an interrupt, because the shutdown would then fail immediately and the server would be killed.
     */
    private boolean pausePools() {
        Consumer<Operation> phase = current -> wake.post(() -> memory.describeOperation(current));
        if (!parts.statuses().pausePoolsForRestart(step -> phase.accept(OperationCode.RESTART.named(step)))) {
            return true;
        }
        phase.accept(RESTARTING);
        return !Thread.currentThread().isInterrupted();
    }

    private boolean stopForRepair(NodeView view) {
        LoginRepairs repairs = memory.loginRepairs();
        return run(
                RESTARTING, false, repairs.stopping(parts.server(), LoginRules.hasSuccessor(view)), repairs::stopped);
    }

    private boolean reconcileSlots(NodeView view) {
        memory.slotsChecked();
        Set<NodeId> standbys = view.state().layout().standbysOf(parts.self());
        return run(OperationCode.MAINTAIN_SLOTS.operation(), true, () -> {
            ActionResult<Void> result = parts.server().reconcileSlots(standbys, SHORT);
            Map<NodeId, Lsn> cascaded = Cascade.positions(view);
            return cascaded.isEmpty() || result instanceof ActionResult.Failed<Void>
                    ? result
                    : parts.server()
                            .rejoinSteps()
                            .map(steps -> steps.releaseWal(cascaded, SHORT))
                            .orElse(result);
        });
    }

    /**
     * Runs an operation that the lease holder needs to become the primary. If it fails, the rule table releases the
     * lease.
     */
    private <T> boolean asHolder(NodeView view, Operation name, Supplier<ActionResult<T>> operation) {
        return asHolder(view, name, operation, done -> {});
    }

    private <T> boolean asHolder(
            NodeView view, Operation name, Supplier<ActionResult<T>> operation, Consumer<T> onSuccess) {
        Epoch epoch = view.state().lastEpoch();
        return run(name, false, operation, result -> {
            if (result instanceof ActionResult.Failed<T>) {
                memory.failedAsHolder(epoch);
            } else if (result instanceof ActionResult.Done<T> done) {
                onSuccess.accept(done.value());
            }
        });
    }

    private <T> boolean run(Operation name, boolean isNonDisruptive, Supplier<ActionResult<T>> operation) {
        return run(name, isNonDisruptive, operation, result -> {});
    }

    private <T> boolean run(
            Operation name,
            boolean isNonDisruptive,
            Supplier<ActionResult<T>> operation,
            Consumer<ActionResult<T>> onResult) {
        memory.operationStarted(name, isNonDisruptive);
        operations.run(operation, (result, observation) -> {
            onResult.accept(result);
            finishOperation(name, result, observation);
        });
        return true;
    }

    private void recordPromotion(NodeView view) {
        memory.slotsChecked();
        String what = LegacyText.promotedEvent(view.state().lastEpoch().number());
        parts.journal().note(Note.of(parts.log().applied().state().lastEpoch(), EventCode.PROMOTED, what));
    }

    /** Records a failure in the event log, unless it repeats the previous failure. */
    private void noteFailure(String what) {
        if (!what.equals(notedFailure)) {
            notedFailure = what;
            parts.journal().note(Note.failed(parts.log().applied().state().lastEpoch(), parts.self(), what));
        }
    }

    private <T> void finishOperation(Operation name, ActionResult<T> result, ServerObservation observation) {
        if (result instanceof ActionResult.Failed<T> failed) {
            LOG.atWarn()
                    .addKeyValue("node", parts.self())
                    .addKeyValue("operation", name.text())
                    .addKeyValue("reason", failed.reason())
                    .log("an operation failed");
            Remark why = name.failure(ServerError.brief(failed.reason()));
            memory.operationFailed(
                    failed.extent() == ActionResult.Extent.FILE_INACCESSIBLE
                            ? ProblemCode.REWIND_BLOCKED.remark(why.text())
                            : why);
            noteFailure(why.text());
        } else {
            LOG.atDebug()
                    .addKeyValue("node", parts.self())
                    .addKeyValue("operation", name.text())
                    .log("an operation completed");
            memory.operationSucceeded();
        }
        finished.accept(observation);
    }
}
