package io.quorate.agent.core.events;

import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.statemachine.AcknowledgementTransitions;
import java.util.Optional;

/**
 * Records in the event log which timelines lack WAL that a standby has kept. Before storage format 12, the history has no
 * other record of the loss. An instance is confined to the loop thread.
 */
public final class LostWalEvents {
    private final Journal journal;
    private Optional<Timeline> pending = Optional.empty();

    public LostWalEvents(Journal journal) {
        this.journal = journal;
    }

    /** Notes the timeline to which this node refuses to be rewound, unless the loss is still recorded. */
    public void update(ClusterState state, Optional<Timeline> refused) {
        Optional<Timeline> unrecorded = refused.filter(timeline ->
                !AcknowledgementTransitions.migrated(state).incomplete().contains(timeline));
        if (unrecorded.isPresent() && !unrecorded.equals(pending)) {
            journal.note(Note.of(
                    state.lastEpoch(),
                    EventCode.LOST_WAL_KEPT,
                    LegacyText.lostWalEvent(unrecorded.get().number())));
        }
        pending = unrecorded;
    }
}
