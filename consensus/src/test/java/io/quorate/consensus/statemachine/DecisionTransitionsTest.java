package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand.RecordDecisions;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import java.util.List;
import org.junit.jupiter.api.Test;

class DecisionTransitionsTest {
    private static final LoggedDecision FIRST = CommandSamples.decision("the first");
    private static final LoggedDecision SECOND = CommandSamples.decision("the second");

    @Test
    void decisions_are_kept_in_their_order_and_change_nothing_else() {
        ClusterState state =
                applied(healthy(), new RecordDecisions(0, List.of(FIRST)), new RecordDecisions(1, List.of(SECOND)));

        assertThat(state.decisions()).isEqualTo(new DecisionLog(2, List.of(FIRST, SECOND)));
        assertThat(state.change().decisions(DecisionLog.EMPTY).build()).isEqualTo(healthy());
    }

    @Test
    void decisions_that_were_recorded_already_are_not_recorded_again() {
        RecordDecisions command = new RecordDecisions(0, List.of(FIRST));

        refused(applied(healthy(), command), command, Code.RECORDED_MEANWHILE);
    }

    @Test
    void the_oldest_decisions_are_dropped_and_numbering_continues() {
        ClusterState state = healthy();
        for (long number = 0; number <= DecisionLog.CAPACITY; number++) {
            state = applied(state, new RecordDecisions(number, List.of(number == 0 ? FIRST : SECOND)));
        }

        assertThat(state.decisions().latest()).hasSize(DecisionLog.CAPACITY).doesNotContain(FIRST);
        assertThat(state.decisions().firstNumber()).isEqualTo(2);
    }
}
