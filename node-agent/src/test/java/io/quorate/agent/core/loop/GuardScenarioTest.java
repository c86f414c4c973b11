package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a cluster whose guards are killed or slow. {@link SafetyCheck} verifies that every primary has a guard. */
class GuardScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(3);
    private static final Duration SLOW = Duration.ofMillis(1500);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void killed_guards_are_restarted_at_the_next_check_and_the_primary_keeps_running() {
        cluster.a().guard().killOne();
        cluster.pass(LoopCluster.STEP);
        assertThat(cluster.a().guard().isComplete()).as(cluster.toString()).isTrue();

        cluster.a().guard().killOne();
        cluster.a().guard().killOne();
        cluster.pass(LoopCluster.STEP);

        assertThat(cluster.a().guard().isComplete()).as(cluster.toString()).isTrue();
        cluster.pass(LoopCluster.LEASE.multipliedBy(2));
        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();
        assertThat(cluster.a().server().terminations()).isEmpty();
    }

    @Test
    void a_primary_with_a_frozen_agent_is_killed_even_if_one_guard_is_dead() {
        cluster.a().server().freeze().begin();
        cluster.a().guard().killOne();

        cluster.passUntil(
                LoopCluster.USABLE.plus(LoopCluster.STEP),
                "the guard has killed node-a's server",
                () -> !cluster.a().server().isWritable());

        assertThat(cluster.a().server().terminations()).containsExactly("the guard");
        assertThat(cluster.a().guard().isComplete())
                .as("the other guard was restarted")
                .isTrue();
        cluster.a().server().freeze().end();
        cluster.passUntil(LoopCluster.LEASE, "another node serves", () -> cluster.isServedIn(2));
    }

    @Test
    void a_standby_whose_guard_is_too_slow_for_the_lease_is_not_promoted_and_says_why() {
        cluster.b().setGuardStopTime(SLOW);
        cluster.pass(SOON);

        Gate restart = cluster.crash(cluster.a());
        cluster.passUntil(SOON, "node-c serves in epoch 2", () -> cluster.isServedIn(2));

        assertThat(cluster.c().server().serves()).as(cluster.toString()).isTrue();
        assertThat(cluster.b().status().notElectable().orElseThrow().text()).contains("the guard needs up to 3000 ms");
        restart.open();
    }

    @Test
    void a_primary_whose_guard_turns_out_to_be_slow_stops_that_much_earlier() {
        cluster.a().setGuardStopTime(SLOW);
        cluster.pass(SOON);

        Duration left = cluster.a().clock().remaining().orElseThrow();
        assertThat(left).isLessThanOrEqualTo(LoopCluster.LEASE.minus(SLOW.multipliedBy(2)));
        assertThat(cluster.epoch()).isEqualTo(new Epoch(1));
        cluster.isolate(cluster.a());
        cluster.passUntil(
                left.plus(LoopCluster.STEP),
                "node-a has killed its server",
                () -> !cluster.a().server().isWritable());
    }
}
