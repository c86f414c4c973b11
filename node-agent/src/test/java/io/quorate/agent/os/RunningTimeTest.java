package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RunningTimeTest {
    private long now;
    private long collecting;
    private final RunningTime clock = new RunningTime(() -> now);

    @Test
    void the_clock_loses_nothing_before_its_start_or_through_ordinary_delays() {
        now += millis(60_000);
        assertThat(clock.read()).isEqualTo(now);
        run(20, 90);
        assertThat(clock.read()).isEqualTo(now);
    }

    @Test
    void a_stall_is_left_out_even_if_another_thread_wakes_first() {
        run(1, 60_000);
        assertThat(clock.read()).isEqualTo(millis(600));
        clock.tick(collecting);
        assertThat(clock.read()).isEqualTo(millis(600));
    }

    @Test
    void consecutive_garbage_collections_stop_the_clock_until_they_end() {
        for (int i = 0; i < 1000; i++) {
            run(1, 150);
            collecting += millis(160);
        }
        assertThat(clock.read()).isEqualTo(millis(600));

        long lost = now - clock.read();
        run(101, 0);
        assertThat(now - clock.read()).isEqualTo(lost);
        assertThat(clock.tick(collecting)).isEqualTo(millis(500));
    }

    @Test
    void the_clock_of_a_permanently_starved_process_still_advances() {
        run(102, 150);
        assertThat(clock.read()).isEqualTo(millis(16_600));
    }

    private void run(int ticks, long lateMillis) {
        for (int i = 0; i < ticks; i++) {
            now += clock.tick(collecting) + millis(lateMillis);
        }
    }

    private static long millis(long millis) {
        return Duration.ofMillis(millis).toNanos();
    }
}
