package io.quorate.agent.loop;

import io.quorate.agent.decision.Eligibility;
import io.quorate.agent.decision.Obstacle;
import io.quorate.agent.decision.sync.StandbySelection;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The old primary's part of a switchover: see that nothing would keep clients out for long, checkpoint, stop, see that the target holds the end
 * of the WAL, release. Every phase has a time-out; before the release a phase that fails calls the switchover off, and the node comes back as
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
    private final Consumer<String> phase;
    private final Runnable stopped;
    private final boolean mayPutOff;
    private final Limits limits;

    /**
     * @param stopped runs when the server has stopped: the loop may have seen it run a moment ago
     * @param mayPutOff there is still time to wait for what may pass
     */
    HandOverOperation(
            NodeParts parts,
            SeenProposals proposals,
            NodeView view,
            Switchover asked,
            Consumer<String> phase,
            Runnable stopped,
            boolean mayPutOff,
            Limits limits) {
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
    record Limits(Duration checkpoint, Duration stop) {
        /** Of a server that comes back here if it does not stop. */
        static final Limits USUAL = new Limits(Duration.ofSeconds(30), Duration.ofSeconds(15));
    }

    /** How it ended. */
    sealed interface End {
        /** The lease is gone; the target takes over. */
        record Released() implements End {}

        /** Clients write on; it is to be tried again, because of this. */
        record PutOff(String reason) implements End {}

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
        phase.accept("switchover: checkpoint");
        ActionResult<Void> checkpoint = parts.server().checkpoint(limits.checkpoint());
        if (checkpoint instanceof ActionResult.Failed<Void> failed) {
            return calledOff("the checkpoint failed: " + failed.reason(), false);
        }
        Optional<ActionResult<End>> since = prevented().or(this::preventedOncePoolsPause);
        return since.isPresent() ? since.get() : stopAndRelease();
    }

    /** Much can have happened since somebody asked, or during the checkpoint. */
    private Optional<ActionResult<End>> prevented() {
        Optional<String> obstacle = isStillAsked() ? obstacle() : Optional.of(OVERTAKEN);
        if (obstacle.isPresent()) {
            return obstacle.map(reason -> calledOff(reason, false));
        }
        return holdUp().map(reason -> mayPutOff ? ActionResult.done(new End.PutOff(reason)) : calledOff(reason, false));
    }

    /** Last of all, so that their clients write during the checkpoint. */
    private Optional<ActionResult<End>> preventedOncePoolsPause() {
        if (!parts.statuses().pausePools(asked.id(), phase)) {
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
        long toReplay = Optional.ofNullable(parts.statuses().others().get(asked.to()))
                .map(target -> target.status().bytesToReplay())
                .orElse(0L);
        if (toReplay > StandbySelection.CLOSE_BYTES) {
            return Optional.of(asked.to() + " has " + (toReplay >> 20)
                    + " MB to replay, and nobody could write before it has; readers there may hold it up");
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

    private ActionResult<End> stopAndRelease() {
        // The stop refuses new connections and ends the others; every start after it refuses clients until they are
        // admitted.
        phase.accept("switchover: stopping PostgreSQL");
        ActionResult<WalPosition> stop = parts.server().shutDown(limits.stop());
        if (stop instanceof ActionResult.Failed<WalPosition> failed) {
            // Clients are out already: it is back for them the sooner it has ended.
            boolean unused = parts.server().endAtOnce(END);
            stopped.run();
            return calledOff(failed.reason(), true);
        }
        stopped.run();
        WalPosition end = ((ActionResult.Done<WalPosition>) stop).value();
        phase.accept("switchover: waiting for " + asked.to() + " to hold " + end.lsn());
        if (!holds(end.lsn())) {
            return takenBack(
                    asked.to() + " did not confirm " + end.lsn() + " within " + CONFIRMATION.toSeconds() + " s");
        }
        if (!isStillAsked()) {
            return takenBack(OVERTAKEN);
        }
        phase.accept("switchover: releasing the lease");
        End released = release(end);
        phase.accept("switchover: ending what is left of PostgreSQL");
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

    /** The shutdown record begins at {@code end}: a standby whose WAL goes beyond holds it. */
    private boolean holds(Lsn end) {
        return parts.threads().await(() -> hasReached(end), LOOK, CONFIRMATION);
    }

    private boolean hasReached(Lsn end) {
        return Optional.ofNullable(parts.statuses().others().get(asked.to()))
                .flatMap(seen -> seen.status().lsn())
                .filter(lsn -> lsn.isAfter(end))
                .isPresent();
    }

    private End release(WalPosition end) {
        FinalRelease release = new FinalRelease(parts, proposals, view.state().lastEpoch());
        String why = "switchover to " + asked.to() + " by " + asked.requestedBy();
        return release.send(Optional.of(end), Optional.of(asked.to()), why).isApplied()
                ? new End.Released()
                : new End.NotKnown();
    }

    private ActionResult<End> calledOff(String reason, boolean serverIsDown) {
        LOG.atWarn()
                .addKeyValue("node", parts.self())
                .addKeyValue("to", asked.to())
                .addKeyValue("reason", reason)
                .log("the switchover is called off");
        proposals.propose(new EndSwitchover(asked.id(), false, reason));
        return ActionResult.done(new End.CalledOff(reason, serverIsDown));
    }
}
