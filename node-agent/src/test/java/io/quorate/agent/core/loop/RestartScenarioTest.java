package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests an operator's requests to restart a server or reload its configuration. */
class RestartScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(4);

    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    private static boolean isDone(CompletableFuture<ActionResult<List<PendingRestart>>> answer) {
        return answer.isDone() && answer.join() instanceof ActionResult.Done;
    }

    private static String failure(CompletableFuture<ActionResult<List<PendingRestart>>> answer) {
        return ((ActionResult.Failed<List<PendingRestart>>) answer.join()).reason();
    }

    @Test
    void a_standby_is_stopped_started_and_done_when_it_streams_again() {
        Gate start = cluster.b().server().holdAt(Step.START);

        var answer = cluster.b().order(ServerRequest.RESTART);

        cluster.passUntil(SOON, "node-b is about to start", start::isHolding);
        assertThat(answer).isNotDone();
        start.open();
        cluster.passUntil(SOON, "node-b is back", () -> isDone(answer));
        assertThat(cluster.b().server().isStreaming()).isTrue();
        assertThat(cluster.b().server().terminations()).containsExactly("a fast stop");
        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void a_primary_that_is_restarted_in_place_serves_again_in_its_epoch_on_a_timeline_of_its_own() {
        cluster.a().server().write(0x500);

        var answer = cluster.a().order(ServerRequest.RESTART);

        cluster.passUntil(SOON, "node-a is back", () -> isDone(answer));
        assertThat(cluster.a().server().serves()).as(cluster.toString()).isTrue();
        assertThat(cluster.epoch()).isEqualTo(new Epoch(1));
        assertThat(cluster.a().server().promotions()).hasSize(2);
        cluster.passUntil(SOON, "the cluster is healthy again", cluster::isHealthy);
    }

    @Test
    void the_pools_are_paused_from_after_the_checkpoint_until_the_restart_action_has_ended() {
        Gate drain = cluster.board().connectPool();
        Gate checkpoint = cluster.a().server().holdAt(Step.CHECKPOINT);
        List<NodeId> pausingWhileDown = new CopyOnWriteArrayList<>();

        var answer = cluster.a()
                .restart(() -> pausingWhileDown.addAll(cluster.board().pausing()));

        cluster.passUntil(SOON, "the checkpoint runs", checkpoint::isHolding);
        assertThat(cluster.board().pausing()).isEmpty();
        checkpoint.open();
        cluster.passUntil(SOON, "the pool drains", drain::isHolding);
        assertThat(cluster.a().server().serves()).isTrue();
        drain.open();
        cluster.passUntil(SOON, "node-a is back", () -> isDone(answer));
        assertThat(pausingWhileDown).containsExactly(cluster.a().id());
        assertThat(cluster.board().pausing()).isEmpty();
    }

    @Test
    void the_restart_of_a_standby_pauses_no_pool() {
        Gate drain = cluster.board().connectPool();

        var answer = cluster.b().order(ServerRequest.RESTART);

        cluster.passUntil(SOON, "node-b is back", () -> isDone(answer));
        assertThat(drain.isHolding()).isFalse();
    }

    @Test
    void a_pool_that_never_drains_delays_neither_the_fencing_nor_the_failover() {
        Gate drain = cluster.board().connectPool();
        var _ = cluster.a().order(ServerRequest.RESTART);
        cluster.passUntil(SOON, "the pool drains", drain::isHolding);

        cluster.isolate(cluster.a());

        cluster.passUntil(LoopCluster.LEASE.multipliedBy(2), "another serves", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().serves()).isFalse();
        drain.open();
    }

    @Test
    void restart_action_runs_once_while_the_server_is_down() {
        List<Boolean> serving = new CopyOnWriteArrayList<>();

        var used = cluster.a().restart(() -> serving.add(cluster.a().server().serves()));
        cluster.passUntil(SOON, "node-a is back", () -> isDone(used));
        var usual = cluster.a().order(ServerRequest.RESTART);
        cluster.passUntil(SOON, "node-a is back again", () -> isDone(usual));

        assertThat(serving).containsExactly(false);
        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void restart_action_is_aborted_when_another_node_has_taken_over() {
        Gate upgrade = cluster.a().server().holdAt(Step.ADMIT);
        var _ = cluster.a().restart(() -> cluster.a().server().admitClients(SOON));
        cluster.passUntil(SOON, "node-a is upgraded", upgrade::isHolding);
        cluster.isolate(cluster.a());
        cluster.passUntil(LoopCluster.LEASE.multipliedBy(2), "another serves", () -> cluster.isServedIn(2));

        cluster.heal();

        cluster.passUntil(
                LoopCluster.LEASE, "node-a follows", () -> cluster.a().server().isStreaming());
    }

    @Test
    void failed_restart_of_the_primary_is_reported_and_another_node_takes_over() {
        cluster.a().server().failAt(Step.START);

        var answer = cluster.a().order(ServerRequest.RESTART);

        cluster.passUntil(SOON, "the failure is reported", answer::isDone);
        assertThat(failure(answer)).startsWith("PostgreSQL was stopped and could not be started again: starting");
        cluster.passUntil(LoopCluster.LEASE, "another serves", () -> cluster.isServedIn(2));
    }

    @Test
    void failed_restart_of_a_standby_is_reported_and_retried() {
        cluster.b().server().failAt(Step.START);

        var answer = cluster.b().order(ServerRequest.RESTART);

        cluster.passUntil(SOON, "the failure is reported", answer::isDone);
        assertThat(failure(answer)).startsWith("PostgreSQL was stopped and could not be started again: starting");
        cluster.passUntil(SOON, "the cluster is healthy again", cluster::isHealthy);
        assertThat(cluster.b().server().terminations()).hasSize(1);
    }

    @Test
    void standby_is_cloned_again_once_no_write_depends_on_it() {
        Optional<Incarnation> before = cluster.b().status().incarnation();

        var answer = cluster.b().order(ServerRequest.REINIT);

        cluster.passUntil(SOON, "node-b clones", () -> isDone(answer));
        cluster.passUntil(
                SOON,
                "node-b streams with a new incarnation, and is synchronous",
                () -> cluster.isHealthy()
                        && !cluster.b().status().incarnation().equals(before)
                        && isSynchronous(cluster.b().id()));
        assertThat(cluster.b().server().terminations()).containsExactly("a clone");
        assertThat(cluster.isServedIn(1)).isTrue();
    }

    @Test
    void a_standby_that_loses_its_connection_for_a_moment_is_still_reported_as_streaming() {
        cluster.b().server().stopRequestingWal();

        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.b().status().state()).isEqualTo(NodeState.STREAMING);

        cluster.pass(Duration.ofMillis(1500));
        assertThat(cluster.b().status().state()).isEqualTo(NodeState.CATCHING_UP);
    }

    private boolean isSynchronous(NodeId node) {
        return cluster.state()
                .established()
                .filter(record -> record.members().containsKey(node))
                .isPresent();
    }

    @Test
    void standby_that_does_not_start_is_cloned_again() {
        Gate start = cluster.crash(cluster.b());
        cluster.b().server().failAt(Step.START);
        start.open();

        var answer = cluster.b().order(ServerRequest.REINIT);

        cluster.passUntil(SOON, "node-b clones", () -> isDone(answer));
        cluster.passUntil(SOON, "the cluster is healthy again", cluster::isHealthy);
    }

    @Test
    void reinit_interrupts_a_clone_that_hangs() {
        Gate clone = cluster.b().server().holdAt(Step.CLONE);
        var first = cluster.b().order(ServerRequest.REINIT);
        cluster.passUntil(SOON, "node-b clones", () -> clone.isHolding() && isDone(first));

        var second = cluster.b().order(ServerRequest.REINIT);

        cluster.passUntil(SOON, "node-b has begun another clone", () -> isDone(second));
        clone.open();
        cluster.passUntil(SOON, "the cluster is healthy again", cluster::isHealthy);
    }

    @Test
    void restart_does_not_start_a_server_that_was_stopped_in_the_meantime() {
        Gate start = cluster.b().server().holdAt(Step.START);
        var _ = cluster.b().order(ServerRequest.RESTART);
        cluster.passUntil(SOON, "node-b is about to start", start::isHolding);

        cluster.b().killServer();
        start.open();
        cluster.pass(SOON);

        assertThat(cluster.b().server().observe().process()).isEqualTo(ServerProcess.DOWN);
    }

    @Test
    void in_a_pause_a_server_reads_its_configuration_and_a_request_that_cannot_start_is_abandoned() {
        cluster.propose(new PauseCluster("a test"));
        cluster.settle();

        var reload = cluster.a().order(ServerRequest.RELOAD);
        cluster.passUntil(SOON, "node-a has read its configuration", () -> isDone(reload));
        cluster.propose(new ChangeMember(Member.Change.of(cluster.b().id()).withMaintenance(true), "a test"));
        cluster.passUntil(
                SOON,
                "node-b is in maintenance",
                () -> cluster.state().isInMaintenance(cluster.b().id()));
        var restart = cluster.b().order(ServerRequest.RESTART);
        cluster.settle();
        var second = cluster.b().order(ServerRequest.RELOAD);
        cluster.passUntil(Duration.ofSeconds(11), "node-b abandons the restart", restart::isDone);

        assertThat(cluster.a().server().reloads()).isEqualTo(1);
        assertThat(failure(restart)).isEqualTo("the request could not start within 10 s");
        assertThat(failure(second)).isEqualTo("a previous request for this server is still in progress");
        assertThat(cluster.b().server().terminations()).isEmpty();
    }
}
