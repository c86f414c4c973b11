package io.quorate.agent.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.LoopMemoryBuilder;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.ClusterStates;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BlockedClientsTest {
    @Test
    void the_port_stays_open_during_an_election_but_not_on_a_node_that_may_have_missed_it() {
        assertThat(areRejected(Duration.ZERO)).isFalse();
        assertThat(areRejected(SeenStatus.FRESH.plusSeconds(1))).isTrue();
    }

    private static boolean areRejected(Duration silenceOfOthers) {
        return BlockedClients.areRejected(new NodeView(
                ClusterStates.NODE_A,
                ClusterStates.quorum(ClusterStates.released()),
                false,
                true,
                Observations.server(ServerProcess.IN_RECOVERY).build(),
                LeaseView.NONE,
                GuardView.IDLE,
                RenewalView.NOT_DUE,
                new LoopMemoryBuilder().remembered(),
                Map.of(
                        ClusterStates.NODE_B,
                        new SeenStatus(Observations.standby(ClusterStates.NODE_B), silenceOfOthers))));
    }
}
