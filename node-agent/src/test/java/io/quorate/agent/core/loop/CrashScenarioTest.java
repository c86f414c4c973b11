package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.CrashHistory;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.CrashPolicy.Action;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks when a crashed primary is restarted in place, and that a restart that does not succeed ends in a failover. */
@Tag("lengthy")
class CrashScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(8);
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    @Test
    void a_crash_soon_after_a_failover_is_restarted_in_place_and_a_later_crash_fails_over_again() {
        try (LoopCluster cluster = cluster(Action.AUTO)) {
            failsOver(cluster, cluster.a());
            cluster.passUntil(SOON, "both standbys are synchronous", () -> synchronousStandbys(cluster) == 2);

            restartsInPlace(cluster, cluster.b(), "N72");

            cluster.pass(INTERVAL);
            failsOver(cluster, cluster.b());
        }
    }

    @Test
    void a_primary_with_one_healthy_standby_is_restarted_in_place() {
        try (LoopCluster cluster = withOneStandby(Action.AUTO)) {
            restartsInPlace(cluster, cluster.a(), "N71");

            assertThat(notes(cluster.a(), "N71").get(0).what()).endsWith("a failover would leave no healthy standby");
        }
    }

    @Test
    void the_action_failover_hands_over_to_the_last_standby() {
        try (LoopCluster cluster = withOneStandby(Action.FAILOVER)) {
            failsOver(cluster, cluster.a());
        }
    }

    @Test
    void the_action_restart_keeps_a_primary_that_has_two_healthy_standbys() {
        try (LoopCluster cluster = cluster(Action.RESTART)) {
            restartsInPlace(cluster, cluster.a(), "N70");
        }
    }

    @Test
    void with_async_durability_a_primary_with_two_healthy_standbys_is_restarted_in_place() {
        ClusterSettings usual = ClusterSettings.DEFAULT;
        ClusterSettings async = new ClusterSettings(
                usual.leaseDuration(),
                usual.leaseMargin(),
                usual.renewalInterval(),
                Durability.ASYNC,
                1,
                usual.maxLagOnFailoverBytes());
        try (LoopCluster cluster = LoopCluster.healthy(async)) {
            restartsInPlace(cluster, cluster.a(), "N70");
        }
    }

    @Test
    void a_restart_that_fails_ends_in_a_failover_to_the_last_standby_before_the_timeout() {
        try (LoopCluster cluster = withOneStandby(Action.AUTO)) {
            cluster.a().server().steps().failAlwaysAt(FakeSteps.Step.START);

            cluster.a().server().killBy("a crash");

            cluster.passUntil(
                    TIMEOUT.minusSeconds(1),
                    "node-b serves",
                    () -> cluster.b().server().serves());
            assertThat(notes(cluster.a(), "N71")).hasSize(1);
            assertThat(notes(cluster.a(), "N73")).isEmpty();
        }
    }

    @Test
    void a_restart_that_hangs_ends_in_a_failover_to_the_last_standby_after_the_timeout() {
        try (LoopCluster cluster = withOneStandby(Action.AUTO)) {
            Gate start = cluster.crash(cluster.a());

            cluster.pass(TIMEOUT.minusSeconds(1));
            assertThat(cluster.a().clock().isSafe()).as(cluster.toString()).isTrue();
            cluster.passUntil(
                    LoopCluster.LEASE.plus(SOON),
                    "node-b serves",
                    () -> cluster.b().server().serves());

            assertThat(notes(cluster.a(), "N73")).isNotEmpty();
            start.open();
            cluster.passUntil(SOON, "node-a streams", () -> cluster.a().server().isStreaming());
        }
    }

    @Test
    void a_recovery_that_advances_continues_after_the_timeout_until_it_stalls() {
        try (LoopCluster cluster = withOneStandby(Action.AUTO)) {
            Gate start = cluster.crash(cluster.a());
            cluster.passUntil(SOON, "node-a starts its server", start::isHolding);
            cluster.a().server().report("recovery in progress for 1 s");

            cluster.pass(TIMEOUT.plus(LoopCluster.LEASE));
            assertThat(cluster.a().clock().isSafe()).as(cluster.toString()).isTrue();
            assertThat(notes(cluster.a(), "N73")).isEmpty();

            cluster.a().server().report();
            cluster.passUntil(
                    Duration.ofSeconds(10).plus(LoopCluster.LEASE).plus(SOON),
                    "node-b serves",
                    () -> cluster.b().server().serves());
            start.open();
        }
    }

    @Test
    void a_restart_counts_as_stable_only_after_clients_were_served_for_as_long_as_it_took() {
        CrashHistory restarted = CrashHistory.empty(CrashPolicy.DEFAULT).restarting();
        CrashHistory closed = restarted.at(Duration.ofSeconds(45)).runningAsPrimary(false);
        CrashHistory serving = restarted.at(Duration.ofSeconds(45)).runningAsPrimary(true);

        assertThat(closed.at(Duration.ofSeconds(200)).runningAsPrimary(false).isRestartOverdue())
                .isTrue();
        assertThat(serving.at(Duration.ofSeconds(89)).runningAsPrimary(true).isRestartOverdue())
                .isTrue();
        assertThat(serving.at(Duration.ofSeconds(90)).runningAsPrimary(true).isRestartOverdue())
                .isFalse();
    }

    @Test
    void a_slow_restart_continues_after_the_timeout_while_no_standby_can_take_over() {
        try (LoopCluster cluster = withOneStandby(Action.AUTO)) {
            Gate start = cluster.crash(cluster.a());
            cluster.passUntil(SOON, "node-a starts its server", start::isHolding);
            stopServerOf(cluster, cluster.b());

            cluster.pass(TIMEOUT.plus(LoopCluster.LEASE));

            assertThat(cluster.a().clock().isSafe()).as(cluster.toString()).isTrue();
            assertThat(notes(cluster.a(), "N73")).isEmpty();
        }
    }

    @Test
    void a_server_that_crashes_after_every_restart_is_replaced_after_the_timeout() {
        try (LoopCluster cluster = cluster(Action.RESTART)) {
            restartsInPlace(cluster, cluster.a(), "N70");
            cluster.pass(TIMEOUT.dividedBy(2));
            restartsInPlace(cluster, cluster.a(), "N70");
            cluster.pass(TIMEOUT.dividedBy(2));

            failsOver(cluster, cluster.a());

            assertThat(notes(cluster.a(), "N15").get(0).facts()).anyMatch(fact -> fact.contains("restart_timeout"));
        }
    }

    @Test
    void a_server_that_has_run_stably_since_its_last_restart_gets_the_whole_timeout_again() {
        try (LoopCluster cluster = cluster(Action.RESTART)) {
            restartsInPlace(cluster, cluster.a(), "N70");
            cluster.pass(CrashHistory.STABLE_UPTIME.plusSeconds(1));

            restartsInPlace(cluster, cluster.a(), "N70");
        }
    }

    @Test
    void a_primary_that_hangs_is_replaced_although_restarts_are_preferred() {
        isReplacedWithoutRestart(FakeHang::stopAnswering);
    }

    @Test
    void a_primary_whose_disk_accepts_no_writes_is_replaced_although_restarts_are_preferred() {
        isReplacedWithoutRestart(FakeHang::stopWriting);
    }

    private static void isReplacedWithoutRestart(Consumer<FakeHang> fault) {
        try (LoopCluster cluster = withOneStandby(Action.RESTART)) {
            cluster.a().server().holdAt(FakeSteps.Step.START);

            fault.accept(cluster.a().server().hang());

            cluster.passUntil(
                    Duration.ofMinutes(1),
                    "node-b serves",
                    () -> cluster.b().server().serves());
            assertThat(notes(cluster.a(), "N70")).isEmpty();
        }
    }

    private static LoopCluster cluster(Action action) {
        return LoopCluster.healthy(ClusterSettings.DEFAULT, new CrashPolicy(action, TIMEOUT, INTERVAL));
    }

    /** Returns a cluster in which node-c has no running server and only votes, like a witness. */
    private static LoopCluster withOneStandby(Action action) {
        LoopCluster cluster = cluster(action);
        stopServerOf(cluster, cluster.c());
        cluster.passUntil(Duration.ofMinutes(1), "only node-b is synchronous", () -> synchronousStandbys(cluster) == 1);
        return cluster;
    }

    private static void stopServerOf(LoopCluster cluster, LoopNode node) {
        node.server().steps().failAlwaysAt(FakeSteps.Step.START);
        node.server().killBy("a crash");
        cluster.settle();
    }

    private static int synchronousStandbys(LoopCluster cluster) {
        return cluster.state().established().map(sync -> sync.members().size()).orElse(0);
    }

    private static void restartsInPlace(LoopCluster cluster, LoopNode primary, String rule) {
        Epoch epoch = cluster.epoch();
        int promotions = primary.server().promotions().size();
        int restarts = notes(primary, rule).size();

        primary.server().killBy("a crash");

        cluster.passUntil(
                SOON, primary.id() + " serves again", () -> primary.server().serves());
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.epoch()).as(cluster.toString()).isEqualTo(epoch);
        assertThat(primary.server().promotions()).hasSize(promotions + 1);
        assertThat(notes(primary, rule)).as(primary.notes().toString()).hasSize(restarts + 1);
    }

    private static void failsOver(LoopCluster cluster, LoopNode primary) {
        long next = cluster.epoch().number() + 1;
        Gate start = cluster.crash(primary);
        cluster.passUntil(SOON, "another node serves", () -> cluster.isServedIn(next));
        start.open();
        cluster.passUntil(
                SOON, primary.id() + " streams", () -> primary.server().isStreaming());
    }

    private static List<Note> notes(LoopNode node, String rule) {
        return node.notes().stream().filter(note -> note.rule().equals(rule)).toList();
    }
}
