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
 * The old primary's part of a switchover: see that nothing would keep clients out for long, checkpoint, stop, see that the target holds the end
 * of the WAL, release. Every phase continues while it makes progress and fails when it stalls; before the release a phase that fails calls the switchover off, and the node comes back as
 * primary. Runs on the operation thread.
 */
final class HandOverOperation {
    private static final Logger LOG = LoggerFactory.getLogger(HandOverOperation.class);
    private static final Duration CONFIRMATION = Duration.ofSeconds(5);
    private static final Duration QUESTION = Duration.ofSeconds(5);
    private static final Duration END = Duration.ofSeconds(10);
    private static final String OVERTAKEN = "it was called off meanwhile";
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
     * @param stopped runs when the server has stopped: the loop may have seen it run a moment ago
     * @param mayPutOff there is still time to wait for what may pass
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
     * How long PostgreSQL is given.
     *
     * @param checkpoint while clients write
     * @param stop while nobody can
     */
    record Limits(StopLimit checkpoint, StopLimit stop) {
        /** Applies to a switchover that an operator has requested. */
        static final Limits USUAL = new Limits(
                StopLimit.withoutProgress(Duration.ofSeconds(30)), StopLimit.withoutProgress(Duration.ofSeconds(15)));
    }

    /** How it ended. */
    sealed interface End {
        /** The lease is gone; the target takes over. */
        record Released() implements End {}

        /**
         * The switchover is postponed and will be tried again. Clients can still write.
         *
         * @param bytesToReplay how far the target's replay is behind
         */
        record PutOff(String reason, long bytesToReplay) implements End {}

        /** Called off: this node stays primary, or comes back as one when its server was stopped. */
        record CalledOff(String reason, boolean serverIsDown) implements End {}

        /** The release may or may not count: a renewal settles it. */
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

    /** Returns how the attempt has ended if the checkpoint did not complete. */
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

    /** Much can have happened since somebody asked, or during the checkpoint. */
    private Optional<ActionResult<End>> prevented() {
        Optional<String> obstacle = isStillAsked() ? obstacle() : Optional.of(OVERTAKEN);
        if (obstacle.isPresent()) {
            return obstacle.map(reason -> calledOff(reason, false));
        }
        return holdUp().map(this::putOff);
    }

    /** Last of all, so that their clients write during the checkpoint. */
    private Optional<ActionResult<End>> preventedOncePoolsPause() {
        if (!parts.statuses().pausePools(asked.id(), this::describe)) {
            return Optional.empty();
        }
        // The stop would fail at once, and a server whose stop fails is killed.
        if (Thread.currentThread().isInterrupted()) {
            return Optional.of(calledOff("the primary's agent has ended", false));
        }
        return (isStillAsked() ? obstacle() : Optional.of(OVERTAKEN)).map(reason -> calledOff(reason, false));
    }

    /** What would keep clients out for long, and may pass. */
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
            return Optional.of("whether all sessions would end is not known: " + failed.reason());
        }
        List<String> sessions = ((ActionResult.Done<List<String>>) staying).value();
        return sessions.isEmpty()
                ? Optional.empty()
                : Optional.of("PostgreSQL would not stop, because it cannot interrupt " + String.join("; ", sessions)
                        + " ('clusterctl restart " + parts.self() + " --in-place' ends the server with it)");
    }

    /** The lag is measured across attempts. An attempt that is the first and cannot be postponed waits for the measurement instead. */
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
        // The stop refuses new connections and ends the others; every start after it refuses clients until they are
        // admitted.
        describe("switchover: stopping PostgreSQL");
        ActionResult<WalPosition> stop = parts.server().shutDown(limits.stop().time(), watchingLease(limits.stop()));
        if (stop instanceof ActionResult.Failed<WalPosition> failed) {
            noticeKill();
            // Clients are out already: it is back for them the sooner it has ended.
            boolean unused = parts.server().endAtOnce(END);
            stopped.run();
            return calledOff(failed.reason(), true);
        }
        stopped.run();
        WalPosition end = ((ActionResult.Done<WalPosition>) stop).value();
        describe("switchover: waiting for " + asked.to() + " to hold " + end.lsn());
        if (!holds(end.lsn())) {
            return takenBack(
                    asked.to() + " did not confirm " + end.lsn() + " within " + CONFIRMATION.toSeconds() + " s");
        }
        if (!isStillAsked()) {
            return takenBack(OVERTAKEN);
        }
        describe("switchover: releasing the lease");
        End released = release(end);
        describe("switchover: ending what is left of PostgreSQL");
        ActionResult<WalPosition> unused = parts.server().stopFast(END);
        return ActionResult.done(released);
    }

    private ActionResult<End> takenBack(String reason) {
        ActionResult<WalPosition> unused = parts.server().stopFast(END);
        return calledOff(reason, true);
    }

    /** Whoever asked may have been told already that it came to nothing. */
    private boolean isStillAsked() {
        return parts.log()
                .applied()
                .state()
                .switchover()
                .filter(pending -> pending.id() == asked.id())
                .isPresent();
    }

    /** Why the coordinator would not choose the target once this server has stopped. */
    private Optional<String> obstacle() {
        if (!isTargetStreaming()) {
            return Optional.of(asked.to() + " does not stream from this node");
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

    /** The shutdown record begins at {@code end}: a standby whose WAL goes beyond holds it. Waits for as long as the target receives WAL. */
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

    /** The guards kill PostgreSQL when the lease expires, and the running step only sees a server that has gone. */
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
                .log("the switchover is called off");
        proposals.propose(new EndSwitchover(asked.id(), false, reason));
        return ActionResult.done(new End.CalledOff(reason, serverIsDown));
    }
}
