package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.FlushEvidence;
import io.quorate.agent.core.decision.LostWal;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Verifies that the data directory still has the WAL that it is known to have flushed, before an operation relies on that
 * WAL. If it has not, the directory is marked as damaged and the operation fails. Every method returns the reason for such
 * a failure, or empty if the operation may continue. An instance serves one operation, on the operation thread.
 */
final class WalCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** How long to wait for the standbys. Rule N78 protects the WAL of one that does not respond. */
    private static final Duration STANDBY_TIMEOUT = Duration.ofSeconds(2);

    /**
     * How long replay must stand still before WAL counts as lost. After its WAL receiver has exited, PostgreSQL may sleep
     * once before it finds the last records in pg_wal.
     */
    private static final Duration CONFIRMATION = Duration.ofSeconds(1);

    /** How long to wait for a synchronous standby whose agent is starting its server, as after a power failure. */
    private static final Duration STARTING_STANDBY_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration POLL = Duration.ofMillis(50);
    private static final int WAL_PAGE_BYTES = 8192;

    private final NodeParts parts;
    private final Optional<WalSteps> steps;
    private final NodeView view;
    private List<FlushEvidence> evidence = List.of();

    /** The end of the WAL that was found to agree with all evidence. */
    private Optional<WalPosition> verified = Optional.empty();

    WalCheck(NodeParts parts, NodeView view) {
        this.parts = parts;
        this.steps = parts.server().walSteps();
        this.view = view;
    }

    /** Checks a node that is about to follow or to be rewound. A standby that delays its replay passes unchecked. */
    Optional<String> beforeRejoin() {
        return steps.flatMap(wal -> collectEvidence(wal, false)
                .or(() -> verify(view.server().position()) ? Optional.empty() : checkRecoveryEnd(wal)));
    }

    /** Checks the position that the node is about to promise. */
    Optional<String> beforePromise(WalPosition end) {
        // An election does not count promises if the final position of the last primary is known.
        boolean isCounted =
                view.state().vacancy().filter(Vacancy::positionIsFinal).isEmpty();
        return steps.flatMap(wal -> collectEvidence(wal, isCounted)
                .or(() -> verify(Optional.of(end)) ? Optional.empty() : checkRecoveryEnd(wal))
                .or(() -> verified.isPresent()
                        ? Optional.empty()
                        : Optional.of("could not determine where the WAL ends, because replay is delayed or paused")));
    }

    /**
     * Checks a server that stays down after a clean shutdown, before its promise or its promotion. This marks nothing as
     * damaged, because only a recovery shows for certain where the WAL ends.
     */
    Optional<String> beforeSkippingRecovery(WalPosition end) {
        return collectEvidence(steps.orElseThrow(), true)
                .or(() -> verify(Optional.of(end))
                        ? Optional.empty()
                        : Optional.of("the WAL ends at " + end + ", but this node is known to have flushed more"));
    }

    /** Checks the lease holder. Only replayed WAL counts, because WAL that was merely received may be unreadable. */
    Optional<String> beforePromotion(BooleanSupplier isLeaseSafe, Duration stallLimit) {
        if (LostWal.isDamaged(view)) {
            return LostWal.isAccepted(view) ? Optional.empty() : Optional.of("this node has lost flushed WAL");
        }
        return steps.flatMap(wal -> collectEvidence(wal, true)
                .or(() -> verify(view.server().replayPosition())
                        ? Optional.empty()
                        : failure(wal.finishReplay(isLeaseSafe, stallLimit)).or(() -> checkRecoveryEnd(wal))));
    }

    /**
     * Checks a server that was restarted since {@link #beforePromotion}. A new timeline would hide its loss if the agent
     * died before {@link #afterPromotion}. The next check marks the damage.
     */
    Optional<String> duringPromotion() {
        boolean isMarked = steps.flatMap(WalSteps::damagedIncarnation)
                .filter(marked -> view.server().incarnation().equals(Optional.of(marked)))
                .isPresent();
        if (isMarked && !LostWal.isDamaged(view)) {
            return Optional.of("a restart of the server has damaged a database");
        }
        if (verified.isEmpty()
                || parts.processes().postmaster().equals(view.server().postmaster())) {
            return Optional.empty();
        }
        ServerObservation now = parts.server().observe();
        return now.replayPosition()
                .filter(end -> now.isLocalReplayFinished() && !end.reaches(verified.get()))
                .map(end -> "after a restart, recovery ends at " + end + " instead of " + verified.get());
    }

    /**
     * Checks the fork before the promotion is recorded. The promotion may have restarted the server, and only now has a
     * delayed standby replayed all its WAL.
     */
    Optional<String> afterPromotion(Promoted promoted) {
        if (LostWal.isDamaged(view)) {
            return steps.flatMap(wal -> failure(wal.acceptDamage()));
        }
        WalPosition fork = new WalPosition(promoted.parentTimeline(), promoted.forkLsn());
        // The promotion has renamed or removed the last segments. Without a verified end, a page boundary may be inside
        // a record.
        Optional<FlushEvidence> lost = verified.map(end -> Stream.of(new FlushEvidence(end, "its last recovery")))
                .orElseGet(() -> evidence.stream()
                        .filter(flushed -> flushed.position().lsn().value() % WAL_PAGE_BYTES != 0))
                .filter(flushed -> !fork.reaches(flushed.position()))
                .findFirst();
        return steps.flatMap(wal -> lost.flatMap(flushed -> markDamaged(wal, fork, flushed)));
    }

    private Optional<String> collectEvidence(WalSteps wal, boolean mayAskStandbys) {
        if (view.server().incarnation().isEmpty()) {
            return Optional.of("could not check the WAL, because the incarnation of the data directory is unknown");
        }
        ActionResult<Map<NodeId, WalPosition>> responses =
                mayAskStandbys && FlushEvidence.latestOwnTimeline(view).isPresent()
                        ? askStandbys(wal)
                        : ActionResult.done(Map.of());
        if (responses instanceof ActionResult.Done<Map<NodeId, WalPosition>> done) {
            evidence = FlushEvidence.of(view, done.value(), parts.statuses().others());
        }
        return failure(responses);
    }

    /** Asks the synchronous standbys, and the others if their agents respond. A host that has long been off causes no delay. */
    private ActionResult<Map<NodeId, WalPosition>> askStandbys(WalSteps wal) {
        ClusterState state = view.state();
        boolean unused = parts.threads().await(() -> !isStandbyStarting(), POLL, STARTING_STANDBY_TIMEOUT);
        ClusterView cluster = new ClusterView(state, parts.statuses().others(), SeenStatus.FRESH);
        List<Upstream> standbys = StandbyStatuses.of(state, view.self()).stream()
                .filter(node -> state.isReliedOn(node) || cluster.isReachable(node))
                .map(node -> Upstream.of(node, state, cluster.statuses(), state.lastEpoch()))
                .toList();
        Stopwatch asked = new Stopwatch(parts.nanoTime());
        asked.restart();
        ActionResult<Map<NodeId, WalPosition>> responses = wal.positionsOf(standbys, STANDBY_TIMEOUT);
        if (responses instanceof ActionResult.Done<Map<NodeId, WalPosition>> done) {
            List<NodeId> silent = standbys.stream()
                    .map(Upstream::node)
                    .filter(node -> !done.value().containsKey(node))
                    .toList();
            unused = parts.threads()
                    .await(() -> silent.stream().noneMatch(node -> isStatusDue(node, asked)), POLL, STANDBY_TIMEOUT);
        }
        return responses;
    }

    /** Returns true if the standby's agent reports a position, but may have observed it before the standbys were asked. */
    private boolean isStatusDue(NodeId standby, Stopwatch asked) {
        SeenStatus seen = parts.statuses().others().get(standby);
        return seen != null
                && seen.isFresh()
                && seen.status().lsn().isPresent()
                && seen.age().plus(ServerWatch.NORMAL_INTERVAL).compareTo(asked.elapsed()) > 0;
    }

    private boolean isStandbyStarting() {
        ClusterState now = parts.log().applied().state();
        return now.lastEpoch().equals(view.state().lastEpoch())
                && parts.statuses().others().values().stream()
                        .filter(SeenStatus::isFresh)
                        .map(SeenStatus::status)
                        .filter(status ->
                                now.isReliedOn(status.node()) && status.dataDirectory() == DataDirectory.PRESENT)
                        .filter(status -> status.notElectable().isEmpty())
                        .anyMatch(
                                status -> status.state() == NodeState.STARTING || status.state() == NodeState.STOPPED);
    }

    /** Accepts a position that reaches all evidence. This is the usual case, and needs no query. */
    private boolean verify(Optional<WalPosition> end) {
        verified =
                end.filter(at -> evidence.stream().map(FlushEvidence::position).allMatch(at::reaches));
        return verified.isPresent();
    }

    private Optional<String> checkRecoveryEnd(WalSteps wal) {
        return checkRecoveryEnd(wal, Duration.ZERO);
    }

    private Optional<String> checkRecoveryEnd(WalSteps wal, Duration stableFor) {
        ActionResult<Optional<WalPosition>> result = wal.recoveryEnd(stableFor, TIMEOUT);
        if (!(result instanceof ActionResult.Done<Optional<WalPosition>> done)) {
            return failure(result);
        }
        return done.value()
                .flatMap(end -> compare(
                        wal,
                        end,
                        lost -> stableFor.isZero()
                                ? checkRecoveryEnd(wal, CONFIRMATION)
                                : markDamaged(wal, end, lost)));
    }

    /** Calls {@code onLoss} with the first evidence beyond the end that one incomplete record does not explain. */
    private Optional<String> compare(WalSteps wal, WalPosition end, Function<FlushEvidence, Optional<String>> onLoss) {
        for (FlushEvidence flushed : evidence) {
            if (end.reaches(flushed.position())) {
                continue;
            }
            ActionResult<Boolean> isInsideRecord =
                    end.timeline().equals(flushed.position().timeline())
                            ? wal.isInsideRecord(end, flushed.position().lsn(), TIMEOUT)
                            : ActionResult.done(false);
            if (!isInsideRecord.equals(ActionResult.done(true))) {
                return failure(isInsideRecord).or(() -> onLoss.apply(flushed));
            }
        }
        verified = Optional.of(end);
        return Optional.empty();
    }

    /** Cancels a pending failover to this node first, because the operator requested it without knowing of the loss. */
    private Optional<String> markDamaged(WalSteps wal, WalPosition end, FlushEvidence lost) {
        parts.log()
                .applied()
                .state()
                .switchover()
                .filter(pending -> pending.to().equals(view.self()))
                .ifPresent(pending -> new BlockingProposals(parts.proposals(), parts.log(), parts.threads())
                        .propose(new EndSwitchover(pending.id(), false, view.self() + " has lost flushed WAL")));
        return Optional.of("this node has lost flushed WAL: its recovery ends at " + end + ", but according to "
                + lost.source() + " it had flushed up to " + lost.position()
                + failure(wal.markDamaged())
                        .map(reason -> "; could not " + reason)
                        .orElse(""));
    }

    private static <T> Optional<String> failure(ActionResult<T> result) {
        return result instanceof ActionResult.Failed<T> failed ? Optional.of(failed.reason()) : Optional.empty();
    }
}
