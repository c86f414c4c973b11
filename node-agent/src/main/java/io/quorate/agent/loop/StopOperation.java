package io.quorate.agent.loop;

import io.quorate.agent.decision.Wording;
import io.quorate.agent.decision.operator.Preflight;
import io.quorate.agent.decision.operator.SwitchoverPreflight;
import io.quorate.agent.loop.HandOverOperation.End;
import io.quorate.agent.loop.HandOverOperation.Limits;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.ReplayLag;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.observation.StopLimit;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Stops this node's server for good. A primary hands over first, if another node can take over; otherwise it gives the lease back when its
 * server has been shut down in order, and never before. Runs on the operation thread.
 */
final class StopOperation {
    private static final Duration END = Duration.ofSeconds(5);
    private static final Duration SHORT = Duration.ofSeconds(10);
    /** An election and a promotion; who has asked waits for it, and nothing depends on it. */
    private static final Duration TAKEOVER = Duration.ofSeconds(10);
    /** What a primary needs to let go of a standby. */
    private static final Duration LETTING_GO = Duration.ofSeconds(3);

    /** Without an answer in this time there may be none, and the rest of the lease is wanted for an orderly shutdown. */
    private static final Duration LONGEST_PROPOSAL = Duration.ofMillis(1500);

    /** Every node reports several times in this time. */
    private static final Duration REPORT = Duration.ofSeconds(2);

    private static final String NO_MAJORITY_LEFT =
            "the others are no majority without this node: nobody can write until one more is back";

    private static final Duration LOOK = Duration.ofMillis(5);

    private final NodeParts parts;
    private final SeenProposals proposals;
    private final NodeView view;
    private final ClusterView cluster;
    private final Request request;
    private final Consumer<Operation> phase;
    private final Runnable stopped;

    /**
     * @param cluster as this node sees it, itself included
     * @param stopped runs when the server has stopped: the loop may have seen it run a moment ago
     */
    StopOperation(
            NodeParts parts,
            SeenProposals proposals,
            NodeView view,
            ClusterView cluster,
            Request request,
            Consumer<Operation> phase,
            Runnable stopped) {
        this.parts = parts;
        this.proposals = proposals;
        this.view = view;
        this.cluster = cluster;
        this.request = request;
        this.phase = phase;
        this.stopped = stopped;
    }

    /**
     * Fails when a process of the server is left, or that is not known. What is not the cluster's is neither stopped nor fenced.
     */
    ActionResult<Void> run() {
        if (state().isReleased()) {
            // Their owner may have started the data. What is still the cluster's is ended when the agent has left.
            return ActionResult.done();
        }
        if (view.server().process() == ServerProcess.FOREIGN) {
            return ActionResult.done();
        }
        if (view.server().process() == ServerProcess.DOWN && !view.server().fenceStands()) {
            // Nobody has started these data for the cluster yet: the fence would take them over.
            request.tell("PostgreSQL did not run");
            return ActionResult.done();
        }
        boolean wasRunning = !isDown();
        if (view.server().process().isPrimary() && isHolder()) {
            handOver();
        } else {
            awaitLettingGo();
        }
        if (shutDown() instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.failed(failed.reason());
        }
        request.tell(wasRunning ? "PostgreSQL has stopped" : "PostgreSQL did not run");
        if (state().pause().kind() == PauseState.Kind.PAUSED) {
            request.tell("the cluster is paused: PostgreSQL does not start here again before 'clusterctl resume'");
        }
        return parts.server().restoreFence(SHORT);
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
        Optional<Switchover> asked = pending().or(this::begin);
        if (asked.isEmpty()) {
            return;
        }
        NodeId to = asked.get().to();
        long start = parts.nanoTime().getAsLong();
        ActionResult<End> ended = new HandOverOperation(
                        parts,
                        proposals,
                        view,
                        asked.get(),
                        phase,
                        stopped,
                        false,
                        request.limits(),
                        new ReplayLag(parts.nanoTime()))
                .run();
        Optional<String> obstacle = obstacle(ended);
        if (obstacle.isPresent()) {
            request.tell("not handed over to " + to + ": " + obstacle.get());
        } else if (parts.threads().await(() -> isPrimary(to), LOOK, TAKEOVER)) {
            Duration took = Duration.ofNanos(parts.nanoTime().getAsLong() - start);
            request.tell("handed over to " + to + " in " + Wording.seconds(took));
        } else {
            request.tell("handed over to " + to + ", which is not known to be primary yet");
        }
    }

