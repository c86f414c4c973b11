package io.quorate.agent.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.loop.FakeSteps.Step;
import io.quorate.agent.postgres.ActionResult;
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
import org.junit.jupiter.api.Test;

/** Tests detaching the cluster from Quorate, keeping the data of node-a. */
class ReleaseStoryTest {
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
    void the_primary_stops_in_order_behind_its_fence_and_nobody_is_primary_ever_again() {
        FakeCommit written = cluster.a().server().write(0x500);

        release();

        cluster.passUntil(SOON, "the cluster is detached", () -> cluster.state().isReleased());
        assertThat(cluster.a().server().ends()).containsExactly("a fast stop");
        assertThat(cluster.a().server().observe().fenceStands()).isTrue();
        assertThat(cluster.b().server().shows(written)).isTrue();
        cluster.pass(A_WHILE);
        assertThat(cluster.state().lease()).as(cluster.toString()).isEmpty();
        assertThat(cluster.epoch()).isEqualTo(new Epoch(1));
        assertThat(cluster.a().server().isRunning()).isFalse();
    }

    @Test
    void who_changes_his_mind_gets_the_primary_back_where_it_was() {
        Gate down = cluster.a().server().holdAt(Step.SHUT_DOWN);
        release();
        cluster.passUntil(SOON, "node-a is about to be shut down", down::isHolding);

        cancel();
        down.open();

        cluster.passUntil(SOON, "node-a serves again", () -> cluster.isServedIn(1));
        assertThat(cluster.state().release()).isEmpty();
        assertThat(cluster.a().server().serves()).as(cluster.toString()).isTrue();
    }

    /** The other nodes cannot determine whether the node's data was detached, so an operator must decide. */
    @Test
    void a_node_that_is_lost_in_the_middle_is_replaced_only_when_somebody_cancels_the_release() {
        Gate down = cluster.a().server().holdAt(Step.SHUT_DOWN);
        release();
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
    void a_release_whose_majority_is_lost_in_the_middle_ends_when_that_is_back() {
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);
        release();
        cluster.passUntil(SOON, "node-a is shut down", stopped::isHolding);
        cluster.isolate(cluster.a());
        stopped.open();
        cluster.pass(A_WHILE);
        assertThat(cluster.state().isReleased()).isFalse();

        cluster.heal();

        cluster.passUntil(
                A_WHILE, "the cluster is detached", () -> cluster.state().isReleased());
        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
    }

    @Test
    void data_of_a_server_that_died_are_not_given_back_before_they_have_started_again() {
        Gate down = cluster.a().server().holdAt(Step.SHUT_DOWN);
        release();
        cluster.passUntil(SOON, "node-a is about to be shut down", down::isHolding);
        assertThat(cluster.a().server().endBy("a broken disk")).isTrue();
        down.open();

        cluster.pass(A_WHILE);

        assertThat(cluster.state().isReleased())
                .as(cluster.a().server().ends() + " " + cluster)
                .isFalse();
        cancel();
        cluster.passUntil(A_WHILE, "node-a serves again", () -> cluster.isServedIn(1));
        release();
        cluster.passUntil(SOON, "the cluster is detached", () -> cluster.state().isReleased());
    }

    @Test
    void a_node_that_is_stopped_after_the_end_leaves_the_owners_server_alone() {
        release();
        cluster.passUntil(SOON, "the cluster is detached", () -> cluster.state().isReleased());
        assertThat(cluster.a().server().startFenced(SOON)).isInstanceOf(ActionResult.Done.class);

        CompletableFuture<Void> stopped = cluster.a().stop(SOON, new ArrayList<>());
        cluster.passUntil(SOON, "the node is stopped", stopped::isDone);

        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isTrue();
    }

    private void release() {
        assertThat(cluster.propose(new ReleaseCluster(cluster.a().id(), new Epoch(1), "a test"))
                        .isApplied())
                .isTrue();
    }

    private void cancel() {
        assertThat(cluster.propose(new CancelClusterRelease("a test")).isApplied())
                .isTrue();
    }
}
