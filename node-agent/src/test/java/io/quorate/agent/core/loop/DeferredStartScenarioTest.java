package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Durability;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests when a crashed primary starts again. The promotion of its successor is held back. */
class DeferredStartScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(3);

    @Test
    void a_former_primary_starts_when_clients_have_had_time_to_reach_its_successor() {
        try (LoopCluster cluster = LoopCluster.healthy()) {
            Gate promotion = crashPrimary(cluster);
            assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
            assertThat(cluster.a().status().state()).isEqualTo(NodeState.STARTING);

            promotion.open();
            cluster.passUntil(SOON, "node-b serves", () -> cluster.isServedIn(2));
            cluster.settle();
            assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
            cluster.passUntil(
                    Duration.ofMillis(500),
                    "node-a runs",
                    () -> cluster.a().server().isRunning());
        }
    }

    @Test
    void a_former_primary_does_not_wait_for_a_slow_promotion() {
        try (LoopCluster cluster = LoopCluster.healthy()) {
            Gate promotion = crashPrimary(cluster);

            cluster.passUntil(
                    Duration.ofSeconds(2),
                    "node-a runs",
                    () -> cluster.a().server().isRunning());
            assertThat(cluster.isServedIn(2)).isFalse();
            promotion.open();
        }
    }

    @Test
    void a_former_primary_starts_at_once_if_it_may_have_more_wal_than_the_standbys() {
        assertStartsAtOnce(ClusterStates.ASYNC);
    }

    @Test
    void a_former_primary_starts_at_once_if_its_acknowledgement_is_needed() {
        ClusterSettings usual = ClusterSettings.DEFAULT;
        assertStartsAtOnce(new ClusterSettings(
                usual.leaseDuration(), usual.leaseMargin(), usual.renewalInterval(), Durability.QUORUM, 2, 0));
    }

    private static void assertStartsAtOnce(ClusterSettings settings) {
        CrashPolicy failover =
                new CrashPolicy(CrashPolicy.Action.FAILOVER, CrashPolicy.DEFAULT.restartTimeout(), Duration.ZERO);
        try (LoopCluster cluster = LoopCluster.healthy(settings, failover)) {
            Gate promotion = crashPrimary(cluster);

            assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isTrue();
            promotion.open();
        }
    }

    private static Gate crashPrimary(LoopCluster cluster) {
        Gate promotion = cluster.b().server().holdAt(FakeSteps.Step.PROMOTE);
        cluster.a().server().killBy("a crash");
        cluster.passUntil(
                SOON, "the next lease is granted", () -> cluster.epoch().number() == 2);
        cluster.pass(LoopCluster.STEP);
        return promotion;
    }
}
