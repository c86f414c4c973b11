package io.quorate.agent.settings;

import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the restart order when all standbys need a restart. */
class RestartTurnTest {
    private static List<Boolean> threeLooks(NodeId self, ClusterState state) {
        RestartTurn turn = new RestartTurn(self);
        return Stream.generate(() -> turn.hasCome(state, true)).limit(3).toList();
    }

    @Test
    void they_go_one_after_another_while_a_primary_may_wait_for_them() {
        assertThat(threeLooks(NODE_B, ClusterStates.healthy())).containsExactly(true, true, true);
        assertThat(threeLooks(NODE_C, ClusterStates.healthy())).containsExactly(false, false, true);
    }

    @Test
    void they_go_at_once_where_one_of_them_has_to_take_over() {
        assertThat(threeLooks(NODE_C, ClusterStates.expired())).containsExactly(true, true, true);
    }

    @Test
    void none_goes_in_a_paused_cluster_that_would_not_start_it_again() {
        assertThat(threeLooks(NODE_B, ClusterStates.paused())).containsExactly(false, false, false);
    }

    @Test
    void who_needs_it_no_more_begins_to_count_anew() {
        RestartTurn turn = new RestartTurn(NODE_C);
        Stream.of(true, true, false, true, true)
                .forEach(isNeeded -> assertThat(turn.hasCome(ClusterStates.healthy(), isNeeded))
                        .isFalse());
        assertThat(turn.hasCome(ClusterStates.healthy(), true)).isTrue();
    }
}
