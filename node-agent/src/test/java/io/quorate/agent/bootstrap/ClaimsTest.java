package io.quorate.agent.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ClaimsTest {
    private static final NodeId A = new NodeId("node-a");
    private static final NodeId B = new NodeId("node-b");

    private final AtomicLong nanos = new AtomicLong();
    private final Claims claims = new Claims(Set.of(A, B), Duration.ofSeconds(5), nanos::get);

    private void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    private void answers(String claimant) {
        claims.answered(B, new ProbeAnswer.NeverInitialised("", claimant, List.of()), "db2:7401");
    }

    @Test
    void one_process_at_a_time_is_reached_at_the_address_of_a_node() {
        claims.asked(B, "x", "10.0.0.2");
        answers("x");
        claims.answered(B, new ProbeAnswer.None("does not listen"), "db2:7401");
        assertThat(claims.present()).containsExactly(new Claim(B, "x", "10.0.0.2", true));

        answers("y");

        assertThat(claims.present())
                .containsExactlyInAnyOrder(new Claim(B, "x", "10.0.0.2", false), new Claim(B, "y", "db2:7401", true));
    }

    @Test
    void who_is_not_met_again_is_forgotten() {
        claims.asked(B, "x", "10.0.0.2");
        pass(Duration.ofSeconds(4));
        claims.asked(B, "y", "10.0.0.9");
        pass(Duration.ofSeconds(4));

        assertThat(claims.present()).containsExactly(new Claim(B, "y", "10.0.0.9", false));
    }

    @Test
    void neither_itself_nor_strangers_nor_older_agents_are_counted_and_memory_is_bounded() {
        claims.asked(A, claims.own(), "10.0.0.1");
        claims.asked(new NodeId("node-x"), "x", "10.0.0.7");
        answers("");
        assertThat(claims.present()).isEmpty();

        for (int i = 0; i < 1000; i++) {
            claims.asked(B, "process " + i, "10.0.0.2");
        }
        assertThat(claims.present())
                .hasSizeLessThan(10)
                .last()
                .satisfies(last -> assertThat(last.claimant()).isEqualTo("process 999"));
    }
}
