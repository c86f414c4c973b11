package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BootstrapTimingTest {
    @Test
    void bootstrap_waits_for_late_hosts_unless_a_timeout_is_set() {
        long yesterday = System.nanoTime() - Duration.ofDays(1).toNanos();

        assertThat(BootstrapTiming.DEFAULT.withDeadline(Optional.empty()).isExpired(yesterday))
                .isFalse();
        assertThat(BootstrapTiming.DEFAULT
                        .withDeadline(Optional.of(Duration.ofHours(1)))
                        .isExpired(yesterday))
                .isTrue();
    }
}
