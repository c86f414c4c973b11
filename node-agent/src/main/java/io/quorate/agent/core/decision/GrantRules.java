package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.Candidacy.Choice;
import io.quorate.agent.core.decision.ClusterAction.Propose;
import io.quorate.agent.core.decision.ClusterAction.Wait;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.common.LegacyText;
import io.quorate.common.PromotionCause;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Promises;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalHistory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The coordinator's rules that grant the lease when no node holds it and the cluster already has data.
 * {@link Candidacy} determines which nodes can be elected.
 */
final class GrantRules {
    /** How long to wait for the target of a switchover before any node can be elected. */
    private static final Duration SUCCESSOR_TIMEOUT = Duration.ofSeconds(3);

    /** How long a cluster that is starting waits for its last primary, whose agent responds, to start PostgreSQL. */
    private static final Duration LAST_PRIMARY_TIMEOUT = Duration.ofSeconds(30);

    private GrantRules() {}

    static Optional<ClusterAction> toOperatorsChoice(CoordinatorView view) {
        if (!isVacant(view)) {
            return Optional.empty();
        }
        Candidacy candidacy = Candidacy.of(view.cluster());
        return candidacy
                .manualFailover()
                .map(request -> granted(candidacy.choice(), chosen -> {
                    if (WrongData.needsOnlyConsent(view.cluster(), candidacy, chosen)) {
                        return elect(
                                view,
                                candidacy,
                                chosen,
                                ofElection(view.state()).with(Flag.REQUESTED));
                    }
                    String reason =
                            LegacyText.forcedFailoverReason(chosen.node().name(), request.requestedBy());
                    return grant(
                            view,
                            chosen.node(),
                            new Evidence.OperatorChoice(request.id(), candidacy.promises()),
                            reason,
                            ReasonFields.of(PromotionCause.FORCED_FAILOVER).with(Flag.REQUESTED));
                }));
    }

    static Optional<ClusterAction> toSuccessor(CoordinatorView view) {
        Optional<Vacancy> vacancy = view.state().vacancy().filter(GrantRules::isHandedOver);
        if (!isVacant(view) || vacancy.isEmpty()) {
            return Optional.empty();
        }
        NodeId successor = vacancy.get().successor().get();
        Candidacy candidacy = Candidacy.of(view.cluster());
        Optional<Promise> complete = candidacy.candidates().stream()
                .filter(candidate -> candidate.node().equals(successor))
                .filter(candidate -> new LossLimit(candidacy, candidate).missingBytes() == 0)
                .filter(candidate ->
                        view.state().acknowledgedBeyond(candidate.position()).isEmpty())
                .findFirst();
        if (complete.isPresent()) {
            String reason =
                    LegacyText.switchoverReason(vacancy.get().lastHolder().name(), successor.name())
                            + view.state()
                                    .switchover()
                                    .map(request -> " by " + request.requestedBy())
                                    .orElse("");
            return Optional.of(grant(
                    view,
                    successor,
                    new Evidence.Promises(List.of(complete.get())),
                    reason,
                    ReasonFields.of(PromotionCause.SWITCHOVER)
                            .with(Flag.REQUESTED, vacancy.get().fields().has(Flag.REQUESTED))));
        }
        boolean isGivenUp = view.withoutHolderFor().compareTo(SUCCESSOR_TIMEOUT) > 0;
        return isGivenUp
                ? Optional.empty()
                : Optional.of(
                        new Wait("waiting for the switchover target " + successor + " to report its WAL position"));
    }

    private static boolean isHandedOver(Vacancy vacancy) {
        return vacancy.successor().isPresent() && !vacancy.expectsLastHolder();
    }

    static Optional<ClusterAction> awaitLastPrimary(CoordinatorView view) {
        return view.state()
                .vacancy()
                .filter(vacancy ->
                        vacancy.expectsLastHolder() && view.withoutHolderFor().compareTo(LAST_PRIMARY_TIMEOUT) < 0)
                .map(Vacancy::lastHolder)
                .filter(last -> view.cluster().isReachable(last)
                        && Candidacy.of(view.cluster()).promise(last).isEmpty())
                .map(last -> new Wait("waiting for the last primary " + last + " to report its WAL position"));
    }

    static Optional<ClusterAction> awaitPositions(CoordinatorView view) {
        if (!isVacant(view)) {
            return Optional.empty();
        }
        List<NodeId> awaited = AwaitedPromises.of(view);
        return awaited.isEmpty()
                ? Optional.empty()
                : Optional.of(new Wait("waiting for the election promises of " + awaited));
    }

    static Optional<ClusterAction> toMostAdvanced(CoordinatorView view) {
        if (!isVacant(view)) {
            return Optional.empty();
        }
        Candidacy candidacy = Candidacy.of(view.cluster());
        return Optional.of(granted(candidacy.choice(), best -> elect(view, candidacy, best, ofElection(view.state()))));
    }

    private static ClusterAction elect(CoordinatorView view, Candidacy candidacy, Promise winner, ReasonFields fields) {
        List<Promise> promises = candidacy.promisesFor(winner);
        Optional<NodeId> reliedOn = reliance(view.state(), winner, promises);
        return grant(
                view,
                winner.node(),
                new Evidence.Promises(promises),
                reason(view, winner.node()),
                fields.relyingOn(reliedOn, reliedOn.isPresent() ? List.of() : expectedWal(view.state(), winner)));
    }

