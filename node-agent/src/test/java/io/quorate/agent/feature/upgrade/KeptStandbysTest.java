package io.quorate.agent.feature.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Member;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class KeptStandbysTest {
    private final TestCluster cluster = TestCluster.healthy();

    @Test
    void every_standby_must_stream_the_new_data() {
        assertThat(areReady(cluster)).isTrue();
        assertThat(areReady(cluster.reports(standby().state(NodeState.CLONING))))
                .isFalse();
        assertThat(areReady(cluster.reports(standby().system(1)))).isFalse();
    }

    @Test
    void a_standby_must_be_synchronous_unless_the_durability_is_async() {
        assertThat(areReady(cluster.sync(TestCluster.established()))).isFalse();
        assertThat(areReady(cluster.async())).isTrue();
    }

    @Test
    void a_standby_that_is_cloned_or_unreachable_is_ignored() {
        Remarks notKept =
                new Remarks(Optional.empty(), List.of(), List.of(ProblemCode.STANDBY_NOT_KEPT.remark("cloned")), false);

        assertThat(areReady(cluster.sync(TestCluster.established())
                        .silent(TestCluster.C)
                        .reports(standby().state(NodeState.CLONING).remarks(notKept))))
                .isTrue();
    }

    @Test
    @Timeout(30)
    void the_wait_for_a_slow_standby_is_limited() {
        ClusterView view = cluster.reports(standby().state(NodeState.CLONING)).view();

        new KeptStandbys(new StateLog(view.state()), view::statuses).await(Duration.ofMillis(10));
    }

    private static StatusBuilder standby() {
        return StatusBuilder.standby("node-b", "node-a");
    }

    private static boolean areReady(TestCluster cluster) {
        return KeptStandbys.areReady(cluster.view());
    }

    @Test
    void a_standby_in_maintenance_mode_is_not_waited_for() {
        Member standby = Objects.requireNonNull(cluster.state().members().get(TestCluster.B));
        cluster.with(Member.Change.of(TestCluster.B).withMaintenance(true).appliedTo(standby))
                .sync(TestCluster.established(TestCluster.C))
                .reports(standby().system(1));

        assertThat(areReady(cluster)).isTrue();
        assertThat(UpgradeCalls.maintenanceWarnings(cluster.view()))
                .singleElement()
                .asString()
                .startsWith("node-b is in maintenance mode");
    }
}
