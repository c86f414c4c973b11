package io.quorate.agent.events;

import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Records in the event log which timelines lack WAL that a standby has kept, so that the history shows the loss even if
 * that standby is down or has been rebuilt. An instance is confined to the loop thread.
 */
public final class LostWalEvents {
    private static final String FACT = EventCode.LOST_WAL_KEPT.asFact();

    private final Journal journal;
    private Optional<Timeline> pending = Optional.empty();

    public LostWalEvents(Journal journal) {
        this.journal = journal;
    }

    /** Returns the timelines that the retained events report as incomplete. */
    public static List<Timeline> incompleteTimelines(ClusterState state) {
        Set<String> events = state.decisions().latest().stream()
                .filter(event -> event.facts().contains(FACT))
                .map(LoggedDecision::what)
                .collect(Collectors.toSet());
        return state.history().stream()
                .map(Promotion::timeline)
                .filter(timeline -> events.contains(LegacyText.lostWalEvent(timeline.number())))
                .toList();
    }

    /** Notes the timeline to which this node refuses to be rewound, and again whenever the event log has dropped it. */
    public void update(ClusterState state, Optional<Timeline> refused) {
        Optional<Timeline> unrecorded =
                refused.filter(timeline -> !incompleteTimelines(state).contains(timeline));
        if (unrecorded.isPresent() && !unrecorded.equals(pending)) {
            journal.note(Note.of(
                    state.lastEpoch(),
                    EventCode.LOST_WAL_KEPT,
                    LegacyText.lostWalEvent(unrecorded.get().number())));
        }
        pending = unrecorded;
    }
}
