package io.quorate.agent.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FoundingTimingTest {
    @Test
    void a_founding_waits_for_late_hosts_unless_somebody_has_named_an_end() {
        long yesterday = System.nanoTime() - Duration.ofDays(1).toNanos();

        assertThat(FoundingTiming.DEFAULT.givenUpAfter(Optional.empty()).isOver(yesterday))
                .isFalse();
        assertThat(FoundingTiming.DEFAULT
                        .givenUpAfter(Optional.of(Duration.ofHours(1)))
                        .isOver(yesterday))
                .isTrue();
    }
}
