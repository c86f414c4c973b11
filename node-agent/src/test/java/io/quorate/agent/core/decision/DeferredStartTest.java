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
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterStates;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests a switchover from node-a to node-b, in which node-c is the only other standby. */
class DeferredStartTest {
    @Test
    void the_start_waits_only_if_the_successor_can_expect_the_other_standby() {
        assertThat(waitsWith(standby())).isTrue();
        assertThat(waitsWith(standby().position(2, 0x3000000).replayed(0x1000000)))
                .isFalse();
        assertThat(waitsWith(standby().replayDelay("1h"))).isFalse();
        assertThat(waitsWith(standby().leavesSync())).isFalse();
    }

    private static StatusBuilder standby() {
        return StatusBuilder.standby("node-c", "node-a");
    }

    private static boolean waitsWith(StatusBuilder other) {
        return DeferredStart.applies(new NodeView(
                ClusterStates.NODE_A,
                ClusterStates.quorum(ClusterStates.released()),
                false,
                true,
                Observations.server(ServerProcess.DOWN).build(),
                LeaseView.NONE,
                GuardView.IDLE,
                RenewalView.NOT_DUE,
                new LoopMemoryBuilder().served(ClusterStates.EPOCH).remembered(),
                Map.of(
                        ClusterStates.NODE_B,
                        new SeenStatus(Observations.standby(ClusterStates.NODE_B), Duration.ZERO),
                        ClusterStates.NODE_C,
                        new SeenStatus(other.build(), Duration.ZERO))));
    }
}
