package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.consensus.command.ClusterCommand.CancelClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests detaching the cluster from Quorate, keeping the data of node-a. */
@Tag("lengthy")
class DetachScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(10);
    /** A time in which another node could have taken over twice. */
    private static final Duration A_WHILE = LoopCluster.LEASE.multipliedBy(4);

    private final LoopCluster cluster = LoopCluster.healthy();

    @BeforeEach
    void use_the_latest_format() {
        assertThat(cluster.propose(new UseFormat(ClusterState.FORMAT_VERSION)).isApplied())
                .isTrue();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void primary_stops_cleanly_behind_its_fence_and_no_node_becomes_primary_again() {
        FakeCommit written = cluster.a().server().write(0x500);

        detach();

        cluster.passUntil(SOON, "the cluster is detached", () -> cluster.state().isDetached());
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
        assertThat(cluster.a().server().observe().isFenceRaised()).isTrue();
        assertThat(cluster.b().server().shows(written)).isTrue();
        cluster.pass(A_WHILE);
        assertThat(cluster.state().lease()).as(cluster.toString()).isEmpty();
        assertThat(cluster.epoch()).isEqualTo(new Epoch(1));
        assertThat(cluster.a().server().isRunning()).isFalse();
    }

    @Test
    void cancelled_detach_restores_the_same_primary() {
        Gate down = cluster.a().server().holdAt(Step.SHUT_DOWN);
        detach();
        cluster.passUntil(SOON, "node-a is about to be shut down", down::isHolding);

        cancel();
        down.open();

        cluster.passUntil(SOON, "node-a serves again", () -> cluster.isServedIn(1));
        assertThat(cluster.state().release()).isEmpty();
        assertThat(cluster.a().server().serves()).as(cluster.toString()).isTrue();
    }

    /** The other nodes cannot determine whether the node's data was detached, so an operator must decide. */
    @Test
    void node_lost_during_a_detach_is_replaced_only_after_a_cancellation() {
        Gate down = cluster.a().server().holdAt(Step.SHUT_DOWN);
        detach();
        cluster.passUntil(SOON, "node-a is about to be shut down", down::isHolding);
        cluster.isolate(cluster.a());

        cluster.pass(A_WHILE);

        assertThat(cluster.epoch()).as(cluster.toString()).isEqualTo(new Epoch(1));
        cancel();
        cluster.passUntil(A_WHILE, "another node serves", () -> cluster.isServedIn(2));
        down.open();
        cluster.heal();
        cluster.pass(A_WHILE);
        assertThat(cluster.state().release()).isEmpty();
        assertThat(cluster.isServedIn(2)).as(cluster.toString()).isTrue();
    }

    @Test
    void detach_that_loses_its_majority_finishes_when_the_majority_returns() {
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);
        detach();
        cluster.passUntil(SOON, "node-a is shut down", stopped::isHolding);
        cluster.isolate(cluster.a());
        stopped.open();
        cluster.pass(A_WHILE);
        assertThat(cluster.state().isDetached()).isFalse();

        cluster.heal();

        cluster.passUntil(
                A_WHILE, "the cluster is detached", () -> cluster.state().isDetached());
        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
    }

    @Test
    void crashed_server_is_not_detached_until_it_has_restarted() {
        Gate down = cluster.a().server().holdAt(Step.SHUT_DOWN);
        detach();
        cluster.passUntil(SOON, "node-a is about to be shut down", down::isHolding);
        assertThat(cluster.a().server().killBy("a broken disk")).isTrue();
        down.open();

        cluster.pass(A_WHILE);

        assertThat(cluster.state().isDetached())
                .as(cluster.a().server().terminations() + " " + cluster)
                .isFalse();
        cancel();
        cluster.passUntil(A_WHILE, "node-a serves again", () -> cluster.isServedIn(1));
        detach();
        cluster.passUntil(SOON, "the cluster is detached", () -> cluster.state().isDetached());
    }

    @Test
    void stopping_a_node_after_the_detach_leaves_its_server_running() {
        detach();
        cluster.passUntil(SOON, "the cluster is detached", () -> cluster.state().isDetached());
        assertThat(cluster.a().server().startFenced(SOON)).isInstanceOf(ActionResult.Done.class);

        CompletableFuture<Void> stopped = cluster.a().stop(SOON, new ArrayList<>());
        cluster.passUntil(SOON, "the node is stopped", stopped::isDone);

        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isTrue();
    }

    private void detach() {
        assertThat(cluster.propose(new ReleaseCluster(cluster.a().id(), new Epoch(1), "a test"))
                        .isApplied())
                .isTrue();
    }

    private void cancel() {
        assertThat(cluster.propose(new CancelClusterRelease("a test")).isApplied())
                .isTrue();
    }
}
