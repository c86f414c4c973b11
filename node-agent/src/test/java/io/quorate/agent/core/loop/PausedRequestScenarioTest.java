package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.ProblemFinder;
import io.quorate.agent.core.decision.operator.RestartPreflight;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a requested restart or rebuild finishes in a pause, and that the pause applies again afterwards. */
@Tag("lengthy")
class PausedRequestScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(8);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_restart_in_place_finishes_although_a_pause_begins_while_the_primary_is_down() {
        Gate stopped = cluster.a().server().holdAt(Step.STOPPED);
        var answer = cluster.a().order(ServerRequest.RESTART);
        cluster.passUntil(SOON, "node-a is down", stopped::isHolding);

        pause();
        stopped.open();

        awaitSuccess(answer);
        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void a_restart_in_place_keeps_the_lease_although_a_resume_comes_just_before_its_last_check() {
        Gate lowered = cluster.a().server().holdAt(Step.LOWERED);
        var answer = cluster.a().restart(() -> {});
        cluster.passUntil(SOON, "node-a is about to check its lease", lowered::isHolding);
        // Simulated time passes during an operation only while some step is held.
        Gate observation = cluster.a().server().holdAt(Step.OBSERVE);
        cluster.passUntil(SOON, "an observation is held", observation::isHolding);
        long renewals = cluster.state().lease().orElseThrow().renewals();
        cluster.passUntil(
                SOON,
                "node-a has just renewed its lease",
                () -> cluster.state().lease().orElseThrow().renewals() > renewals);
        pause();

        assertThat(cluster.propose(new ResumeCluster("a test")).isApplied()).isTrue();
        cluster.settle();
        assertThat(cluster.state().pause().kind()).isEqualTo(PauseState.Kind.RESUMING);
        lowered.open();
        cluster.passUntil(
                SOON, "the resume is complete", () -> !cluster.state().pause().blocksLeaseChanges());
        observation.open();

        awaitSuccess(answer);
        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void a_restart_with_a_task_finishes_in_a_pause_that_begins_during_the_task() {
        var answer = cluster.a().restart(() -> cluster.propose(new PauseCluster("a test")));

        awaitSuccess(answer);
        assertThat(cluster.a().guard().isPaused()).isTrue();
    }

    @Test
    void a_rebuild_finishes_although_a_pause_begins_during_the_clone() {
        Gate clone = cluster.b().server().holdAt(Step.CLONE);
        var answer = cluster.b().order(ServerRequest.REINIT);
        cluster.passUntil(SOON, "node-b is cloning", clone::isHolding);

        pause();
        clone.open();

        awaitSuccess(answer);
    }

    @Test
    void servers_restart_on_request_in_a_pause_and_are_left_alone_afterwards() {
        pause();

        awaitSuccess(cluster.b().order(ServerRequest.RESTART));
        awaitSuccess(cluster.c().order(ServerRequest.REINIT));
        awaitSuccess(cluster.a().order(ServerRequest.RESTART));
        cluster.pass(Duration.ofSeconds(1));
        cluster.a().server().killBy("a crash");
        cluster.b().server().killBy("a crash");
        cluster.pass(LoopCluster.LEASE.multipliedBy(2));

        assertThat(cluster.a().server().isRunning()).isFalse();
        assertThat(cluster.b().server().isRunning()).isFalse();
        assertThat(cluster.state().lease().orElseThrow().holder())
                .isEqualTo(cluster.a().id());
    }

    @Test
    void a_restart_starts_a_server_that_is_down_in_a_pause() {
        pause();
        cluster.b().server().killBy("a crash");
        cluster.pass(Duration.ofSeconds(1));
        awaitSuccess(cluster.b().order(ServerRequest.RESTART));
        cluster.a().server().killBy("a crash");
        cluster.pass(Duration.ofSeconds(1));

        awaitSuccess(cluster.a().order(ServerRequest.RESTART));

        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void a_paused_holder_is_promoted_again_only_after_a_majority_has_confirmed_its_lease() {
        pause();
        cluster.a().server().killBy("a crash");
        cluster.pass(Duration.ofSeconds(1));
        long renewals = cluster.state().lease().orElseThrow().renewals();

        awaitSuccess(cluster.a().order(ServerRequest.RESTART));

        assertThat(cluster.state().lease().orElseThrow().renewals()).isGreaterThan(renewals);
    }

    @Test
    void a_restart_that_fails_in_a_pause_keeps_the_lease_and_can_be_repeated() {
        pause();
        cluster.a().server().failAt(Step.START);

        var answer = cluster.a().order(ServerRequest.RESTART);

        cluster.passUntil(SOON, "the restart has failed", answer::isDone);
        assertThat(answer.join()).isInstanceOf(ActionResult.Failed.class);
        cluster.pass(LoopCluster.LEASE);
        assertThat(cluster.state().lease().orElseThrow().holder())
                .isEqualTo(cluster.a().id());
        awaitSuccess(cluster.a().order(ServerRequest.RESTART));
    }

    @ParameterizedTest
    @CsvSource({"node-a, RESTART, STOPPED", "node-b, RESTART, STOPPED", "node-b, REINIT, CLONE"})
    void the_status_names_a_command_that_finishes_a_request_after_an_agent_restart(
            String name, ServerRequest request, Step step) {
        LoopNode node = cluster.node(new NodeId(name));
        pause();
        Gate held = node.server().holdAt(step);
        var _ = node.order(request);
        cluster.passUntil(SOON, "the server is down", held::isHolding);
        node.stopAgent();
        // Unlike a real clone, the simulated one stops the server only at its end.
        node.server().killBy("the request");
        held.open();
        node.restartAgent();
        cluster.pass(SOON);
        assertThat(node.server().isRunning()).isFalse();

        Map<NodeId, SeenStatus> statuses = Stream.of(cluster.a(), cluster.b(), cluster.c())
                .collect(Collectors.toMap(LoopNode::id, each -> new SeenStatus(each.status(), Duration.ZERO)));
        ClusterView view = new ClusterView(cluster.state(), statuses, SeenStatus.FRESH);
        assertThat(ProblemFinder.find(view, TestCluster.coordinator()))
                .anyMatch(finding -> finding.remedy().contains("'clusterctl restart " + name));
        assertThat(RestartPreflight.check(view, node.id(), true, false)).isEmpty();

        awaitSuccess(node.order(ServerRequest.RESTART));
    }

    private void awaitSuccess(CompletableFuture<? extends ActionResult<?>> answer) {
        cluster.passUntil(SOON, "the request has finished", () -> answer.isDone() && cluster.isHealthy());
        assertThat(answer.join()).isInstanceOf(ActionResult.Done.class);
    }

    private void pause() {
        assertThat(cluster.propose(new PauseCluster("a test")).isApplied()).isTrue();
        cluster.settle();
    }
}