    private static Optional<String> obstacle(ActionResult<End> ended) {
        if (ended instanceof ActionResult.Failed<End> failed) {
            return Optional.of(failed.reason());
        }
        return ((ActionResult.Done<End>) ended).value() instanceof End.CalledOff calledOff
                ? Optional.of(calledOff.reason())
                : Optional.empty();
    }

    /** An operator was quicker. */
    private Optional<Switchover> pending() {
        return state().switchover()
                .filter(asked -> asked.kind() == Switchover.Kind.SWITCHOVER)
                .filter(asked -> asked.from().equals(Optional.of(parts.self())));
    }

    private Optional<Switchover> begin() {
        Preflight checked = SwitchoverPreflight.check(cluster, Optional.empty());
        if (checked instanceof Preflight.Refused refused) {
            request.tell("no other node takes over: " + String.join("; ", refused.reasons()));
            return Optional.empty();
        }
        if (!isMajorityWithoutThis()) {
            request.tell("no other node takes over: " + NO_MAJORITY_LEFT);
            return Optional.empty();
        }
        Switchover next = new Switchover(
                cluster.state().lastSwitchoverId() + 1,
                Switchover.Kind.SWITCHOVER,
                Optional.of(parts.self()),
                ((Preflight.Ready) checked).to(),
                "quorate-agent stop");
        SeenProposals hurried = new SeenProposals(parts.proposals(), parts.log(), parts.threads(), LONGEST_PROPOSAL);
        ProposalOutcome outcome = hurried.propose(
                new BeginSwitchover(next.id(), next.kind(), next.from(), next.to(), next.requestedBy()));
        if (!outcome.isApplied()) {
            request.tell("not handed over to " + next.to() + ": the cluster's log does not take it: " + outcome);
            return Optional.empty();
        }
        return Optional.of(next);
    }

    private boolean isMajorityWithoutThis() {
        long reachable = cluster.state().members().keySet().stream()
                .filter(node -> !node.equals(parts.self()))
                .filter(cluster::isReachable)
                .count();
        return 2 * reachable > cluster.state().members().size();
    }

    private boolean isPrimary(NodeId node) {
        return state().primary().map(Promotion::holder).filter(node::equals).isPresent();
    }

    /** A primary whose commits wait for this standby stops doing so when that is about to leave: no client notices. */
    private void awaitLettingGo() {
        boolean isCounted = state().sync()
                .filter(sync -> sync.members().containsKey(parts.self()))
                .isPresent();
        boolean isPrimaryUp = cluster.primary()
                .filter(primary -> !primary.equals(parts.self()))
                .isPresent();
        if (isPrimaryUp && !isMajorityWithoutThis()) {
            request.tell(NO_MAJORITY_LEFT);
        }
        if (isCounted && isPrimaryUp) {
            boolean isLetGo = parts.threads()
                    .await(
                            () -> state().sync()
                                    .filter(sync -> sync.members().containsKey(parts.self()))
                                    .isEmpty(),
                            LOOK,
                            LETTING_GO);
            if (!isLetGo) {
                request.tell("the primary still counts on this node: its commits may have to wait until this is back");
            }
        }
    }

