package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.NodeFactsReader;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests servers that respond but reject their agent's connections. */
@Tag("lengthy")
class RefusalScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(3);
    private static final Duration LONG = NodeFactsReader.MAX_SILENCE.multipliedBy(6);

    private final LoopCluster cluster = LoopCluster.healthyWithoutRestartInPlace();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void cluster_keeps_serving_when_all_servers_reject_their_agents_even_after_an_agent_restart() {
        List<LoopNode> nodes = List.of(cluster.a(), cluster.b(), cluster.c());
        nodes.forEach(node -> node.server().hang().refuse(true));
        cluster.pass(LONG);

        cluster.a().stopAgent();
        cluster.a().restartAgent();
        cluster.pass(LONG);
        assertThat(cluster.isServedIn(1)).as(cluster.toString()).isTrue();
        nodes.forEach(node -> assertThat(node.server().terminations()).isEmpty());
    }

    @Test
    void standby_that_rejects_its_agent_follows_and_is_synchronous_again_once_fixed() {
        cluster.b().server().hang().refuse(true);
        assertThat(cluster.b().server().killBy("a test")).isTrue();

        cluster.passUntil(SOON, "node-b streams", () -> cluster.b().server().isStreaming());
        cluster.pass(LONG);

        assertThat(cluster.b().server().terminations()).containsExactly("a test");
        assertThat(cluster.b().server().serves()).isFalse();
        cluster.b().server().hang().refuse(false);
        cluster.passUntil(
                LoopCluster.LEASE,
                "node-b is a synchronous standby",
                () -> cluster.state()
                        .established()
                        .orElseThrow()
                        .members()
                        .containsKey(cluster.b().id()));
    }

    @Test
    void standby_that_rejects_its_agent_is_not_elected_and_follows_the_new_primary() {
        cluster.b().server().hang().refuse(true);
        cluster.pass(LONG);

        Gate restart = cluster.crash(cluster.a());

        cluster.passUntil(
                LoopCluster.LEASE.multipliedBy(3),
                "node-c serves",
                () -> cluster.c().server().serves());
        cluster.passUntil(
                SOON,
                "node-b streams from node-c",
                () -> cluster.b().server().streamsFrom(cluster.c().id()));
        assertThat(cluster.b().server().terminations()).isEmpty();
        restart.open();
    }

    @Test
    void primary_that_rejects_its_agent_is_killed_when_its_lease_expires() {
        cluster.a().server().hang().refuse(true);
        cluster.pass(SOON);

        cluster.isolate(cluster.a());

        cluster.passUntil(LoopCluster.LEASE.multipliedBy(3), "another serves in epoch 2", () -> cluster.isServedIn(2));
        assertThat(cluster.a().server().isWritable()).isFalse();
    }
}
