package io.quorate.agent.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.loop.FakeSteps.Step;
import io.quorate.agent.observation.ServerRequest;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the scenarios in which an operator stops a whole node. */
class StopStoryTest {
    private static final Duration SOON = Duration.ofSeconds(4);
    private static final Duration LIMIT = Duration.ofSeconds(60);
    /** A period within which any agent would have restarted its server. */
    private static final Duration A_WHILE = LoopCluster.LEASE.multipliedBy(2);

    private final LoopCluster cluster = LoopCluster.healthy();
    private final List<String> news = new CopyOnWriteArrayList<>();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_primary_hands_over_stops_in_order_and_is_not_started_again() {
        FakeCommit written = cluster.a().server().write(0x500);

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, news);

        cluster.passUntil(
                SOON, "node-b serves, and node-a has stopped", () -> cluster.isServedIn(2) && stopped.isDone());
        assertThat(cluster.b().server().shows(written)).isTrue();
        assertThat(news).hasSize(2).last().isEqualTo("PostgreSQL has stopped");
        assertThat(news.get(0)).matches("handed over to node-b in [0-9.]+ s");
        cluster.pass(A_WHILE);
        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
        assertThat(cluster.a().server().ends()).containsExactly("a fast stop");
        assertThat(cluster.epoch()).isEqualTo(new Epoch(2));
    }

    @Test
    void a_primary_without_a_standby_gives_the_lease_back_after_the_shutdown_and_not_before() {
        cluster.crash(cluster.b());
        cluster.crash(cluster.c());
        cluster.pass(Duration.ofSeconds(5));
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);

        CompletableFuture<Void> answer = cluster.a().stop(LIMIT, news);

        cluster.passUntil(SOON, "node-a is shut down", stopped::isHolding);
        assertThat(cluster.state().lease()).as("while it may not be down").isPresent();
        stopped.open();
        cluster.passUntil(SOON, "node-a has stopped", answer::isDone);
        assertThat(cluster.state().vacancy()).isPresent();
        assertThat(news.get(0)).startsWith("no other node takes over: ");
        assertThat(news).contains("the lease was given back", "PostgreSQL has stopped");
        cluster.pass(A_WHILE);
        assertThat(cluster.a().server().isRunning()).isFalse();
    }

    @Test
    void an_end_of_the_wal_that_nobody_else_has_keeps_nobody_from_taking_over() {
        Gate clientsOut = cluster.a().server().holdAt(Step.SHUT_DOWN);
        CompletableFuture<Void> answer = cluster.a().stop(LIMIT, news);
        cluster.passUntil(SOON, "node-a is about to be shut down", clientsOut::isHolding);
        cluster.b().server().askForNothing();
        cluster.c().server().askForNothing();
        FakeCommit waiting = cluster.a().server().write(0x100);

        clientsOut.open();

        cluster.passUntil(A_WHILE, "node-a has stopped", answer::isDone);
        assertThat(news.get(0)).startsWith("not handed over to node-b: node-b did not confirm");
        cluster.passUntil(SOON, "another node serves", () -> cluster.isServedIn(2));
        assertThat(cluster.b().server().shows(waiting)).isFalse();
    }

    @Test
    void in_a_pause_a_primary_is_shut_down_and_nobody_takes_over() {
        cluster.propose(new PauseCluster("a test"));
        cluster.pass(Duration.ofSeconds(1));

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, news);

        cluster.passUntil(SOON, "node-a has stopped", stopped::isDone);
        assertThat(news.get(0)).isEqualTo("no other node takes over: the cluster is paused: resume it first");
        cluster.pass(A_WHILE);
        assertThat(cluster.state().lease()).as(cluster.toString()).isEmpty();
        assertThat(cluster.a().server().ends()).containsExactly("a fast stop");
    }

    @Test
    void a_standby_stops_when_no_election_counts_on_it_any_more() {
        Gate down = cluster.b().server().holdAt(Step.SHUT_DOWN);

        CompletableFuture<Void> stopped = cluster.b().stop(LIMIT, news);

        cluster.passUntil(SOON, "node-b is about to be shut down", down::isHolding);
        assertThat(cluster.state().sync().orElseThrow().members())
                .containsKey(cluster.c().id())
                .doesNotContainKey(cluster.b().id());
        down.open();
        cluster.passUntil(SOON, "node-b has stopped", stopped::isDone);
        FakeCommit written = cluster.a().server().write(0x100);
        cluster.passUntil(SOON, "commits go on", () -> cluster.a().server().hasAcknowledged(written));
        cluster.pass(A_WHILE);
        assertThat(news).containsExactly("PostgreSQL has stopped");
        assertThat(cluster.b().server().starts()).as(cluster.toString()).isEqualTo(1);
        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void a_primary_that_does_not_stop_in_order_is_ended_and_its_lease_runs_out() {
        cluster.a().server().failAt(Step.SHUT_DOWN);

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, news);

        cluster.passUntil(SOON, "node-a has stopped", stopped::isDone);
        assertThat(news.get(0)).startsWith("not handed over to node-b: ").contains("SHUT_DOWN was made to fail");
        assertThat(cluster.state().lease()).as("the lease has not been released").isPresent();
        cluster.passUntil(A_WHILE, "another node serves", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().promotions()).hasSize(1);
    }

    @Test
    void a_primary_that_reaches_nobody_is_shut_down_within_its_lease() {
        cluster.isolate(cluster.a());

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, news);

        cluster.passUntil(
                LoopCluster.USABLE,
                "its server is down",
                () -> !cluster.a().server().isRunning());
        assertThat(cluster.a().server().ends()).containsExactly("a fast stop");
        cluster.passUntil(A_WHILE, "node-a has stopped", stopped::isDone);
        cluster.passUntil(A_WHILE, "another node serves", () -> cluster.isServedIn(2));
    }

    @Test
    void a_clone_is_broken_off_and_what_was_there_before_is_not_started() {
        Gate clone = cluster.b().server().holdAt(Step.CLONE);
        var unused = cluster.b().order(ServerRequest.REINIT);
        cluster.passUntil(SOON, "node-b is cloned", clone::isHolding);

        CompletableFuture<Void> stopped = cluster.b().stop(LIMIT, news);

        cluster.passUntil(SOON, "node-b has stopped", stopped::isDone);
        assertThat(news).startsWith("under way: cloning");
        cluster.pass(A_WHILE);
        assertThat(cluster.b().server().isRunning()).as(cluster.toString()).isFalse();
    }

    @Test
    void what_a_restart_is_used_for_is_broken_off_and_another_takes_over() {
        Gate upgrade = cluster.a().server().holdAt(Step.ADMIT);
        var unused = cluster.a().restart(() -> cluster.a().server().admitClients(SOON));
        cluster.passUntil(SOON, "node-a is upgraded", upgrade::isHolding);

        CompletableFuture<Void> stopped = cluster.a().stop(LIMIT, news);

        cluster.passUntil(SOON, "node-a has stopped", stopped::isDone);
        cluster.passUntil(A_WHILE, "another node serves", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().isRunning()).as(cluster.toString()).isFalse();
    }

    @Test
    void a_node_that_is_just_promoted_ends_that_first_and_keeps_nobody_from_taking_over() {
        Gate promotion = cluster.b().server().holdAt(Step.PROMOTE);
        Gate restart = cluster.crash(cluster.a());
        cluster.passUntil(A_WHILE, "node-b is promoted", promotion::isHolding);

        CompletableFuture<Void> stopped = cluster.b().stop(LIMIT, news);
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
    void an_agent_that_was_just_started_and_has_heard_nobody_stops_its_server() {
        cluster.b().stopAgent();
        cluster.isolate(cluster.b());
        cluster.b().restartAgent();

        CompletableFuture<Void> stopped = cluster.b().stop(LIMIT, news);

        cluster.passUntil(SOON, "node-b has stopped", stopped::isDone);
        assertThat(cluster.b().server().ends()).containsExactly("a fast stop");
    }

    @Test
    void data_that_nobody_has_started_yet_get_no_fence() {
        try (LoopCluster founded = LoopCluster.started()) {
            CompletableFuture<Void> stopped = founded.b().stop(LIMIT, news);

            founded.passUntil(SOON, "node-b has stopped", stopped::isDone);
            assertThat(news).containsExactly("PostgreSQL did not run");
            assertThat(founded.b().server().observe().fenceStands()).isFalse();
        }
    }
}
