package io.quorate.consensus.statemachine;

import io.quorate.common.LegacyText;
import io.quorate.common.PromotionCause;
import io.quorate.consensus.command.ClusterCommand.ReportPromoted;
import io.quorate.consensus.command.ClusterCommand.ReserveTimeline;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.StateBuilder;
import io.quorate.consensus.model.StoredSentences;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Applies the commands for promotions. Every promotion uses a new timeline ID and adds an entry to the promotion
 * history.
 */
final class PromotionTransitions {
    private PromotionTransitions() {}

    /**
     * Reserves a timeline for a promotion. The node must hold the lease in this epoch and must have renewed it at least
     * once (NO_LEASE). The timeline must be higher than all earlier ones (TIMELINE_IN_USE), so repeating a reservation
     * is rejected, because its timeline may already have been used.
     */
    static Transition reserve(ClusterState state, ReserveTimeline command) {
        Optional<Rejection> notHolder = CommandPreconditions.holdsLease(state, command.holder(), command.epoch());
        if (notHolder.isPresent()) {
            return CommandPreconditions.refused(state, notHolder.get());
        }
        if (!state.lease().orElseThrow().isRenewed()) {
            return Transition.rejected(
                    state, Code.NO_LEASE, command.holder() + " must not promote before it has renewed its lease");
        }
        Optional<ReservedTimeline> last = state.lastTimeline();
        if (last.isPresent() && !command.timeline().isAfter(last.get().timeline())) {
            return Transition.rejected(
                    state,
                    Code.TIMELINE_IN_USE,
                    "timeline " + command.timeline() + " is not higher than "
                            + last.get().timeline() + ", which was reserved in epoch "
                            + last.get().epoch());
        }
        ReservedTimeline reserved = new ReservedTimeline(command.epoch(), command.timeline());
        return Transition.applied(state.change()
                .lastTimeline(Optional.of(reserved))
                .unreported(appended(state.unreported(), reserved))
                .build());
    }

    /**
     * Records a promotion in the history, and gives the lease a WAL position if it has none. The node must hold the
     * lease in this epoch. The timeline must be the last reserved one and be reserved in this epoch
     * (TIMELINE_NOT_RESERVED), must not have been reported before (TIMELINE_IN_USE), and must be newer than its parent
     * (EVIDENCE_DOES_NOT_FIT). Repeating the last report changes nothing.
     *
     * <p>A pending switchover succeeds if the new primary is its target. It fails if another node is promoted for the
     * first time in an epoch.
     */
    static Transition report(ClusterState state, ReportPromoted command) {
        Optional<Rejection> notHolder = CommandPreconditions.holdsLease(state, command.holder(), command.epoch());
        if (notHolder.isPresent()) {
            return CommandPreconditions.refused(state, notHolder.get());
        }
        if (repeatsLast(state, command)) {
            return Transition.applied(state);
        }
        Optional<Rejection> refusal = isReserved(state, command).or(() -> fitsHistory(state, command));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        Promotion promotion = promotion(state, command);
        WalPosition fork = new WalPosition(command.timeline(), command.forkLsn());
        StateBuilder next = state.change()
                .history(appended(state.history(), promotion))
                .acknowledgements(AcknowledgementTransitions.promoted(state, promotion))
                .unreported(without(state.unreported(), promotion.timeline()))
                .lease(state.lease().map(lease -> lease.withFirstPosition(fork)));
        endOvertakenSwitchover(state, promotion, next);
        return Transition.applied(next.build());
    }

    private static Optional<Rejection> isReserved(ClusterState state, ReportPromoted command) {
        ReservedTimeline claimed = new ReservedTimeline(command.epoch(), command.timeline());
        return state.lastTimeline().filter(claimed::equals).isPresent()
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.TIMELINE_NOT_RESERVED,
                        "timeline " + command.timeline() + " is not the last one reserved in epoch " + command.epoch());
    }

    private static Optional<Rejection> fitsHistory(ClusterState state, ReportPromoted command) {
        Optional<Promotion> last = last(state.history());
        if (last.isPresent() && !command.timeline().isAfter(last.get().timeline())) {
            return CommandPreconditions.refuse(
                    Code.TIMELINE_IN_USE,
                    "a promotion to timeline " + command.timeline() + " has already been reported, from timeline "
                            + last.get().parentTimeline() + " at " + last.get().forkLsn());
        }
        return command.timeline().isAfter(command.parentTimeline())
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.EVIDENCE_DOES_NOT_FIT,
                        "timeline " + command.timeline() + " cannot branch off from timeline "
                                + command.parentTimeline() + ", which is not older");
    }

    private static Promotion promotion(ClusterState state, ReportPromoted command) {
        Lease lease = state.lease().orElseThrow();
        Optional<Promotion> before =
                last(state.history()).filter(promotion -> promotion.epoch().equals(command.epoch()));
        int number = before.map(promotion -> promotion.number() + 1).orElse(1);
        boolean isFirst = number == 1;
        return new Promotion(
                command.epoch(),
                number,
                command.holder(),
                command.timeline(),
                command.parentTimeline(),
                command.forkLsn(),
                isFirst ? lease.reason() : LegacyText.RESTART_REASON,
                isFirst ? lease.possibleLossBytes() : 0,
                command.id(),
                command.isForeign(),
                isFirst
                        ? lease.fields()
                        : StoredSentences.ofGrant(
                                ReasonFields.of(PromotionCause.RESTART).in(state), LegacyText.RESTART_REASON));
    }

    private static boolean repeatsLast(ClusterState state, ReportPromoted command) {
        return last(state.history())
                .filter(last -> last.epoch().equals(command.epoch())
                        && last.holder().equals(command.holder())
                        && last.timeline().equals(command.timeline())
                        && last.parentTimeline().equals(command.parentTimeline())
                        && last.forkLsn().equals(command.forkLsn()))
                .isPresent();
    }

    private static <T> List<T> appended(List<T> before, T last) {
        int surplus = Math.max(0, before.size() + 1 - ClusterState.MAX_HISTORY);
        List<T> next = new ArrayList<>(before.subList(surplus, before.size()));
        next.add(last);
        return next;
    }

    private static List<ReservedTimeline> without(List<ReservedTimeline> reserved, Timeline reported) {
        return reserved.stream()
                .filter(each -> !each.timeline().equals(reported))
                .toList();
    }

    private static void endOvertakenSwitchover(ClusterState state, Promotion promotion, StateBuilder next) {
        if (state.switchover().isEmpty()) {
            return;
        }
        Switchover pending = state.switchover().get();
        if (pending.to().equals(promotion.holder())) {
            SwitchoverTransitions.finish(
                    next, pending, true, promotion.holder() + " is primary in epoch " + promotion.epoch());
        } else if (promotion.number() == 1) {
            // The first promotion of an epoch means that the lease has moved to another node, so the switchover cannot
            // complete. A later promotion is a restart of the same holder, which can still hand over.
            SwitchoverTransitions.finish(next, pending, false, promotion.holder() + " was promoted instead");
        }
    }

    private static Optional<Promotion> last(List<Promotion> history) {
        return history.isEmpty() ? Optional.empty() : Optional.of(history.getLast());
    }
}
