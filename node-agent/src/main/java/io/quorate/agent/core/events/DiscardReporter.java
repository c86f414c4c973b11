package io.quorate.agent.core.events;

import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Keeps a {@link DiscardEvent} in the event log for as long as this node retains the commits. The event is therefore not
 * lost if the agent exits during the rejoin, or if the event log drops it. An instance is confined to the loop thread.
 */
public final class DiscardReporter {
    private final NodeId self;
    private final Journal journal;
    /** The locations whose events are queued, but not yet in the event log. */
    private final Set<String> pending = new HashSet<>();

    private List<RetainedCommits> checked = List.of();
    private long checkedEvents;

    public DiscardReporter(NodeId self, Journal journal) {
        this.self = self;
        this.journal = journal;
    }

    /** Adds the missing events. The state must be current, or an event is added twice. */
    public void update(ClusterState state, List<RetainedCommits> retained) {
        if (retained.isEmpty() || (retained.equals(checked) && state.decisions().count() == checkedEvents)) {
            return;
        }
        checked = retained;
        checkedEvents = state.decisions().count();
        List<String> logged = DiscardEvent.in(state).stream()
                .filter(event -> event.node().equals(self))
                .map(DiscardEvent::location)
                .toList();
        logged.forEach(pending::remove);
        for (RetainedCommits commits : retained) {
            if (!logged.contains(commits.location()) && pending.add(commits.location())) {
                journal.note(DiscardEvent.of(self, commits, state).toNote(state));
            }
        }
    }
}
