package io.quorate.consensus.statemachine;

import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Computes how the commands change the {@link Acknowledgements}. */
public final class AcknowledgementTransitions {
    private AcknowledgementTransitions() {}

    /** Advances the position. A delayed renewal neither moves it back nor restores it after the database was replaced. */
    static Acknowledgements renewed(ClusterState state, Optional<WalPosition> acknowledged) {
        Acknowledgements known = state.acknowledgements();
        Optional<Timeline> newest =
                state.history().stream().map(Promotion::timeline).reduce((earlier, later) -> later);
        Optional<WalPosition> next = acknowledged.filter(position -> {
            boolean isOnNewestTimeline = newest.equals(Optional.of(position.timeline()));
            boolean isAbandoned = known.abandoned().contains(position.timeline());
            boolean reachesKnownPosition =
                    known.position().map(position::reaches).orElse(true);
            return isOnNewestTimeline && !isAbandoned && reachesKnownPosition;
        });
        return next.isPresent() ? known.withPosition(next) : known;
    }

    /** Abandons the current history. A loss that happened earlier is not part of that history, and so is not accepted. */
    static Acknowledgements abandoned(ClusterState state) {
        return state.walHistory()
                .newest()
                .filter(_ -> state.formatVersion() >= Acknowledgements.FORMAT)
                .map(state.acknowledgements()::abandoning)
                .orElse(state.acknowledgements());
    }

    /** Marks the new timeline if a node has reported a later position between the grant and the promotion. */
    static Acknowledgements promoted(ClusterState state, Promotion promotion) {
        Acknowledgements known = state.acknowledgements();
        return known.position()
                        .filter(position -> position.lsn().isAfter(promotion.forkLsn()))
                        .isPresent()
                ? known.withIncomplete(promotion.timeline())
                : known;
    }

    /** Forgets that members which have left kept any commits, because another machine can take their names. */
    static Acknowledgements without(Acknowledgements known, Collection<NodeId> departed) {
        Acknowledgements rest = known;
        for (NodeId node : departed) {
            rest = rest.withKept(node, false);
        }
        return rest;
    }

    static Transition recordKept(ClusterState state, RecordKeptWal command) {
        return state.members().containsKey(command.node())
                ? Transition.applied(state.change()
                        .acknowledgements(command.appliedTo(renewed(state, command.position())))
                        .build())
                : Transition.rejected(
                        state, Rejection.Code.UNKNOWN_MEMBER, command.node() + " is not a cluster member");
    }

    /** Returns the acknowledgements of a state in any format. Earlier formats record a loss only as an event. */
    public static Acknowledgements migrated(ClusterState state) {
        if (state.formatVersion() >= Acknowledgements.FORMAT) {
            return state.acknowledgements();
        }
        Set<String> events = state.decisions().latest().stream()
                .filter(event -> event.facts().contains(EventCode.LOST_WAL_KEPT.asFact()))
                .map(LoggedDecision::what)
                .collect(Collectors.toSet());
        List<Timeline> incomplete = state.history().stream()
                .map(Promotion::timeline)
                .filter(timeline -> events.contains(LegacyText.lostWalEvent(timeline.number())))
                .toList();
        return new Acknowledgements(Optional.empty(), List.of(), incomplete, List.of());
    }
}
