package io.quorate.consensus.statemachine;

import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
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
        Optional<WalPosition> next = acknowledged.filter(
                position -> state.primary().map(Promotion::timeline).equals(Optional.of(position.timeline()))
                        && !known.abandoned().contains(position.timeline())
                        && known.position().map(position::reaches).orElse(true));
        return next.isPresent() ? known.withPosition(next) : known;
    }

    /** Abandons the current history. A loss that happened earlier is not part of that history, and so is not accepted. */
    static Acknowledgements abandoned(ClusterState state) {
        return state.walHistory()
                .newest()
                .filter(unused -> state.formatVersion() >= Acknowledgements.FORMAT)
                .map(state.acknowledgements()::abandoning)
                .orElse(state.acknowledgements());
    }

    static Transition recordKept(ClusterState state, RecordKeptWal command) {
        return state.members().containsKey(command.node())
                ? Transition.applied(state.change()
                        .acknowledgements(command.appliedTo(state.acknowledgements()))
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
