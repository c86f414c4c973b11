package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.CatchUpTime;
import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.decision.LossLimit;
import io.quorate.agent.core.decision.Obstacle;
import io.quorate.agent.core.decision.operator.DegradedSwitchover;
import io.quorate.agent.core.decision.operator.PortProblems;
import io.quorate.agent.core.decision.operator.SlotProtection;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.core.observation.SwitchoverActivity;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PortProber;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Upstream;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The old primary's part of a switchover. It checks that nothing would prolong the outage, runs a checkpoint, stops the
 * server, verifies that the target has all WAL, and releases the lease. Every phase continues while it makes progress
 * and fails when it stalls. A failure before the release cancels the switchover, and the node continues as primary.
 * Runs on the operation thread.
 */
final class HandOverOperation {
    private static final Logger LOG = LoggerFactory.getLogger(HandOverOperation.class);
    private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PROBE_TIME = Duration.ofSeconds(5);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);
    private static final String CANCELLED_MEANWHILE = "the switchover was cancelled in the meantime";
    private static final int SLOW_DISK_FACTOR = 4;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final NodeParts parts;
    private final BlockingProposals proposals;
    private final NodeView view;
    private final Switchover switchover;
    private final Consumer<Operation> phase;
    private final Runnable stopped;
    private final boolean mayPostpone;
    private final Limits limits;
    private final Supplier<Map<NodeId, SeenStatus>> statuses;
    private final ReportTolerance tolerance;

    /** The end of the lease as the running step last saw it. A late renewal may extend the lease after PostgreSQL was killed. */
    private OptionalLong leaseEndNanos = OptionalLong.empty();

    private boolean wasKilledAtLeaseEnd;

    /**
     * Creates one attempt of the switchover.
     *
     * @param stopped runs when the server has stopped, because the loop may have observed it running just before
     * @param mayPostpone whether there is still time to wait for a temporary obstacle to clear
     * @param statuses supplies the latest statuses of all nodes, including this one
     * @param tolerance is shared by all attempts of the switchover
     */
    HandOverOperation(
            NodeParts parts,
            BlockingProposals proposals,
            NodeView view,
            Switchover switchover,
            Consumer<Operation> phase,
            Runnable stopped,
            boolean mayPostpone,
            Limits limits,
            Supplier<Map<NodeId, SeenStatus>> statuses,
            ReportTolerance tolerance) {
        this.tolerance = tolerance;
        this.statuses = statuses;
        this.limits = limits;
        this.stopped = stopped;
        this.mayPostpone = mayPostpone;
        this.parts = parts;
        this.proposals = proposals;
        this.view = view;
        this.switchover = switchover;
        this.phase = phase;
    }

    /**
     * The time limits for PostgreSQL.
     *
     * @param checkpoint the limit for the checkpoint, during which clients can still write
     * @param stop the limit for the shutdown, during which they cannot
     * @param catchUp how long one attempt waits for a target that is behind
     * @param awaitsSlots false for the stop of a node, whose command has already waited for the copies of the slots
     */
    record Limits(StopLimit checkpoint, StopLimit stop, Duration catchUp, boolean awaitsSlots) {
        /** Applies to a switchover that an operator has requested. */
        static final Limits DEFAULT = new Limits(
                StopLimit.withoutProgress(Duration.ofSeconds(30)),
                StopLimit.withoutProgress(Duration.ofSeconds(15)),
                Duration.ZERO,
                true);
    }

    /** The outcome of an attempt. */
    sealed interface Outcome {
        /** The lease was released, and the target takes over. */
        record Released() implements Outcome {}

        /**
         * The switchover is postponed and will be tried again. Clients can still write.
         *
         * @param bytesToReplay how far the target's replay is behind the primary, or {@link LossLimit#UNKNOWN_BYTES}
         */
        record Postponed(String reason, long bytesToReplay) implements Outcome {}

        /**
         * The switchover was cancelled. This node stays the primary, or restarts as the primary if its server was
         * stopped.
         */
        record Cancelled(String reason, boolean serverIsDown) implements Outcome {}

        /** It is unknown whether the release was applied. The next renewal resolves this. */
        record Unknown() implements Outcome {}
    }

    ActionResult<Outcome> run() {
        Optional<ActionResult<Outcome>> before = checkPreconditions();
        if (before.isPresent()) {
            return before.get();
        }
        BooleanSupplier isInTime = watchingLease(limits.checkpoint());
        Optional<ActionResult<Outcome>> since = checkpoint(isInTime)
                .or(() -> checkTargetPort(isInTime))
                .or(this::checkPreconditions)
                .or(this::pausePoolsAndCheck);
        return since.isPresent() ? since.get() : stopAndRelease();
    }

    /** Runs the checkpoint, and returns the outcome of the attempt if the checkpoint did not complete. */
    private Optional<ActionResult<Outcome>> checkpoint(BooleanSupplier isInTime) {
        phase.accept(SwitchoverActivity.CHECKPOINT);
        BooleanSupplier isWanted = () -> isInTime.getAsBoolean() && isStillPending();
        Duration stall = stallTime(limits.checkpoint());
        ActionResult<Void> checkpoint = isDiskDegraded()
                ? parts.server().checkpointAtOnce(stall, isWanted)
                : parts.server().checkpoint(stall, isWanted);
        if (!(checkpoint instanceof ActionResult.Failed<Void> failed)) {
            return Optional.empty();
        }
        noticeKill();
        if (!isStillPending()) {
            return Optional.of(cancel(CANCELLED_MEANWHILE, false));
        }
        if (parts.statuses().acceptsNoLogin() && !hasLeaseExpired()) {
            // The shutdown needs no session, and writes its own checkpoint.
            return Optional.empty();
        }
        if (failed.extent() == ActionResult.Extent.COMMITS_BLOCKED && !hasLeaseExpired()) {
            return Optional.of(postpone(PostgresServer.COMMITS_BLOCKED));
        }
        String reason = isInTime.getAsBoolean() ? failed.reason() : "it did not finish within half of --timeout";
        return Optional.of(cancel("the checkpoint" + LegacyText.FAILED + reason, false));
    }

    /** A series of slow flushes can look like a stall. */
    private Duration stallTime(StopLimit limit) {
        return limit.time().multipliedBy(isDiskDegraded() ? SLOW_DISK_FACTOR : 1);
    }

    private boolean isDiskDegraded() {
        return DegradedSwitchover.has(cluster(), parts.self(), Degradation.Resource.WAL_DISK);
    }

    private void describe(String step) {
        phase.accept(OperationCode.SWITCHOVER.named(step));
    }

    private ActionResult<Outcome> postpone(String reason) {
        return mayPostpone ? ActionResult.done(new Outcome.Postponed(reason, bytesToReplay())) : cancel(reason, false);
    }

    /**
     * Checks the preconditions again, because the cluster may have changed since the request or during the checkpoint.
     * Returns the outcome of the attempt if they do not hold.
     */
    private Optional<ActionResult<Outcome>> checkPreconditions() {
        Optional<String> obstacle = isStillPending() ? obstacle() : Optional.of(CANCELLED_MEANWHILE);
        if (obstacle.isPresent()) {
            return obstacle.map(reason -> cancel(reason, false));
        }
        return temporaryObstacle().map(this::postpone).or(this::awaitSlotCopies);
    }

    /** Cancels the switchover if the target's port has been blocked since the request. */
    private Optional<ActionResult<Outcome>> checkTargetPort(BooleanSupplier isInTime) {
        ClusterState state = view.state();
        Upstream target = Upstream.of(switchover.to(), state, statuses.get(), state.lastEpoch());
        boolean hasFailed = parts.server()
                .portProber()
                .filter(prober -> prober.probe(target, PortHistory.TIMEOUT) == PortProber.Result.FAILED)
                .isPresent();
        if (!hasFailed && PortProblems.ofTarget(cluster(), switchover.to()).isEmpty()) {
            return Optional.empty();
        }
        // One failed probe proves nothing, and the voters discard their successful probes when a switchover begins.
        describe("switchover: waiting for the probes of the port of " + switchover.to());
        BooleanSupplier isWanted = () -> isInTime.getAsBoolean() && isStillPending() && isTargetStreaming();
        boolean _ = parts.threads().await(() -> !isWanted.getAsBoolean(), POLL_INTERVAL, PROBE_TIME);
        return PortProblems.ofTarget(cluster(), switchover.to()).map(reason -> cancel(reason, false));
    }

    /** Postpones the switchover while it would lose a protected replication slot. */
    private Optional<ActionResult<Outcome>> awaitSlotCopies() {
        boolean acceptsLoss = switchover.fields().has(Flag.ACCEPTS_SLOT_LOSS);
        if (!limits.awaitsSlots() || (acceptsLoss && !mayPostpone) || SlotProtection.isUrgent(cluster())) {
            return Optional.empty();
        }
        ActionResult<List<String>> slots = parts.server().protectedSlots(QUERY_TIMEOUT);
        if (slots instanceof ActionResult.Failed<List<String>>
                && parts.statuses().acceptsNoLogin()) {
            return Optional.empty();
        }
        Optional<String> obstacle = slots instanceof ActionResult.Done<List<String>> known
                ? SlotProtection.obstacle(cluster(), switchover.to(), known.value())
                : Optional.of("could not list the replication slots: "
                        + ((ActionResult.Failed<List<String>>) slots).reason());
        return obstacle.map(reason -> mayPostpone
                ? postpone(reason)
                : cancel(reason + " (run 'clusterctl slot protect' for the slot, or add --accept-slot-loss)", false));
    }

    /**
     * Pauses the connection pools and checks the preconditions again. This comes last, so that pooled clients can write
     * during the checkpoint.
     */
    private Optional<ActionResult<Outcome>> pausePoolsAndCheck() {
        if (!parts.statuses().pausePools(switchover.id(), this::describe)) {
            return Optional.empty();
        }
        // After an interrupt the shutdown would fail immediately, and a server whose shutdown fails is killed.
        if (Thread.currentThread().isInterrupted()) {
            return Optional.of(cancel("the primary's agent is shutting down", false));
        }
        return (isStillPending() ? obstacle() : Optional.of(CANCELLED_MEANWHILE)).map(reason -> cancel(reason, false));
    }

    /** Returns a temporary condition that would prolong the outage for clients, if there is one. */
    private Optional<String> temporaryObstacle() {
        if (target().stream()
                .flatMap(status -> status.remarks().notes().stream())
                .anyMatch(note -> note.code() == ProblemCode.POSTGRES_SLOW)) {
            return Optional.of("PostgreSQL on " + switchover.to() + " is slow, so its WAL position may be out of date");
        }
        Optional<String> behind = catchUpObstacle();
        if (behind.isPresent()) {
            return behind;
        }
        ActionResult<List<String>> uninterruptible = parts.server().uninterruptibleSessions(QUERY_TIMEOUT);
        if (uninterruptible instanceof ActionResult.Failed<List<String>> failed) {
            return parts.statuses().acceptsNoLogin()
                    ? Optional.empty()
                    : Optional.of("could not determine whether all sessions can be terminated: " + failed.reason());
        }
        List<String> sessions = ((ActionResult.Done<List<String>>) uninterruptible).value();
        return sessions.isEmpty()
                ? Optional.empty()
                : Optional.of("PostgreSQL would not shut down, because it cannot interrupt "
                        + String.join("; ", sessions) + " (run 'clusterctl restart " + parts.self()
                        + " --in-place' to force a restart of the server)");
    }

    /** Returns why the target would need too long to catch up, if it would. */
    private Optional<String> catchUpObstacle() {
        Supplier<Optional<String>> obstacle = () -> CatchUpTime.obstacle(cluster(), switchover.to());
        boolean hasCaughtUp = !limits.catchUp().isZero()
                && parts.threads().await(() -> obstacle.get().isEmpty(), POLL_INTERVAL, limits.catchUp());
        return hasCaughtUp ? Optional.empty() : obstacle.get();
    }

    private long bytesToReplay() {
        return CatchUpTime.of(cluster(), switchover.to())
                .map(CatchUpTime::bytesToReplay)
                .orElse(LossLimit.UNKNOWN_BYTES);
    }

    private ClusterView cluster() {
        return new ClusterView(parts.log().applied().state(), statuses.get(), maxReportAge());
    }

    private Duration maxReportAge() {
        return tolerance.maxAge(
                switchover, new ClusterView(view.state(), statuses.get(), SeenStatus.FRESH), parts.self());
    }

    private Optional<NodeStatus> target() {
        return Optional.ofNullable(parts.statuses().others().get(switchover.to()))
                .map(SeenStatus::status);
    }

    private ActionResult<Outcome> stopAndRelease() {
        // The shutdown refuses new connections and terminates existing ones. After any later start, the server refuses
        // clients until the agent admits them.
        describe("switchover: stopping PostgreSQL");
        ActionResult<WalPosition> stop =
                parts.server().shutDown(stallTime(limits.stop()), watchingLease(limits.stop()));
        if (stop instanceof ActionResult.Failed<WalPosition> failed) {
            noticeKill();
            // Clients are already disconnected. The sooner the server is killed, the sooner it can restart for them.
            var _ = parts.server().kill(STOP_TIMEOUT);
            stopped.run();
            return cancel(failed.reason(), true);
        }
        stopped.run();
        WalPosition end = ((ActionResult.Done<WalPosition>) stop).value();
        describe("switchover: waiting for " + switchover.to() + " to receive WAL up to " + end.lsn());
        if (!targetHasReceived(end.lsn())) {
            return cancelAfterShutdown(switchover.to() + " did not confirm WAL position " + end.lsn() + " within "
                    + CONFIRMATION_TIMEOUT.toSeconds() + " s");
        }
        if (!isStillPending()) {
            return cancelAfterShutdown(CANCELLED_MEANWHILE);
        }
        describe("switchover: releasing the lease");
        Outcome released = release(end);
        describe("switchover: stopping the remaining PostgreSQL processes");
        var _ = parts.server().stopFast(STOP_TIMEOUT);
        return ActionResult.done(released);
    }

    private ActionResult<Outcome> cancelAfterShutdown(String reason) {
        var _ = parts.server().stopFast(STOP_TIMEOUT);
        return cancel(reason, true);
    }

    /**
     * Returns true if the switchover is still pending. Otherwise the requester may already have been notified that it
     * failed.
     */
    private boolean isStillPending() {
        return parts.log()
                .applied()
                .state()
                .switchover()
                .filter(pending -> pending.id() == switchover.id())
                .isPresent();
    }

    /**
     * Returns the reason why the coordinator would not choose the target after this server has stopped, if there is
     * one.
     */
    private Optional<String> obstacle() {
        if (!isTargetStreaming()) {
            return Optional.of(switchover.to() + " is not streaming from this node");
        }
        ClusterState state = parts.log().applied().state();
        ClusterView now = new ClusterView(state, parts.statuses().others(), maxReportAge());
        return Optional.ofNullable(state.members().get(switchover.to()))
                .flatMap(target -> Eligibility.obstacles(now, target).stream().findFirst())
                .map(Obstacle::message)
                .or(() -> switchover.fields().has(Flag.DEGRADED) && !SwitchoverLosses.areUnloggedTablesExpendable(state)
                        ? parts.server().unloggedObstacle()
                        : Optional.empty());
    }

    private boolean isTargetStreaming() {
        SeenStatus target = parts.statuses().others().get(switchover.to());
        return target != null
                && target.isFresh(maxReportAge())
                && target.status().role() == NodeRole.STANDBY
                && (target.status().upstream().equals(Optional.of(parts.self()))
                        || cluster().streamsFromPrimary(switchover.to()));
    }

    /**
     * Returns true if the target has received the shutdown checkpoint record. That record starts at {@code end}, so the
     * target's WAL must extend beyond it. Waits for as long as the target keeps receiving WAL.
     */
    private boolean targetHasReceived(Lsn end) {
        Optional<Lsn> before = received();
        while (!parts.threads()
                .await(
                        () -> received().filter(lsn -> lsn.isAfter(end)).isPresent(),
                        POLL_INTERVAL,
                        CONFIRMATION_TIMEOUT)) {
            Optional<Lsn> now = received();
            if (now.isEmpty() || before.isEmpty() || !now.get().isAfter(before.get())) {
                return false;
            }
            before = now;
        }
        return true;
    }

    private Optional<Lsn> received() {
        return target().flatMap(NodeStatus::lsn);
    }

    private Outcome release(WalPosition end) {
        FinalRelease release = new FinalRelease(parts, proposals, view.state().lastEpoch());
        String why = LegacyText.RELEASED_FOR_SWITCHOVER + switchover.to() + " by " + switchover.requestedBy();
        return release.send(Optional.of(end), Optional.of(switchover.to()), why).isApplied()
                ? new Outcome.Released()
                : new Outcome.Unknown();
    }

    private BooleanSupplier watchingLease(StopLimit limit) {
        BooleanSupplier isInTime = limit.start(parts.nanoTime());
        return () -> {
            long now = parts.nanoTime().getAsLong();
            leaseEndNanos = OptionalLong.of(
                    now + parts.clock().remaining().orElse(Duration.ZERO).toNanos());
            return isInTime.getAsBoolean();
        };
    }

    private void noticeKill() {
        wasKilledAtLeaseEnd = leaseEndNanos.isPresent()
                && parts.nanoTime().getAsLong() - leaseEndNanos.getAsLong() >= 0
                && parts.processes().postmaster().isEmpty();
    }

    /**
     * Returns true if the lease has expired. The guards then kill PostgreSQL, and the running step sees only that the
     * server has gone.
     */
    private boolean hasLeaseExpired() {
        return (wasKilledAtLeaseEnd || !parts.clock().isSafe())
                && !parts.log().applied().state().isLeasePaused();
    }

    private ActionResult<Outcome> cancel(String cause, boolean serverIsDown) {
        String reason = hasLeaseExpired()
                ? "the lease of " + parts.self() + LegacyText.LEASE_EXPIRED_IN_SWITCHOVER
                        + ", so its PostgreSQL was killed and a failover follows (" + cause + ")"
                : cause;
        LOG.atWarn()
                .addKeyValue("node", parts.self())
                .addKeyValue("to", switchover.to())
                .addKeyValue("reason", reason)
                .log("the switchover was cancelled");
        proposals.propose(new EndSwitchover(switchover.id(), false, reason));
        return ActionResult.done(new Outcome.Cancelled(reason, serverIsDown));
    }
}
