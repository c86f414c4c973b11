package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the scenarios in which an operator stops a whole node. */
@Tag("lengthy")
class StopScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(4);
    private static final Duration LIMIT = Duration.ofSeconds(60);
    /** A period within which any agent would have restarted its server. */
    private static final Duration A_WHILE = LoopCluster.LEASE.multipliedBy(2);

    private final LoopCluster cluster = LoopCluster.healthy();
    private final List<String> messages = new CopyOnWriteArrayList<>();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_primary_hands_over_stops_cleanly_and_is_not_started_again() {
        FakeCommit written = cluster.a().server().write(0x500);

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, messages);

        cluster.passUntil(
                SOON, "node-b serves, and node-a has stopped", () -> cluster.isServedIn(2) && stopped.isDone());
        assertThat(cluster.b().server().shows(written)).isTrue();
        assertThat(messages).hasSize(2).last().isEqualTo("PostgreSQL has stopped");
        assertThat(messages.get(0)).matches("switched over to node-b in [0-9.]+ s");
        cluster.pass(A_WHILE);
        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
        assertThat(cluster.epoch()).isEqualTo(new Epoch(2));
    }

    @Test
    void a_primary_without_a_standby_releases_the_lease_only_after_the_shutdown() {
        cluster.crash(cluster.b());
        cluster.crash(cluster.c());
        cluster.pass(Duration.ofSeconds(5));
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);

        CompletableFuture<Void> answer = cluster.a().stop(LIMIT, messages);

        cluster.passUntil(SOON, "node-a is shut down", stopped::isHolding);
        assertThat(cluster.state().lease()).as("while it may not be down").isPresent();
        stopped.open();
        cluster.passUntil(SOON, "node-a has stopped", answer::isDone);
        assertThat(cluster.state().vacancy()).isPresent();
        assertThat(messages.get(0)).startsWith("no other node can take over: ");
        assertThat(messages).contains("the lease was released", "PostgreSQL has stopped");
        cluster.pass(A_WHILE);
        assertThat(cluster.a().server().isRunning()).isFalse();
    }

    @Test
    void wal_that_only_the_stopped_primary_has_does_not_prevent_a_takeover() {
        Gate clientsOut = cluster.a().server().holdAt(Step.SHUT_DOWN);
        CompletableFuture<Void> answer = cluster.a().stop(LIMIT, messages);
        cluster.passUntil(SOON, "node-a is about to be shut down", clientsOut::isHolding);
        cluster.b().server().stopRequestingWal();
        cluster.c().server().stopRequestingWal();
        FakeCommit waiting = cluster.a().server().write(0x100);

        clientsOut.open();

        cluster.passUntil(A_WHILE, "node-a has stopped", answer::isDone);
        assertThat(messages.get(0)).startsWith("could not switch over to node-b: node-b did not confirm");
        cluster.passUntil(SOON, "another node serves", () -> cluster.isServedIn(2));
        assertThat(cluster.b().server().shows(waiting)).isFalse();
    }

    @Test
    void during_a_pause_a_primary_is_shut_down_and_no_node_takes_over() {
        cluster.propose(new PauseCluster("a test"));
        cluster.pass(Duration.ofSeconds(1));

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, messages);

        cluster.passUntil(SOON, "node-a has stopped", stopped::isDone);
        assertThat(messages.get(0))
                .isEqualTo("no other node can take over: the cluster is paused: run 'clusterctl resume' first");
        cluster.pass(A_WHILE);
        assertThat(cluster.state().lease()).as(cluster.toString()).isEmpty();
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
    }

    @Test
    void a_standby_stops_after_it_has_left_the_synchronous_set() {
        Gate down = cluster.b().server().holdAt(Step.SHUT_DOWN);

        CompletableFuture<Void> stopped = cluster.b().stop(LIMIT, messages);

        cluster.passUntil(SOON, "node-b is about to be shut down", down::isHolding);
        assertThat(cluster.state().sync().orElseThrow().members())
                .containsKey(cluster.c().id())
                .doesNotContainKey(cluster.b().id());
        down.open();
        cluster.passUntil(SOON, "node-b has stopped", stopped::isDone);
        FakeCommit written = cluster.a().server().write(0x100);
        cluster.passUntil(SOON, "commits go on", () -> cluster.a().server().hasAcknowledged(written));
        cluster.pass(A_WHILE);
        assertThat(messages).containsExactly("PostgreSQL has stopped");
        assertThat(cluster.b().server().starts()).as(cluster.toString()).isEqualTo(1);
        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void a_primary_that_does_not_stop_cleanly_is_killed_and_its_lease_expires() {
        cluster.a().server().failAt(Step.SHUT_DOWN);

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, messages);

        cluster.passUntil(SOON, "node-a has stopped", stopped::isDone);
        assertThat(messages.get(0))
                .startsWith("could not switch over to node-b: ")
                .contains("SHUT_DOWN was made to fail");
        assertThat(cluster.state().lease())
                .as("the lease has not been released")
                .isPresent();
        cluster.passUntil(A_WHILE, "another node serves", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void a_partitioned_primary_is_shut_down_within_its_lease() {
        cluster.isolate(cluster.a());

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, messages);

        cluster.passUntil(
                LoopCluster.USABLE,
                "its server is down",
                () -> !cluster.a().server().isRunning());
        assertThat(cluster.a().server().terminations()).containsExactly("a fast stop");
        cluster.passUntil(A_WHILE, "node-a has stopped", stopped::isDone);
        cluster.passUntil(A_WHILE, "another node serves", () -> cluster.isServedIn(2));
    }

    @Test
    void a_clone_is_aborted_and_the_previous_data_is_not_started() {
        Gate clone = cluster.b().server().holdAt(Step.CLONE);
        var _ = cluster.b().order(ServerRequest.REINIT);
        cluster.passUntil(SOON, "node-b is cloned", clone::isHolding);

        CompletableFuture<Void> stopped = cluster.b().stop(LIMIT, messages);

        cluster.passUntil(SOON, "node-b has stopped", stopped::isDone);
        assertThat(messages).startsWith("operation in progress: cloning");
        cluster.pass(A_WHILE);
        assertThat(cluster.b().server().isRunning()).as(cluster.toString()).isFalse();
    }

    @Test
    void the_task_of_a_restart_is_aborted_and_another_node_takes_over() {
        Gate upgrade = cluster.a().server().holdAt(Step.ADMIT);
        var _ = cluster.a().restart(() -> cluster.a().server().admitClients(SOON));
        cluster.passUntil(SOON, "node-a is upgraded", upgrade::isHolding);

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, messages);

        cluster.passUntil(SOON, "node-a has stopped", stopped::isDone);
        cluster.passUntil(A_WHILE, "another node serves", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
    }

    @Test
    void a_running_promotion_finishes_first_and_does_not_prevent_a_takeover() {
        Gate promotion = cluster.b().server().holdAt(Step.PROMOTE);
        Gate restart = cluster.crash(cluster.a());
        cluster.passUntil(A_WHILE, "node-b is promoted", promotion::isHolding);

        CompletableFuture<Void> stopped = cluster.b().stop(LIMIT, messages);
        cluster.settle();
        assertThat(stopped).isNotDone();
        promotion.open();

        cluster.passUntil(SOON, "node-b has stopped", stopped::isDone);
        // No standby may have followed it yet, in which case the previous primary is needed too.
        restart.open();
        cluster.passUntil(A_WHILE, "another node serves", () -> cluster.isServedIn(3));
        assertThat(cluster.b().server().isRunning()).isFalse();
    }

    @Test
    void a_newly_started_agent_without_contact_to_its_peers_stops_its_server() {
        cluster.b().stopAgent();
        cluster.isolate(cluster.b());
        cluster.b().restartAgent();

        CompletableFuture<Void> stopped = cluster.b().stop(LIMIT, messages);

        cluster.passUntil(SOON, "node-b has stopped", stopped::isDone);
        assertThat(cluster.b().server().terminations()).containsExactly("a fast stop");
    }

    @Test
    void data_that_was_never_started_is_not_fenced() {
        try (LoopCluster newCluster = LoopCluster.started()) {
            CompletableFuture<Void> stopped = newCluster.b().stop(LIMIT, messages);

            newCluster.passUntil(SOON, "node-b has stopped", stopped::isDone);
            assertThat(messages).containsExactly("PostgreSQL was not running");
            assertThat(newCluster.b().server().observe().isFenceRaised()).isFalse();
        }
    }
}
