package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ServerStopTimeTest {
    private final ServerStopTime stopTime = new ServerStopTime();

    @Test
    void a_protected_guard_needs_little_time_for_many_sessions() {
        assertThat(stopTime.estimate(5000, 1, 0)).isEqualTo(Duration.ofMillis(60));
    }

    @Test
    void an_unprotected_guard_competes_with_every_session_on_its_processor() {
        assertThat(stopTime.estimate(1000, 1, 1)).isEqualTo(Duration.ofMillis(20_020));
        assertThat(stopTime.estimate(1000, 20, 1)).isEqualTo(Duration.ofMillis(1020));
    }

    @Test
    void a_lasting_delay_counts_twice_and_a_single_stall_does_not_count() {
        stopTime.measured(Duration.ZERO);
        stopTime.measured(Duration.ofSeconds(3));
        assertThat(stopTime.estimate(0, 1, 0)).isEqualTo(Duration.ofMillis(10));

        stopTime.measured(Duration.ofSeconds(2));
        assertThat(stopTime.estimate(0, 1, 0)).isEqualTo(Duration.ofSeconds(4));

        stopTime.reset();
        assertThat(stopTime.estimate(0, 1, 0)).isEqualTo(Duration.ofMillis(10));
    }
}
