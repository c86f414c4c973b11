package io.quorate.agent.api.grpc;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.EPOCH;
import static io.quorate.agent.core.decision.operator.TestCluster.aToB;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.Switchover;
import org.junit.jupiter.api.Test;

final class SwitchoverTrackerTest {
    private static final Switchover REQUEST = aToB(4);

    private final SwitchoverTracker phases = new SwitchoverTracker(REQUEST, EPOCH);

    @Test
    void every_phase_is_reported_once_and_in_order() {
        TestCluster cluster = healthy().pending(REQUEST);
        assertThat(phases.read(cluster.view())).isEmpty();

        cluster.reports(StatusBuilder.primary("node-a").operation("checkpoint"));
        assertThat(phases.read(cluster.view())).containsExactly(new Phase("stopping", "node-a: checkpoint"));
        assertThat(phases.read(cluster.view())).isEmpty();

        cluster.reports(StatusBuilder.primary("node-a").operation("fast stop"));
        assertThat(phases.read(cluster.view())).containsExactly(new Phase("stopping", "node-a: fast stop"));

        cluster.withoutHolder(true);
        assertThat(phases.read(cluster.view()))
                .containsExactly(new Phase("released", "node-a released the lease of epoch 7"));

        cluster.lease(B, 8);
        assertThat(phases.read(cluster.view()))
                .containsExactly(new Phase("granted", "the lease of epoch 8 was granted to node-b"));

        cluster.promoted(B, 8, 6).ended(REQUEST, true, "node-b is primary in epoch 8");
        assertThat(phases.read(cluster.view()))
                .containsExactly(new Phase("promoted", "node-b was promoted to timeline 6 at 0/2328"));

        cluster.reports(StatusBuilder.standby("node-a", "node-b"));
        assertThat(phases.read(cluster.view()))
                .containsExactly(new Phase("following", "node-a is streaming from node-b"));
        assertThat(phases.read(cluster.view())).isEmpty();
    }

    @Test
    void a_phase_that_no_view_showed_is_reported_with_the_next_one() {
        TestCluster cluster = healthy().lease(B, 8).promoted(B, 8, 6).ended(REQUEST, true, "");

        assertThat(phases.read(cluster.view()))
                .extracting(Phase::name)
                .containsExactly("released", "granted", "promoted");
    }

    @Test
    void a_switchover_that_was_given_up_ends_without_a_release() {
        TestCluster cluster = healthy().ended(REQUEST, false, "node-b fell behind");

        assertThat(phases.read(cluster.view())).isEmpty();
        assertThat(phases.result(cluster.view()))
                .hasValueSatisfying(ending -> assertThat(ending.succeeded()).isFalse());
        assertThat(SwitchoverTracker.primary(cluster.view())).contains(A);
    }

    @Test
    void an_earlier_switchover_is_not_taken_for_this_one() {
        TestCluster cluster = healthy().ended(aToB(3), true, "").pending(REQUEST);

        assertThat(phases.result(cluster.view())).isEmpty();
        assertThat(phases.isSuperseded(cluster.view())).isFalse();
    }

    @Test
    void a_later_switchover_means_that_this_one_is_forgotten() {
        assertThat(phases.isSuperseded(healthy().ended(aToB(5), true, "").view()))
                .isTrue();
    }
}
