package io.quorate.agent.core.events;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Timeline;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiscardReporterTest {
    private static final List<RetainedCommits> RETAINED =
            List.of(new RetainedCommits(new Timeline(1), 4, false, "/old"));
    private static final LoggedDecision OTHER =
            new LoggedDecision(NODE_A, ClusterStates.EPOCH, "", "other", List.of(), "", 0);

    private final List<LoggedDecision> noted = new ArrayList<>();
    private final Journal journal =
            note -> noted.add(new LoggedDecision(NODE_A, note.epoch(), "", note.what(), note.facts(), "", 0));
    private final DiscardReporter reporter = new DiscardReporter(NODE_A, journal);
    private ClusterState state = ClusterStates.healthy();

    @Test
    void the_event_is_added_once_even_if_the_agent_restarts() {
        reporter.update(state, RETAINED);
        apply(List.of(OTHER));
        apply(noted);
        new DiscardReporter(NODE_A, journal).update(state, RETAINED);

        assertThat(noted)
                .extracting(LoggedDecision::what)
                .containsExactly(
                        "retains at least 4 commits that the cluster has discarded and may have acknowledged, in /old");
        assertThat(DiscardEvent.in(state)).containsExactly(new DiscardEvent(NODE_A, 2, 4, false, "/old"));
    }

    @Test
    void the_event_is_added_again_when_the_event_log_has_dropped_it() {
        reporter.update(state, RETAINED);
        apply(noted);

        apply(Collections.nCopies(DecisionLog.CAPACITY, OTHER));

        assertThat(noted).hasSize(2);
    }

    private void apply(List<LoggedDecision> events) {
        state = state.change().decisions(state.decisions().with(events)).build();
        reporter.update(state, RETAINED);
    }
}
