package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests successful and failed switchovers. */
class HandOverScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(4);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_primary_hands_over_all_that_it_wrote_and_follows() {
        cluster.a().server().write(0x500);

        begin();

        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.b().server().serves()).as(cluster.toString()).isTrue();
        cluster.passUntil(SOON, "node-a follows", () -> cluster.a().server().isStreaming());
        assertThat(cluster.state().switchover()).isEmpty();
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
    }

    @Test
    void a_primary_that_accepts_no_login_hands_over_without_a_checkpoint() {
        cluster.board()
                .attach(HealthReport.UNCHECKED.and(List.of(HealthCondition.RESOURCES_EXHAUSTED.issue("no fork"))));
        cluster.a().server().steps().failAlwaysAt(Step.CHECKPOINT);

        begin();

        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
    }

    @Test
    void a_switchover_cancelled_after_the_stop_restarts_the_old_primary_under_its_lease() {
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);
        begin();
        cluster.passUntil(SOON, "node-a has stopped", stopped::isHolding);

        cluster.propose(new EndSwitchover(1, false, "a test"));
        stopped.open();

        cluster.passUntil(
                SOON, "node-a serves again", () -> cluster.a().server().serves());
        assertThat(cluster.epoch()).isEqualTo(new Epoch(1));
        assertThat(cluster.a().server().promotions()).hasSize(2);
        cluster.passUntil(SOON, "the cluster is healthy again", cluster::isHealthy);
    }

    @Test
    void a_cancelled_switchover_does_not_promote_an_isolated_node_without_a_lease() {
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);
        begin();
        cluster.passUntil(SOON, "node-a has stopped", stopped::isHolding);
        cluster.propose(new EndSwitchover(1, false, "a test"));
        cluster.settle();
        Gate promoted = cluster.a().server().holdAt(Step.PROMOTE);
        stopped.open();
        cluster.passUntil(SOON, "node-a is about to be promoted again", promoted::isHolding);

        cluster.isolate(cluster.a());

        cluster.passUntil(LoopCluster.LEASE.multipliedBy(2), "another serves in epoch 2", () -> cluster.isServedIn(2));
        promoted.open();
        cluster.pass(Duration.ofSeconds(2));
        assertThat(cluster.a().server().isWritable()).as(cluster.toString()).isFalse();
        cluster.heal();
        cluster.passUntil(SOON, "node-a follows", () -> cluster.a().server().isStreaming());
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void an_observation_from_before_the_stop_is_ignored_after_it() {
        Gate late = cluster.a().server().holdAt(Step.OBSERVE);
        late.awaitReached();
        Gate restart = cluster.a().server().holdAt(Step.START);
        begin();
        cluster.passUntil(
                SOON,
                "node-b serves in epoch 2, and node-a says that its server is down",
                () -> cluster.isServedIn(2) && cluster.a().status().role() == NodeRole.UNKNOWN);
        int said = cluster.a().roles().size();

        cluster.deliverObservation(late, cluster.a());

        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.a().roles()).as(cluster.toString()).hasSize(said);
        restart.open();
        cluster.passUntil(SOON, "node-a follows", () -> cluster.a().server().isStreaming());
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
    }

    @Test
    void the_old_primary_stays_down_while_the_outcome_of_its_lease_release_is_unknown() {
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);
        begin();
        cluster.passUntil(SOON, "node-a has stopped", stopped::isHolding);
        // A renewal that is due is proposed first, and would delay the release.
        cluster.settle();
        Duration longerThanAnyTimeout = Duration.ofMillis(3500);
        cluster.logs().delay(longerThanAnyTimeout);

        stopped.open();
        cluster.settle();

        assertThat(cluster.a().clock().deadline()).as("released").isEmpty();
        cluster.pass(longerThanAnyTimeout.minus(LoopCluster.STEP));
        assertThat(cluster.a().status().operation()).as(cluster.toString()).isEmpty();
        assertThat(cluster.state().lease())
                .as("the release has not been applied")
                .isPresent();
        assertThat(cluster.a().server().starts()).isEqualTo(1);
        cluster.pass(LoopCluster.STEP);
        assertThat(cluster.state().vacancy()).as(cluster.toString()).isPresent();
        cluster.logs().delay(Duration.ZERO);
        cluster.passUntil(SOON, "node-b serves", () -> cluster.b().server().serves());
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void a_primary_does_not_stop_for_a_standby_that_cannot_be_elected() {
        cluster.b().setGuardStopTime(Duration.ofSeconds(3));
        cluster.pass(SOON);

        begin();

        cluster.passUntil(
                SOON,
                "the switchover is cancelled",
                () -> cluster.state().switchover().isEmpty());
        assertThat(cluster.state().lastSwitchover().orElseThrow().detail())
                .startsWith("node-b cannot take over: the guard needs up to");
        assertThat(cluster.a().server().terminations()).isEmpty();
        assertThat(cluster.epoch()).isEqualTo(new Epoch(1));
    }

    @Test
    void an_archiver_that_hangs_keeps_no_client_waiting() {
        cluster.a().server().hang().stopArchiving();

        begin();

        cluster.passUntil(Duration.ofSeconds(2), "node-b serves in epoch 2", () -> cluster.isServedIn(2));
        cluster.passUntil(SOON, "node-a follows", () -> cluster.a().server().isStreaming());
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
    }

    @Test
    void while_a_session_would_not_end_clients_write_on_and_the_switchover_waits() {
        cluster.a().server().setUninterruptibleSessions(List.of("process 4711"));
        begin();
        cluster.pass(Duration.ofSeconds(10));

        assertThat(cluster.a().server().serves()).as(cluster.toString()).isTrue();
        assertThat(cluster.a().status().operation().orElseThrow().text())
                .contains("waiting, because PostgreSQL would not shut down")
                .contains("process 4711");
        Gate restart = cluster.crash(cluster.c());
        cluster.pass(Duration.ofSeconds(5));
        FakeCommit written = cluster.a().server().write(0x100);
        cluster.passUntil(SOON, "it is acknowledged", () -> cluster.a().server().hasAcknowledged(written));
        restart.open();

        cluster.a().server().setUninterruptibleSessions(List.of());

        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
    }

    @Test
    void a_switchover_that_takes_too_long_is_cancelled_with_the_cause_and_disconnects_no_client() {
        cluster.b().server().replication().holdUp();
        cluster.b().server().delayReplay(true);
        cluster.a().server().write(32 << 20);
        cluster.pass(Duration.ofSeconds(1));

        begin();
        cluster.passUntil(
                Duration.ofSeconds(28),
                "the switchover is cancelled",
                () -> cluster.state().switchover().isEmpty());

        assertThat(cluster.state().lastSwitchover().orElseThrow().detail()).startsWith("node-b has 32 MB to replay");
        assertThat(cluster.a().server().terminations()).isEmpty();
        assertThat(cluster.a().server().serves()).isTrue();
    }

    @Test
    void a_primary_is_not_stopped_for_a_target_that_is_slow() {
        cluster.b().server().report(ProblemCode.POSTGRES_SLOW.remark("it answers health checks late"));
        cluster.pass(Duration.ofSeconds(1));

        begin();
        cluster.pass(Duration.ofSeconds(5));

        assertThat(cluster.a().server().terminations()).isEmpty();
        assertThat(cluster.isServedIn(1)).isTrue();

        cluster.b().server().report();

        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
    }

    @Test
    void a_primary_that_does_not_stop_is_back_for_its_clients_at_once() {
        cluster.a().server().failAt(Step.SHUT_DOWN);

        begin();

        cluster.passUntil(
                SOON,
                "node-a serves again",
                () -> cluster.a().server().promotions().size() == 2
                        && cluster.a().server().serves());
        assertThat(cluster.epoch()).isEqualTo(new Epoch(1));
        assertThat(cluster.state().lastSwitchover().orElseThrow().detail()).contains("SHUT_DOWN was made to fail");
    }

    @Test
    void a_switchover_from_a_flapping_link_survives_an_outage_after_the_measured_delay_has_fallen() {
        postponeWithLateReports(50);

        reportLatePercent(5);
        cluster.board().dropReportsTo(cluster.a().id());
        cluster.pass(Duration.ofSeconds(4));
        cluster.board().dropReportsTo();
        cluster.a().server().setUninterruptibleSessions(List.of());

        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
    }

    @Test
    void a_later_switchover_over_a_healthy_link_is_cancelled_by_the_same_outage() {
        postponeWithLateReports(50);
        cluster.propose(new EndSwitchover(1, false, "a test"));
        postponeWithLateReports(5);

        cluster.board().dropReportsTo(cluster.a().id());

        cluster.passUntil(
                Duration.ofMillis(5500),
                "the switchover is cancelled",
                () -> cluster.state().switchover().isEmpty());
        assertThat(cluster.state().lastSwitchover().orElseThrow().detail())
                .isEqualTo("node-b is not streaming from this node");
        assertThat(cluster.a().server().terminations()).isEmpty();
    }

    private void postponeWithLateReports(int percent) {
        cluster.a().server().setUninterruptibleSessions(List.of("process 4711"));
        reportLatePercent(percent);
        begin();
        cluster.pass(Duration.ofSeconds(2));
        assertThat(cluster.state().switchover()).isPresent();
    }

    /** Lets the other nodes report that this share of their reports to node-a is late. */
    private void reportLatePercent(int percent) {
        Latency prompt = new Latency(1, 1, 1, 1, 0);
        Latency late = new Latency(200, 200, 200, 200, percent);
        HealthReport health = new HealthReport(true, List.of(), Optional.empty(), Optional.empty())
                .withLatencies(new Latencies(
                        Optional.of(prompt),
                        Optional.empty(),
                        Map.of(
                                cluster.a().id(),
                                late,
                                cluster.b().id(),
                                prompt,
                                cluster.c().id(),
                                prompt),
                        Optional.empty()));
        cluster.board().attach(health);
        cluster.pass(Duration.ofSeconds(1));
    }

    private void begin() {
        BeginSwitchover asked = new BeginSwitchover(
                cluster.state().lastSwitchoverId() + 1,
                Switchover.Kind.SWITCHOVER,
                Optional.of(cluster.a().id()),
                cluster.b().id(),
                "a test");
        assertThat(cluster.propose(asked).isApplied()).isTrue();
    }
}
