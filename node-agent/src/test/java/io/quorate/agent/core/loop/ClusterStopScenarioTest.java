package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the stop and the start of the whole cluster. */
class ClusterStopScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(15);

    private final LoopCluster cluster = LoopCluster.healthy();
    private final List<LoopNode> nodes = List.of(cluster.a(), cluster.b(), cluster.c());

    @BeforeEach
    void useFormat() {
        apply(new UseFormat(ClusterCommand.PAUSE_FORMAT));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void the_primary_stops_first_and_is_primary_again_after_a_restart_of_all_agents_and_a_start() {
        beginSwitchover(cluster.c());
        awaitPrimary(cluster.c(), cluster.a(), cluster.b());
        Gate shutdown = cluster.c().server().holdAt(Step.SHUT_DOWN);

        stop();

        cluster.passUntil(SOON, "node-c is shutting down", shutdown::isHolding);
        cluster.pass(Duration.ofSeconds(2));
        assertThat(cluster.a().server().isRunning() && cluster.b().server().isRunning())
                .isTrue();
        shutdown.open();
        awaitStop();
        assertThat(cluster.state().vacancy().orElseThrow().positionIsFinal()).isTrue();
        for (LoopNode node : List.of(cluster.a(), cluster.b(), cluster.c())) {
            node.stopAgent();
            node.restartAgent();
        }
        cluster.logs().elect(cluster.a().id());
        cluster.pass(Duration.ofSeconds(35));
        assertThat(nodes).noneMatch(node -> node.server().isRunning());
        Gate slowStart = cluster.c().server().holdAt(Step.START);
        start();
        cluster.pass(Duration.ofSeconds(10));
        slowStart.open();
        awaitPrimary(cluster.c(), cluster.a(), cluster.b());
        assertThat(cluster.state().lastSwitchoverId()).isEqualTo(1);
    }

    @Test
    void the_cluster_starts_without_its_last_primary() {
        stop();
        awaitStop();
        cluster.isolate(cluster.a());

        start();

        awaitPrimary(cluster.b(), cluster.c());
    }

    @Test
    void a_start_during_the_shutdown_brings_the_cluster_back() {
        Gate shutdown = cluster.a().server().holdAt(Step.SHUT_DOWN);
        stop();
        cluster.passUntil(SOON, "node-a is shutting down", shutdown::isHolding);

        start();
        shutdown.open();

        cluster.passUntil(SOON, "the next epoch is served", () -> cluster.isServedIn(2));
        awaitPrimary(cluster.a(), cluster.b(), cluster.c());
    }

    @Test
    void a_paused_cluster_whose_primary_has_crashed_stops_and_starts() {
        apply(new PauseCluster("a test"));
        cluster.a().server().killBy("a crash");

        stop();
        awaitStop();
        start();

        awaitPrimary(cluster.a(), cluster.b(), cluster.c());
    }

    @Test
    void a_stop_ends_a_restart_instead_of_letting_it_start_the_server() {
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);
        var restart = cluster.a().order(ServerRequest.RESTART);
        cluster.passUntil(SOON, "node-a is down", stopped::isHolding);

        stop();
        stopped.open();

        awaitStop();
        assertThat(restart.join()).isEqualTo(ActionResult.failed("an operator has stopped the cluster"));
        start();
        awaitPrimary(cluster.a(), cluster.b(), cluster.c());
    }

    private void stop() {
        apply(new PauseCluster("a test", true));
    }

    private void start() {
        apply(new ResumeCluster("a test"));
    }

    private void awaitStop() {
        cluster.passUntil(
                SOON,
                "all servers are down",
                () -> cluster.state().lease().isEmpty()
                        && nodes.stream().noneMatch(node -> node.server().isRunning()));
    }

    private void beginSwitchover(LoopNode to) {
        apply(new BeginSwitchover(
                1, Switchover.Kind.SWITCHOVER, Optional.of(cluster.a().id()), to.id(), "a test"));
    }

    private void awaitPrimary(LoopNode primary, LoopNode... standbys) {
        cluster.passUntil(
                SOON,
                primary.id() + " serves and its standbys stream",
                () -> primary.server().serves()
                        && cluster.state().switchover().isEmpty()
                        && List.of(standbys).stream()
                                .allMatch(node -> node.server().streamsFrom(primary.id())));
    }

    private void apply(ClusterCommand command) {
        assertThat(cluster.propose(command).isApplied()).isTrue();
        cluster.settle();
    }
}
