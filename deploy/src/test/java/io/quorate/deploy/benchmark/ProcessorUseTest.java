package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.benchmark.ProcessorUse.Ticks;
import org.junit.jupiter.api.Test;

class ProcessorUseTest {
    @Test
    void io_wait_counts_as_idle_and_guest_time_counts_once() {
        Ticks before = Ticks.of("cpu  1000 0 500 9000 100 0 10 0 300 0");
        Ticks after = Ticks.of("cpu  1100 0 540 9030 120 0 15 5 390 0");

        assertThat(after.percentBusySince(before)).isEqualTo(75);
    }
}
