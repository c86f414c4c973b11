package io.quorate.agent.core.decision.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DamagedNodeTest {
    private static final NodeId B = ClusterStates.NODE_B;
    private static final NodeId C = ClusterStates.NODE_C;

    @Test
    void a_damaged_node_is_the_last_candidate_and_switchover_target() {
        assertThat(Candidacy.of(cluster().view()).candidates())
                .extracting(Promise::node)
                .containsExactly(B, C);
        ClusterView view = cluster(HealthCondition.DATA_DAMAGED).view();

        assertThat(Candidacy.of(view).candidates()).extracting(Promise::node).containsExactly(C, B);
        assertThat(NextPrimary.of(view, B).reasons()).anyMatch(reason -> reason.contains("damaged"));
        assertThat(((Preflight.Ready) SwitchoverPreflight.check(view, Optional.empty())).to())
                .isEqualTo(C);
        assertThat(((Preflight.Ready) SwitchoverPreflight.check(view, Optional.of(B))).findings())
                .anyMatch(finding -> finding.contains("damaged"));
    }

    @Test
    void a_node_that_is_being_cloned_is_not_predicted_to_win_while_its_old_server_still_runs() {
        ClusterView view = cluster()
                .reports(DiskSwitchoverTest.standby("node-b").state(NodeState.CLONING))
                .view();

        assertThat(Candidacy.of(view).candidates()).extracting(Promise::node).containsExactly(C);
    }

    @Test
    void more_wal_outranks_damage() {
        ClusterView view = cluster(HealthCondition.DATA_DAMAGED)
                .reports(DiskSwitchoverTest.standby("node-c")
                        .state(NodeState.CATCHING_UP)
                        .position(2, 0x100))
                .view();

        assertThat(Candidacy.of(view).candidates().get(0).node()).isEqualTo(B);
    }

    @Test
    void a_damaged_standby_can_be_cloned_only_if_the_primary_is_damaged_too() {
        assertThat(CloneSources.standbys(cluster().view(), C)).containsExactly(B);
        TestCluster cluster = cluster(HealthCondition.DATA_DAMAGED);

        assertThat(CloneSources.standbys(cluster.view(), C)).isEmpty();
        assertThat(CloneSources.refusal(cluster.view(), C, B)).isPresent();
        ClusterView both = cluster.reports(StatusBuilder.primary("node-a")
                        .remarks(DiskSwitchoverTest.remarks(HealthCondition.DATA_DAMAGED)))
                .view();
        assertThat(CloneSources.refusal(both, C, B)).isEmpty();
    }

    private static TestCluster cluster(HealthCondition... ofB) {
        return TestCluster.healthy()
                .reports(DiskSwitchoverTest.standby("node-b", ofB))
                .reports(DiskSwitchoverTest.standby("node-c"));
    }
}
