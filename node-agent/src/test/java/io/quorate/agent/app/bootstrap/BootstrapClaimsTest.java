package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BootstrapClaimsTest {
    private static final NodeId A = new NodeId("node-a");
    private static final NodeId B = new NodeId("node-b");

    private final AtomicLong nanos = new AtomicLong();
    private final BootstrapClaims claims = new BootstrapClaims(Set.of(A, B), Duration.ofSeconds(5), nanos::get);

    private void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    private void answers(String claimant) {
        claims.recordResponse(B, new ProbeAnswer.NeverInitialised("", claimant, List.of()), "db2:7401");
    }

    @Test
    void one_process_at_a_time_is_reached_at_the_address_of_a_node() {
        claims.recordProbe(B, "x", "10.0.0.2");
        answers("x");
        claims.recordResponse(B, new ProbeAnswer.None("is not listening"), "db2:7401");
        assertThat(claims.recent()).containsExactly(new BootstrapClaim(B, "x", "10.0.0.2", true));

        answers("y");

        assertThat(claims.recent())
                .containsExactlyInAnyOrder(
                        new BootstrapClaim(B, "x", "10.0.0.2", false), new BootstrapClaim(B, "y", "db2:7401", true));
    }

    @Test
    void claim_expires_unless_it_is_seen_again() {
        claims.recordProbe(B, "x", "10.0.0.2");
        pass(Duration.ofSeconds(4));
        claims.recordProbe(B, "y", "10.0.0.9");
        pass(Duration.ofSeconds(4));

        assertThat(claims.recent()).containsExactly(new BootstrapClaim(B, "y", "10.0.0.9", false));
    }

    @Test
    void ignores_itself_unknown_nodes_and_older_agents_and_bounds_memory() {
        claims.recordProbe(A, claims.ownId(), "10.0.0.1");
        claims.recordProbe(new NodeId("node-x"), "x", "10.0.0.7");
        answers("");
        assertThat(claims.recent()).isEmpty();

        for (int i = 0; i < 1000; i++) {
            claims.recordProbe(B, "process " + i, "10.0.0.2");
        }
        assertThat(claims.recent())
                .hasSizeLessThan(10)
                .last()
                .satisfies(last -> assertThat(last.claimant()).isEqualTo("process 999"));
    }
}
