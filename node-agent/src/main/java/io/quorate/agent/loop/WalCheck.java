package io.quorate.agent.loop;

import io.quorate.agent.decision.FlushEvidence;
import io.quorate.agent.decision.LostWal;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.agent.postgres.Promoted;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.WalSteps;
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

    private final Optional<WalSteps> steps;
    private final NodeView view;
    private List<FlushEvidence> evidence = List.of();

    /** The end of the WAL that was found to agree with all evidence. */
    private Optional<WalPosition> verified = Optional.empty();

    WalCheck(PostgresServer server, NodeView view) {
        this.steps = server.walSteps();
        this.view = view;
    }

    /** Checks a node that is about to follow or to be rewound. A standby that delays its replay passes unchecked. */
    Optional<String> beforeRejoin() {
        evidence = FlushEvidence.of(view, Map.of());
        return steps.filter(any -> !verify(view.server().position())).flatMap(this::checkRecoveryEnd);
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
     * Checks the fork before the promotion is recorded. The promotion may have restarted the server, and only now has a
     * delayed standby replayed all its WAL.
     */
    Optional<String> afterPromotion(Promoted promoted) {
        if (LostWal.isDamaged(view)) {
            return steps.flatMap(wal -> failure(wal.acceptDamage()));
        }
        WalPosition fork = new WalPosition(promoted.parentTimeline(), promoted.forkLsn());
        return steps.filter(any -> verified.filter(fork::reaches).isEmpty())
                .flatMap(wal -> compare(wal, fork, lost -> markDamaged(wal, fork, lost)));
    }

    private Optional<String> collectEvidence(WalSteps wal, boolean mayAskStandbys) {
        ClusterState state = view.state();
        ActionResult<Map<NodeId, WalPosition>> responses =
                mayAskStandbys && FlushEvidence.latestOwnTimeline(view).isPresent()
                        ? wal.positionsOf(
                                StandbyStatuses.of(state, view.self()).stream()
                                        .map(node -> Upstream.of(node, state, view.others(), state.lastEpoch()))
                                        .toList(),
                                STANDBY_TIMEOUT)
                        : ActionResult.done(Map.of());
        if (responses instanceof ActionResult.Done<Map<NodeId, WalPosition>> done) {
            evidence = FlushEvidence.of(view, done.value());
        }
        return failure(responses);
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

    private static Optional<String> markDamaged(WalSteps wal, WalPosition end, FlushEvidence lost) {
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
