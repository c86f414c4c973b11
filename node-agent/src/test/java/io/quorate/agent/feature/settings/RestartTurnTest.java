package io.quorate.agent.feature.settings;

import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.Task;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the restart order when all standbys need a restart. */
class RestartTurnTest {
    private long nanos;

    private long nextPoll() {
        nanos += Task.PARAMETERS.shortPeriod.toNanos();
        return nanos;
    }

    private List<Boolean> threePolls(NodeId self, ClusterState state) {
        RestartTurn turn = new RestartTurn(self);
        return Stream.generate(() -> turn.isDue(state, true, nextPoll()))
                .limit(3)
                .toList();
    }

    @Test
    void standbys_restart_one_at_a_time_while_a_primary_may_wait_for_them() {
        assertThat(threePolls(NODE_B, ClusterStates.healthy())).containsExactly(true, true, true);
        assertThat(threePolls(NODE_C, ClusterStates.healthy())).containsExactly(false, false, true);
    }

    @Test
    void standbys_restart_immediately_if_one_of_them_must_take_over() {
        assertThat(threePolls(NODE_C, ClusterStates.expired())).containsExactly(true, true, true);
    }

    @Test
    void no_standby_restarts_in_a_paused_cluster() {
        assertThat(threePolls(NODE_B, ClusterStates.paused())).containsExactly(false, false, false);
    }

    @Test
    void the_wait_is_reset_when_a_restart_is_no_longer_needed() {
        RestartTurn turn = new RestartTurn(NODE_C);
        Stream.of(true, true, false, true, true)
                .forEach(isNeeded -> assertThat(turn.isDue(ClusterStates.healthy(), isNeeded, nextPoll()))
                        .isFalse());
        assertThat(turn.isDue(ClusterStates.healthy(), true, nextPoll())).isTrue();
    }
}