    /** A server that is down tells where its WAL ends, if it was shut down in order. */
    private ActionResult<Void> shutDown() {
        boolean isDown = isDown();
        if (view.server().process().isPrimary() && !isDown) {
            phase.accept(OperationCode.STOP.named("stopping the node: checkpoint"));
            // One that fails makes the shutdown longer, and no less orderly.
            StopLimit limit = request.limits().checkpoint();
            ActionResult<Void> unused = parts.server().checkpoint(limit.time(), limit.start(parts.nanoTime()));
        }
        phase.accept(OperationCode.STOP.named("stopping the node: stopping PostgreSQL"));
        StopLimit remaining = request.remaining();
        ActionResult<WalPosition> stop = parts.server().shutDown(remaining.time(), remaining.start(parts.nanoTime()));
        stopped.run();
        if (stop instanceof ActionResult.Failed<WalPosition> failed) {
            return isDown ? ActionResult.done() : end(failed.reason());
        }
        // Standbys receive the rest until then: with the release they stop receiving.
        ActionResult<WalPosition> unused = parts.server().stopFast(END);
        if (!isDown()) {
            return end("processes are left");
        }
        WalPosition end = ((ActionResult.Done<WalPosition>) stop).value();
        release(end);
        return ActionResult.done();
    }

    /** As a rule would end it. The lease is not given back for that: it runs out. */
    private ActionResult<Void> end(String reason) {
        boolean isGone = parts.server().endAtOnce(END);
        stopped.run();
        if (!isGone) {
            return ActionResult.failed("PostgreSQL does not end: " + reason);
        }
        request.tell("PostgreSQL did not stop in order, and was ended; its next start recovers it: " + reason);
        return ActionResult.done();
    }

    /**
     * Of a primary's WAL, and said by a node that could take over. Told to the log, this proves that whoever holds it lacks nothing, and keeps
     * everybody else from being chosen.
     */
    private boolean isHeldElsewhere(WalPosition end) {
        return view.server().process().isPrimary()
                && couldTakeOver().findAny().isPresent()
                && parts.threads().await(() -> isReported(end), LOOK, REPORT);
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

    /** @param end of the WAL: unless somebody else holds it, the record of the epoch tells what was acknowledged */
    private void release(WalPosition end) {
        Epoch epoch = view.state().lastEpoch();
        if (state().lease().filter(lease -> lease.isHeldBy(parts.self(), epoch)).isEmpty()) {
            return;
        }
        ProposalOutcome outcome = new FinalRelease(parts, proposals, epoch)
                .send(Optional.of(end).filter(this::isHeldElsewhere), Optional.empty(), "the node was stopped");
        String otherwise = state().release().isPresent()
                ? "the cluster is being released: that goes on when this agent is started again, unless 'clusterctl detach --cancel' ends it"
                : "whether the lease was given back is not known; it runs out by itself";
        request.tell(outcome.isApplied() ? "the lease was given back" : otherwise);
    }

    /**
     * Somebody has this node's server stopped for good.
     *
     * @param since runs since that was asked
     * @param limit for the server to end in order
     * @param news gets what happens, in words for people; from any thread
     * @param answer completes when no process of the server is left
     */
    record Request(Stopwatch since, StopLimit limit, Consumer<String> news, CompletableFuture<Void> answer) {
        private static final Duration LEAST = Duration.ofSeconds(1);

        void tell(String what) {
            news.accept(what);
        }

        /** Half of the time is for what goes on while clients write, and the other for the shutdown. */
        Limits limits() {
            Duration half = limit.time().dividedBy(2);
            return new Limits(leftOf(half), new StopLimit(half, limit.isFixed()));
        }

        StopLimit remaining() {
            return leftOf(limit.time());
        }

        /** Returns at least a second. A limit on the time without progress is not used up by earlier steps. */
        private StopLimit leftOf(Duration time) {
            Duration left = limit.isFixed() ? time.minus(since.elapsed()) : time;
            return new StopLimit(left.compareTo(LEAST) < 0 ? LEAST : left, limit.isFixed());
        }
    }
}
