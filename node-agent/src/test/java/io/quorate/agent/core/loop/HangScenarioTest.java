package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.NodeFactsReader;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.PauseState;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how the agent handles a server that is running but hung. */
@Tag("lengthy")
class HangScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(3);
    private static final Duration SILENCE = NodeFactsReader.MAX_SILENCE.plus(LoopCluster.STEP.multipliedBy(2));

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_primary_that_cannot_write_to_disk_stops_renewing_and_another_takes_over() {
        anotherTakesOverFrom(FakeHang::stopWriting);
    }

    @Test
    void an_unresponsive_primary_stops_renewing_and_another_takes_over() {
        anotherTakesOverFrom(FakeHang::stopAnswering);
    }

    @Test
    void a_primary_that_hangs_during_a_maintenance_operation_stops_renewing_too() {
        Gate keepingSlots = cluster.a().server().holdAt(FakeSteps.Step.KEEP_SLOTS);
        cluster.passUntil(LoopCluster.LEASE, "node-a keeps its slots", keepingSlots::isHolding);

        Gate restart = awaitKillAfter(FakeHang::stopAnswering);

        keepingSlots.open();
        anotherTakesOver(restart);
    }

    private void anotherTakesOverFrom(Consumer<FakeHang> hangs) {
        anotherTakesOver(awaitKillAfter(hangs));
    }

    /**
     * Makes the primary hang and waits until it is killed. Returns the gate that blocks its next start, because a
     * server cannot start while its disk is frozen either.
     */
    private Gate awaitKillAfter(Consumer<FakeHang> hangs) {
        Gate restart = cluster.a().server().holdAt(FakeSteps.Step.START);
        hangs.accept(cluster.a().server().hang());
        cluster.awaitObservation(cluster.a());
        long renewals = renewals();
        Duration began = cluster.now();

        while (cluster.a().server().isWritable()) {
            assertThat(renewals()).as(cluster.toString()).isEqualTo(renewals);
            assertThat(cluster.now().minus(began)).isLessThan(SILENCE);
            cluster.pass(LoopCluster.STEP);
        }
        return restart;
    }

    private void anotherTakesOver(Gate restart) {
        cluster.passUntil(LoopCluster.LEASE, "another serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().isRunning()).isFalse();
        restart.open();
        cluster.passUntil(SOON, "node-a streams", () -> cluster.a().server().isStreaming());
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void a_primary_whose_disk_comes_back_in_time_goes_on_under_its_lease() {
        cluster.a().server().hang().stopWriting();
        cluster.pass(SOON);
        assertThat(cluster.a().status().problems()).contains("PostgreSQL cannot write to its disk");
        cluster.a().server().hang().end();

        cluster.pass(LoopCluster.LEASE.multipliedBy(2));

        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();
        assertThat(cluster.a().server().terminations()).isEmpty();
    }

    @Test
    void a_holder_whose_server_never_finishes_starting_is_killed_and_another_takes_over() {
        cluster.a().server().hang().stopStarting();

        cluster.pass(NodeFactsReader.MAX_START_TIME);
        assertThat(cluster.a().server().terminations()).as(cluster.toString()).isEmpty();

        cluster.passUntil(LoopCluster.LEASE, "another serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().terminations()).containsExactly("the agent");
    }

    @Test
    void an_unresponsive_standby_is_killed_and_streams_again() {
        cluster.b().server().hang().stopAnswering();

        cluster.passUntil(
                SILENCE,
                "node-b was killed",
                () -> !cluster.b().server().terminations().isEmpty());

        cluster.passUntil(SOON, "node-b streams", () -> cluster.b().server().isStreaming());
        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();
    }

    @Test
    void a_primary_that_cannot_write_to_disk_is_left_alone_until_the_cluster_is_resumed() {
        aPauseLeavesAlone(FakeHang::stopWriting);
    }

    @Test
    void a_paused_cluster_leaves_a_primary_alone_that_does_not_answer_until_it_is_resumed() {
        aPauseLeavesAlone(FakeHang::stopAnswering);
    }

    private void aPauseLeavesAlone(Consumer<FakeHang> hangs) {
        pause();
        hangs.accept(cluster.a().server().hang());

        cluster.pass(NodeFactsReader.MAX_SILENCE.multipliedBy(3));

        assertThat(cluster.a().server().isWritable()).as(cluster.toString()).isTrue();
        assertThat(cluster.a().server().terminations()).isEmpty();
        cluster.propose(new ResumeCluster("a test"));
        cluster.passUntil(LoopCluster.LEASE, "a node serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.state().pause().kind()).isEqualTo(PauseState.Kind.RUNNING);
        assertThat(cluster.a().server().terminations()).containsExactly("the agent");
    }

    @Test
    void a_paused_cluster_leaves_a_standby_alone_that_does_not_answer() {
        pause();
        cluster.b().server().hang().stopAnswering();

        cluster.pass(NodeFactsReader.MAX_SILENCE.multipliedBy(3));

        assertThat(cluster.b().server().terminations()).as(cluster.toString()).isEmpty();
    }

    private long renewals() {
        return cluster.state().lease().map(Lease::renewals).orElseThrow();
    }

    private void pause() {
        assertThat(cluster.propose(new PauseCluster("a test")).isApplied()).isTrue();
        cluster.settle();
    }
}
