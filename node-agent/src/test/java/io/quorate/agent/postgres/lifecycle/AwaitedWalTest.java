package io.quorate.agent.postgres.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AwaitedWalTest {
    @Test
    void only_a_startup_process_that_waits_names_a_segment() {
        assertThat(AwaitedWal.segmentInTitle("postgres: node-b: startup waiting for 000000070000000000000022      "))
                .contains("000000070000000000000022");
        assertThat(AwaitedWal.segmentInTitle("postgres: startup   waiting for 000000070000000000000022"))
                .contains("000000070000000000000022");
        assertThat(AwaitedWal.segmentInTitle("postgres: node-b: startup recovering 000000070000000000000022"))
                .isEmpty();
        assertThat(AwaitedWal.segmentInTitle("postgres: node-b: startup waiting for 00000007.history"))
                .isEmpty();
    }
}
