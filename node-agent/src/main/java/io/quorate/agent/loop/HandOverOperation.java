package io.quorate.agent.loop;

import io.quorate.agent.decision.Eligibility;
import io.quorate.agent.decision.Obstacle;
import io.quorate.agent.decision.sync.StandbySelection;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.ReplayLag;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.observation.StopLimit;
import io.quorate.agent.observation.SwitchoverActivity;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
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
    private static final Duration CONFIRMATION = Duration.ofSeconds(5);
    private static final Duration QUESTION = Duration.ofSeconds(5);
    private static final Duration END = Duration.ofSeconds(10);
    private static final String OVERTAKEN = "the switchover was cancelled in the meantime";
    private static final Duration LOOK = Duration.ofMillis(5);

    private final NodeParts parts;
    private final SeenProposals proposals;
    private final NodeView view;
    private final Switchover asked;
    private final Consumer<Operation> phase;
    private final Runnable stopped;
    private final boolean mayPutOff;
    private final Limits limits;
    private final ReplayLag lag;

    /** The end of the lease as the running step last saw it. A late renewal may extend the lease after PostgreSQL was killed. */
    private OptionalLong leaseEndNanos = OptionalLong.empty();

    private boolean wasKilledAtLeaseEnd;

    /**
     * Creates one attempt of the switchover.
     *
     * @param stopped runs when the server has stopped, because the loop may have observed it running just before
     * @param mayPutOff whether there is still time to wait for a temporary obstacle to clear
     */
    HandOverOperation(
            NodeParts parts,
            SeenProposals proposals,
            NodeView view,
            Switchover asked,
            Consumer<Operation> phase,
            Runnable stopped,
            boolean mayPutOff,
            Limits limits,
            ReplayLag lag) {
        this.lag = lag;
        this.limits = limits;
        this.stopped = stopped;
        this.mayPutOff = mayPutOff;
        this.parts = parts;
        this.proposals = proposals;
        this.view = view;
        this.asked = asked;
        this.phase = phase;
    }

    /**
     * The time limits for PostgreSQL.
     *
     * @param checkpoint the limit for the checkpoint, during which clients can still write
     * @param stop the limit for the shutdown, during which they cannot
     */
    record Limits(StopLimit checkpoint, StopLimit stop) {
        /** Applies to a switchover that an operator has requested. */
        static final Limits USUAL = new Limits(
                StopLimit.withoutProgress(Duration.ofSeconds(30)), StopLimit.withoutProgress(Duration.ofSeconds(15)));
    }

    /** The outcome of an attempt. */
    sealed interface End {
        /** The lease was released, and the target takes over. */
        record Released() implements End {}

        /**
         * The switchover is postponed and will be tried again. Clients can still write.
         *
         * @param bytesToReplay how far the target's replay is behind
         */
        record PutOff(String reason, long bytesToReplay) implements End {}

        /**
         * The switchover was cancelled. This node stays the primary, or restarts as the primary if its server was
         * stopped.
         */
        record CalledOff(String reason, boolean serverIsDown) implements End {}

        /** It is unknown whether the release was applied. The next renewal resolves this. */
        record NotKnown() implements End {}
    }

    ActionResult<End> run() {
        Optional<ActionResult<End>> before = prevented();
        if (before.isPresent()) {
            return before.get();
        }
        Optional<ActionResult<End>> since = checkpoint().or(this::prevented).or(this::preventedOncePoolsPause);
        return since.isPresent() ? since.get() : stopAndRelease();
    }

    /** Runs the checkpoint, and returns the outcome of the attempt if the checkpoint did not complete. */
    private Optional<ActionResult<End>> checkpoint() {
        phase.accept(SwitchoverActivity.CHECKPOINT);
        BooleanSupplier isInTime = watchingLease(limits.checkpoint());
        ActionResult<Void> checkpoint = parts.server()
                .checkpoint(limits.checkpoint().time(), () -> {
                    sampleLag();
                    return isInTime.getAsBoolean() && isStillAsked();
                });
        if (!(checkpoint instanceof ActionResult.Failed<Void> failed)) {
            return Optional.empty();
        }
        noticeKill();
        if (!isStillAsked()) {
            return Optional.of(calledOff(OVERTAKEN, false));
        }
        if (failed.extent() == ActionResult.Extent.COMMITS_BLOCKED && !hasLeaseExpired()) {
            return Optional.of(putOff(PostgresServer.COMMITS_BLOCKED));
        }
        String reason = isInTime.getAsBoolean() ? failed.reason() : "it did not finish within half of --timeout";
        return Optional.of(calledOff("the checkpoint" + LegacyText.FAILED + reason, false));
    }

    private void describe(String step) {
        phase.accept(OperationCode.SWITCHOVER.named(step));
    }

    private ActionResult<End> putOff(String reason) {
        return mayPutOff ? ActionResult.done(new End.PutOff(reason, bytesToReplay())) : calledOff(reason, false);
    }

    /**
     * Checks the preconditions again, because the cluster may have changed since the request or during the checkpoint.
     * Returns the outcome of the attempt if they do not hold.
     */
    private Optional<ActionResult<End>> prevented() {
        Optional<String> obstacle = isStillAsked() ? obstacle() : Optional.of(OVERTAKEN);
        if (obstacle.isPresent()) {
            return obstacle.map(reason -> calledOff(reason, false));
        }
        return holdUp().map(this::putOff);
    }

    /**
     * Pauses the connection pools and checks the preconditions again. This comes last, so that pooled clients can write
     * during the checkpoint.
     */
    private Optional<ActionResult<End>> preventedOncePoolsPause() {
        if (!parts.statuses().pausePools(asked.id(), this::describe)) {
            return Optional.empty();
        }
        // After an interrupt the shutdown would fail immediately, and a server whose shutdown fails is killed.
        if (Thread.currentThread().isInterrupted()) {
            return Optional.of(calledOff("the primary's agent is shutting down", false));
        }
        return (isStillAsked() ? obstacle() : Optional.of(OVERTAKEN)).map(reason -> calledOff(reason, false));
    }

    /** Returns a temporary condition that would prolong the outage for clients, if there is one. */
    private Optional<String> holdUp() {
        if (target().stream()
                .flatMap(status -> status.remarks().notes().stream())
                .anyMatch(note -> note.code() == ProblemCode.POSTGRES_SLOW)) {
            return Optional.of("PostgreSQL on " + asked.to() + " is slow, so its WAL position may be out of date");
        }
        if (!isReplayClose()) {
            return Optional.of(
                    asked.to() + " has " + (bytesToReplay() >> 20)
                            + " MB to replay, and clients could not write until it has replayed them; queries on the standby may delay replay");
        }
        ActionResult<List<String>> staying = parts.server().unendingSessions(QUESTION);
        if (staying instanceof ActionResult.Failed<List<String>> failed) {
            return Optional.of("could not determine whether all sessions can be terminated: " + failed.reason());
        }
        List<String> sessions = ((ActionResult.Done<List<String>>) staying).value();
        return sessions.isEmpty()
                ? Optional.empty()
                : Optional.of("PostgreSQL would not shut down, because it cannot interrupt " + String.join("; ", sessions) + " (run 'clusterctl restart " + parts.self() + " --in-place' to force a restart of the server)");
    }

    /**
     * Returns true if the target's replay lag is small. The lag is measured across attempts. A first attempt that
     * cannot be postponed waits for the measurement instead.
     */
    private boolean isReplayClose() {
        boolean mustWait = !mayPutOff && !lag.hasSamples();
        sampleLag();
        BooleanSupplier isClose = () -> bytesToReplay() <= StandbySelection.CLOSE_BYTES
                || target().filter(lag::isShort).isPresent();
        return mustWait ? parts.threads().await(isClose, LOOK, ReplayLag.LONGEST) : isClose.getAsBoolean();
    }

    private void sampleLag() {
        target().ifPresent(lag::sample);
    }

    private long bytesToReplay() {
        return target().map(NodeStatus::bytesToReplay).orElse(0L);
    }

    private Optional<NodeStatus> target() {
        return Optional.ofNullable(parts.statuses().others().get(asked.to())).map(SeenStatus::status);
    }

    private ActionResult<End> stopAndRelease() {
        // The shutdown refuses new connections and terminates existing ones. After any later start, the server refuses
        // clients until the agent admits them.
        describe("switchover: stopping PostgreSQL");
        ActionResult<WalPosition> stop = parts.server().shutDown(limits.stop().time(), watchingLease(limits.stop()));
        if (stop instanceof ActionResult.Failed<WalPosition> failed) {
            noticeKill();
            // Clients are already disconnected. The sooner the server is killed, the sooner it can restart for them.
            boolean unused = parts.server().endAtOnce(END);
            stopped.run();
            return calledOff(failed.reason(), true);
        }
        stopped.run();
        WalPosition end = ((ActionResult.Done<WalPosition>) stop).value();
        describe("switchover: waiting for " + asked.to() + " to receive WAL up to " + end.lsn());
        if (!holds(end.lsn())) {
            return takenBack(
                    asked.to() + " did not confirm WAL position " + end.lsn() + " within " + CONFIRMATION.toSeconds() + " s");
        }
        if (!isStillAsked()) {
            return takenBack(OVERTAKEN);
        }
        describe("switchover: releasing the lease");
        End released = release(end);
        describe("switchover: stopping the remaining PostgreSQL processes");
        ActionResult<WalPosition> unused = parts.server().stopFast(END);
        return ActionResult.done(released);
    }

    private ActionResult<End> takenBack(String reason) {
        ActionResult<WalPosition> unused = parts.server().stopFast(END);
        return calledOff(reason, true);
    }

    /**
     * Returns true if the switchover is still pending. Otherwise the requester may already have been notified that it
     * failed.
     */
    private boolean isStillAsked() {
        return parts.log()
                .applied()
                .state()
                .switchover()
                .filter(pending -> pending.id() == asked.id())
                .isPresent();
    }

    /**
     * Returns the reason why the coordinator would not choose the target after this server has stopped, if there is
     * one.
     */
    private Optional<String> obstacle() {
        if (!isTargetStreaming()) {
            return Optional.of(asked.to() + " is not streaming from this node");
        }
        ClusterState state = parts.log().applied().state();
        ClusterView now = new ClusterView(state, parts.statuses().others(), SeenStatus.FRESH);
        return Optional.ofNullable(state.members().get(asked.to()))
                .flatMap(target -> Eligibility.obstacles(now, target).stream().findFirst())
                .map(Obstacle::sentence);
    }

    private boolean isTargetStreaming() {
        SeenStatus target = parts.statuses().others().get(asked.to());
        return target != null
                && target.isFresh()
                && target.status().role() == NodeRole.STANDBY
                && target.status().upstream().equals(Optional.of(parts.self()));
    }

    /**
     * Returns true if the target has received the shutdown checkpoint record. That record starts at {@code end}, so the
     * target's WAL must extend beyond it. Waits for as long as the target keeps receiving WAL.
     */
    private boolean holds(Lsn end) {
        Optional<Lsn> before = received();
        while (!parts.threads()
                .await(() -> received().filter(lsn -> lsn.isAfter(end)).isPresent(), LOOK, CONFIRMATION)) {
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

    private End release(WalPosition end) {
        FinalRelease release = new FinalRelease(parts, proposals, view.state().lastEpoch());
        String why = "switchover to " + asked.to() + " by " + asked.requestedBy();
        return release.send(Optional.of(end), Optional.of(asked.to()), why).isApplied()
                ? new End.Released()
                : new End.NotKnown();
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
                && !parts.log().applied().state().pause().holdsDecisions();
    }

    private ActionResult<End> calledOff(String cause, boolean serverIsDown) {
        String reason = hasLeaseExpired()
                ? "the lease of " + parts.self() + LegacyText.LEASE_EXPIRED_IN_SWITCHOVER
                        + ", so its PostgreSQL was killed and a failover follows (" + cause + ")"
                : cause;
        LOG.atWarn()
                .addKeyValue("node", parts.self())
                .addKeyValue("to", asked.to())
                .addKeyValue("reason", reason)
                .log("the switchover was cancelled");
        proposals.propose(new EndSwitchover(asked.id(), false, reason));
        return ActionResult.done(new End.CalledOff(reason, serverIsDown));
    }
}