    /** An election counts as requested if it ends a switchover whose target was slow. */
    private static ReasonFields ofElection(ClusterState state) {
        return state.vacancy()
                .map(vacancy -> ReasonFields.of(
                                vacancy.wasReleasedByHolder()
                                        ? PromotionCause.LEASE_RELEASED
                                        : PromotionCause.LEASE_EXPIRED)
                        .with(Flag.REQUESTED, vacancy.fields().has(Flag.REQUESTED)))
                .orElse(ReasonFields.of(PromotionCause.NO_LEASE_HOLDER));
    }

    /**
     * Returns the last primary if the election of another node is safe only as long as that primary has
     * lost no WAL. See {@link LostWal#lossyPromotion}.
     */
    private static Optional<NodeId> reliance(ClusterState state, Promise winner, List<Promise> promises) {
        boolean isCounted = !state.activeSettings().isAsync()
                && state.vacancy().filter(Vacancy::positionIsFinal).isEmpty();
        return state.sync()
                .map(SyncReplication::holder)
                .filter(last -> isCounted && !last.equals(winner.node()))
                // A winner on a later timeline need not have all WAL of the last primary.
                .filter(last -> promises.stream()
                        .anyMatch(promise -> promise.node().equals(last)
                                && promise.position()
                                        .timeline()
                                        .equals(winner.position().timeline())))
                .filter(last -> !Promises.coverAllAcknowledgedWrites(
                        state,
                        promises.stream()
                                .filter(promise -> !promise.node().equals(last))
                                .toList()));
    }

    /**
     * If an unreported promotion may have relied on the last primary, returns the
     * standbys that can be ahead of the winner only if WAL was lost. That is so if the winner followed the primary through
     * a restart in place, or if the previous election needed the promise of either the primary or every standby.
     */
    static List<NodeId> expectedWal(ClusterState state, Promise winner) {
        WalHistory history = state.walHistory();
        Optional<SyncReplication> last = state.sync()
                .filter(sync -> !sync.holder().equals(winner.node()))
                .filter(sync -> history.newest().map(history::epochOf).equals(Optional.of(sync.epoch())));
        if (last.isEmpty() || state.activeSettings().isAsync()) {
            return List.of();
        }
        SyncReplication sync = last.get();
        Timeline timeline = winner.position().timeline();
        boolean hasFollowedRestart = history.promotionTo(timeline).isEmpty()
                && history.epochOf(timeline).equals(sync.epoch());
        // A forced failover that accepted a loss has no completeness.
        boolean isRepeated = state.vacancy()
                .filter(vacancy -> !vacancy.epoch().equals(sync.epoch()))
                .flatMap(Vacancy::completeness)
                .isPresent();
        boolean needsEveryStandby = sync.promises() == sync.members().size();
        boolean isExpected = hasFollowedRestart || (isRepeated && needsEveryStandby);
        return sync.members().keySet().stream()
                .filter(node -> isExpected && !node.equals(winner.node()))
                .toList();
    }

    private static ClusterAction granted(Choice choice, Function<Promise, ClusterAction> granting) {
        return choice.chosen()
                .map(granting)
                .orElseGet(() -> new Wait(choice.obstacle().orElseThrow().what()));
    }

    private static String reason(CoordinatorView view, NodeId to) {
        return view.state()
                .vacancy()
                .map(vacancy -> vacancy.wasReleasedByHolder()
                        ? LegacyText.leaseReleasedReason(vacancy.lastHolder().name(), vacancy.reason())
                        : LegacyText.leaseExpiredReason(vacancy.lastHolder().name())
                                + (vacancy.wasDeclaredDown() ? " because " + vacancy.reason() : "")
                                + (GivingWay.wasForDisk(view.cluster(), vacancy)
                                        ? " because its disk is defective"
                                        : "")
                                + unknownLoss(view, vacancy, to))
                .orElse(LegacyText.NO_LEASE_HOLDER_REASON);
    }

    /**
     * Returns a note for the grant reason if an unknown amount of WAL may have been lost. The recorded loss counts only
     * known WAL, and the last WAL of a holder that did not release the lease is unknown.
     */
    private static String unknownLoss(CoordinatorView view, Vacancy vacancy, NodeId to) {
        boolean isAsync = view.state().activeSettings().isAsync();
        return !isAsync || vacancy.positionIsFinal() || vacancy.lastHolder().equals(to)
                ? ""
                : "; it may have had more WAL than any standby received";
    }

    private static boolean isVacant(CoordinatorView view) {
        return view.state().lease().isEmpty() && view.state().systemIdentifier().isPresent();
    }

    static ClusterAction grant(CoordinatorView view, NodeId to, Evidence evidence, String reason, ReasonFields fields) {
        String reliance = Stream.concat(
                        fields.expectsAllWalOf().stream().map(NodeId::name).map(LegacyText::expectsAllWal),
                        fields.reliedOn().stream().map(NodeId::name).map(LegacyText::reliedOnPromise))
                .collect(Collectors.joining());
        boolean isDegraded = view.state()
                        .switchover()
                        .filter(pending -> pending.fields().has(Flag.DEGRADED))
                        .isPresent()
                || view.state()
                        .vacancy()
                        .filter(last -> GivingWay.wasForDisk(view.cluster(), last))
                        .isPresent();
        return new Propose(new GrantLease(
                to,
                view.state().lastEpoch().next(),
                evidence,
                reason + reliance,
                fields.with(Flag.DEGRADED, isDegraded).in(view.state())));
    }
}
