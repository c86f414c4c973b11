package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.ServerRequest;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a standby with delayed replay: elections do not wait for it, and it is not mistaken for a diverged standby. */
@Tag("lengthy")
class DelayedReplayScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(5);

    private final LoopCluster cluster = LoopCluster.healthy();

    @BeforeEach
    void delay() {
        cluster.b().server().delayReplay(true);
        cluster.a().server().write(0x500);
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.b().server().isStreaming()).as(cluster.toString()).isTrue();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void another_standby_is_elected_immediately_and_the_delayed_one_is_left_running() {
        Gate restart = cluster.crash(cluster.a());

        cluster.passUntil(SOON, "node-c serves", () -> cluster.c().server().serves());
        cluster.passUntil(
                SOON,
                "node-b accepts read-only connections",
                () -> cluster.b().status().admitsClients().orElse(false));

        cluster.pass(Duration.ofMinutes(2));
        assertThat(cluster.b().status().state()).as(cluster.toString()).isEqualTo(NodeState.CATCHING_UP);
        assertThat(cluster.b().server().terminations()).as(cluster.toString()).isEmpty();
        cluster.b().server().delayReplay(false);
        cluster.passUntil(SOON, "node-b streams", () -> cluster.b().server().isStreaming());
        restart.open();
    }

    @Test
    void after_a_restart_it_serves_readers_before_replaying_its_wal() {
        var answer = cluster.b().order(ServerRequest.RESTART);

        cluster.passUntil(
                SOON,
                "node-b has restarted and accepts read-only connections",
                () -> cluster.b().server().starts() == 2
                        && cluster.b().status().admitsClients().orElse(false));

        cluster.pass(Duration.ofMinutes(2));
        assertThat(answer).isCompleted();
        assertThat(cluster.b().server().terminations()).as(cluster.toString()).hasSize(1);
    }
}
