package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.model.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that an agent that is restarted cleanly keeps its lease even on a slow host, and that the primary is replaced
 * if the agent does not return.
 */
class AgentRestartScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(3);
    private static final Duration AWAY = Duration.ofSeconds(30);
    private static final Duration FAILOVER = LoopCluster.LEASE.plusSeconds(5);

    private final LoopCluster cluster = LoopCluster.healthy();

    @BeforeEach
    void useLatestFormat() {
        assertThat(cluster.propose(new UseFormat(ClusterState.FORMAT_VERSION)).isApplied())
                .isTrue();
        cluster.pass(LoopCluster.STEP);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void stopAgentCleanly() {
        CompletableFuture<Void> kept = cluster.a().leave();
        cluster.passUntil(SOON, "the lease is extended", kept::isDone);
        cluster.a().stopAgent();
    }

    @Test
    void a_primary_serves_while_its_agent_is_away_for_longer_than_the_usual_lease() {
        Optional<Long> postmaster = cluster.a().server().postmaster();
        stopAgentCleanly();

        cluster.pass(LoopCluster.LEASE.multipliedBy(3));
        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();
        cluster.a().restartAgent();
        cluster.pass(LoopCluster.LEASE.multipliedBy(3));

        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();
        assertThat(cluster.a().server().postmaster()).isEqualTo(postmaster);
        assertThat(cluster.a().server().terminations()).isEmpty();
    }

    @Test
    void after_the_restart_the_normal_lease_duration_applies_again() {
        stopAgentCleanly();
        cluster.pass(SOON);
        cluster.a().restartAgent();
        cluster.passUntil(SOON, "the usual lease is back", this::isUsual);
        cluster.settle();

        assertThat(cluster.a().guard().deadline())
                .hasValueSatisfying(deadline ->
                        assertThat(deadline).isLessThanOrEqualTo(cluster.now().plus(LoopCluster.USABLE)));
        cluster.a().stopAgent();
        cluster.passUntil(FAILOVER, "another node serves", () -> cluster.isServedIn(2));
    }

    @Test
    void an_agent_that_stays_down_is_replaced_when_the_extended_lease_expires() {
        stopAgentCleanly();
        cluster.pass(AWAY.minus(SOON));
        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();

        cluster.passUntil(FAILOVER, "another node serves", () -> cluster.isServedIn(2));
    }

    @Test
    void a_cluster_that_was_paused_while_the_agent_was_away_is_resumed_under_the_long_lease() {
        stopAgentCleanly();
        assertThat(cluster.propose(new PauseCluster("a test")).isApplied()).isTrue();
        cluster.a().restartAgent();
        cluster.pass(SOON);

        assertThat(cluster.propose(new ResumeCluster("a test")).isApplied()).isTrue();

        cluster.passUntil(SOON, "the usual lease is back", this::isUsual);
    }

    @Test
    void a_holder_whose_server_is_down_does_not_extend_its_lease() {
        Gate start = cluster.a().server().holdAt(FakeSteps.Step.START);
        var _ = cluster.a().order(ServerRequest.RESTART);
        cluster.passUntil(SOON, "node-a is about to start", start::isHolding);

        stopAgentCleanly();
        start.open();

        cluster.passUntil(FAILOVER, "another node serves", () -> cluster.isServedIn(2));
    }

    private boolean isUsual() {
        return cluster.state()
                .lease()
                .filter(lease -> lease.duration().equals(LoopCluster.LEASE))
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_primary_serves_while_the_majority_of_the_agents_restarts(boolean isHolderRestarted) {
        List<LoopNode> standbys = List.of(cluster.b(), cluster.c());
        for (LoopNode standby : standbys) {
            CompletableFuture<Void> kept = cluster.a().announceRestartOf(standby.status());
            cluster.passUntil(SOON, "the lease is extended", kept::isDone);
            standby.stopAgent();
        }
        if (isHolderRestarted) {
            stopAgentCleanly();
            cluster.a().restartAgent();
        }

        cluster.pass(LoopCluster.LEASE.multipliedBy(3));
        standbys.forEach(LoopNode::restartAgent);
        cluster.logs().elect(cluster.c().id());
        cluster.passUntil(AWAY, "the usual lease is back", this::isUsual);

        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();
        assertThat(cluster.a().server().terminations()).isEmpty();
    }

    @Test
    void an_announcement_without_a_majority_extends_nothing() {
        cluster.isolate(cluster.a());
        CompletableFuture<Void> kept = cluster.a().announceRestartOf(cluster.b().status());

        cluster.pass(SOON);
        assertThat(kept).isNotDone();
        cluster.passUntil(FAILOVER, "another node serves", () -> cluster.isServedIn(2));
    }

    @Test
    void a_standby_agent_that_stays_down_extends_the_lease_only_for_a_while() {
        CompletableFuture<Void> kept = cluster.a().announceRestartOf(cluster.c().status());
        cluster.passUntil(SOON, "the lease is extended", kept::isDone);
        cluster.c().stopAgent();
        cluster.logs().elect(cluster.b().id());

        cluster.pass(AWAY.minus(SOON));
        assertThat(isUsual()).isFalse();
        cluster.passUntil(SOON.multipliedBy(2), "the usual lease is back", this::isUsual);
    }
}
