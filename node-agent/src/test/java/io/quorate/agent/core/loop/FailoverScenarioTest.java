package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.NodeRole;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests failovers, and that no primary is replaced unnecessarily. {@link SafetyCheck} verifies that only one node
 * accepts writes at a time.
 */
class FailoverScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(3);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_primary_whose_server_dies_releases_at_once_and_follows_the_next() {
        Gate restart = cluster.crash(cluster.a());

        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.b().server().serves()).as(cluster.toString()).isTrue();
        restart.open();
        cluster.passUntil(
                SOON, "node-a streams from node-b", () -> cluster.a().server().isStreaming());
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void a_fenced_agent_never_starts_or_promotes_its_server_while_it_is_exiting() {
        int starts = cluster.a().server().promotions().size();

        cluster.a().fence("a test");

        assertThat(isWritable(cluster.a())).isFalse();
        cluster.pass(LoopCluster.LEASE.multipliedBy(2));
        assertThat(isWritable(cluster.a())).isFalse();
        assertThat(cluster.a().server().promotions()).hasSize(starts);
        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
    }

    @Test
    void a_partitioned_primary_is_killed_at_its_deadline_before_another_serves() {
        Duration partitionedAt = cluster.now();

        cluster.isolate(cluster.a());

        cluster.passUntil(LoopCluster.USABLE, "node-a has killed its server", () -> !isWritable(cluster.a()));
        assertThat(cluster.a().server().terminations()).containsExactly("the agent");
        assertThat(cluster.epoch()).isEqualTo(new Epoch(1));
        cluster.passUntil(LoopCluster.LEASE, "another serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.now().minus(partitionedAt)).isGreaterThan(LoopCluster.USABLE);
        cluster.heal();
        cluster.passUntil(
                SOON, "node-a streams again", () -> cluster.a().server().isStreaming());
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void a_primary_whose_agent_is_frozen_is_killed_by_its_guard_and_returns_as_a_standby() {
        cluster.a().server().freeze().begin();

        cluster.passUntil(
                LoopCluster.USABLE.plus(LoopCluster.STEP),
                "the guard has killed the server of node-a",
                () -> !isWritable(cluster.a()));
        assertThat(cluster.a().server().terminations()).containsExactly("the guard");
        cluster.passUntil(LoopCluster.LEASE, "another serves in epoch 2", () -> cluster.isServedIn(2));
        cluster.a().server().freeze().end();
        cluster.passUntil(SOON, "node-a streams", () -> cluster.a().server().isStreaming());
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void a_primary_whose_loop_hangs_is_killed_by_the_deadline_thread() {
        cluster.a().hang().awaitHeld();

        cluster.passUntil(LoopCluster.USABLE, "node-a has killed its server", () -> !isWritable(cluster.a()));
        assertThat(cluster.a().server().terminations()).containsExactly("the agent");
        cluster.passUntil(LoopCluster.LEASE, "another serves in epoch 2", () -> cluster.isServedIn(2));
        cluster.a().hang().end();
        cluster.passUntil(SOON, "node-a streams", () -> cluster.a().server().isStreaming());
    }

    @ParameterizedTest
    @EnumSource(names = {"LOWERED", "PROMOTE"})
    void a_promotion_that_outlasts_its_lease_has_no_effect(FakeSteps.Step step) {
        Gate promoting = cluster.b().server().holdAt(step);
        Gate restart = cluster.crash(cluster.a());
        cluster.passUntil(SOON, "node-b is about to be promoted", promoting::isHolding);

        cluster.isolate(cluster.b());
        // Without node-b there are too few promises, unless the last primary itself promises.
        restart.open();

        cluster.passUntil(LoopCluster.LEASE.multipliedBy(2), "another serves in epoch 3", () -> cluster.isServedIn(3));
        promoting.open();
        cluster.settle();
        assertThat(cluster.b().server().isRunning()).as(cluster.toString()).isFalse();
        cluster.heal();
        cluster.passUntil(SOON, "node-b streams", () -> cluster.b().server().isStreaming());
        assertThat(cluster.b().server().promotions()).isEmpty();
    }

    @Test
    void a_restarted_agent_takes_over_its_running_primary() {
        Optional<Long> postmaster = cluster.a().server().postmaster();

        cluster.a().stopAgent();
        cluster.pass(Duration.ofSeconds(2));
        cluster.a().restartAgent();

        cluster.pass(LoopCluster.LEASE.multipliedBy(2));
        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();
        assertThat(cluster.a().server().postmaster()).isEqualTo(postmaster);
        assertThat(cluster.a().server().terminations()).isEmpty();
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void an_agent_that_is_stopped_during_a_loop_iteration_leaves_its_primary_running() throws InterruptedException {
        cluster.a().server().freeze().awaitLoopHeld();

        Thread stopping = new Thread(() -> cluster.a().stopAgent(), "stopping");
        stopping.start();
        Awaitility.await("the loop was asked to stop, or its Raft log has failed")
                .atMost(Duration.ofSeconds(10))
                .until(() -> !stopping.isAlive() || stopping.getState() == Thread.State.TIMED_WAITING);
        cluster.a().server().freeze().end();
        stopping.join();

        cluster.a().server().freeze().awaitLoopExit();
        assertThat(cluster.a().exits()).as(cluster.toString()).isEmpty();
        assertThat(cluster.a().server().terminations()).isEmpty();
    }

    @Test
    void an_agent_restarted_during_a_partition_keeps_its_primary_until_the_guards_deadline() {
        cluster.a().stopAgent();
        Duration deadline = cluster.a().guard().deadline().orElseThrow();
        cluster.isolate(cluster.a());

        cluster.a().restartAgent();

        cluster.passUntil(LoopCluster.USABLE, "node-a has killed its server", () -> !isWritable(cluster.a()));
        assertThat(cluster.now()).isBetween(deadline, deadline.plus(LoopCluster.STEP));
        assertThat(cluster.a().server().terminations()).containsExactly("the agent");
        cluster.passUntil(LoopCluster.LEASE, "another serves in epoch 2", () -> cluster.isServedIn(2));
    }

    @Test
    void an_observation_from_before_a_promotion_is_ignored_after_it() {
        Gate late = cluster.b().server().holdAt(FakeSteps.Step.OBSERVE);
        late.awaitReached();
        cluster.crash(cluster.a());
        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));

        cluster.deliverObservation(late, cluster.b());

        cluster.pass(Duration.ofSeconds(2));
        assertThat(cluster.b().server().serves()).as(cluster.toString()).isTrue();
        assertThat(cluster.b().roles()).containsOnlyOnce(NodeRole.PRIMARY).endsWith(NodeRole.PRIMARY);
        assertThat(cluster.b().server().promotions()).hasSize(1);
    }

    private static boolean isWritable(LoopNode node) {
        return node.server().isWritable();
    }
}
