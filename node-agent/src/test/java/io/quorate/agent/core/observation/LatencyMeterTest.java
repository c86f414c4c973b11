package io.quorate.agent.core.observation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LatencyMeterTest {
    private static final long MS = 1_000_000;

    private final LatencyMeter meter = LatencyMeter.ofLink();
    private long now;

    @Test
    void neither_the_distance_nor_a_single_stall_is_a_lasting_delay() {
        repeat(40, 150);
        repeat(1, 6000);
        for (int i = 0; i < 40; i++) {
            assertThat(repeat(1, 150).sustainedMs()).isZero();
        }
    }

    @Test
    void a_lasting_delay_is_reported_until_it_ends() {
        repeat(40, 10);
        assertThat(repeat(30, 310)).isEqualTo(new Latency(300, 300, 300, 300, 100));
        assertThat(repeat(17, 10).sustainedMs()).isZero();
        assertThat(meter.read(now + 20_000 * MS)).isEmpty();
    }

    @Test
    void an_attempt_that_hangs_counts_before_it_ends() {
        LatencyMeter disk = LatencyMeter.ofDisk();
        disk.begin(0);
        assertThat(disk.read(13_000 * MS).orElseThrow().sustainedMs()).isEqualTo(13_000);
    }

    @Test
    void attempts_complete_slowly_only_after_twenty_seconds_without_a_fast_one() {
        repeat(13, 1000);
        assertThat(meter.completesSlowly(now)).isFalse();
        repeat(1, 1000);
        assertThat(meter.completesSlowly(now)).isTrue();
        repeat(1, 499);
        repeat(13, 1000);
        assertThat(meter.completesSlowly(now)).isFalse();
    }

    @Test
    void attempts_that_hang_do_not_complete_slowly() {
        repeat(2, 30_000);
        assertThat(meter.completesSlowly(now)).isFalse();
        repeat(1, 1000);
        meter.begin(now);
        assertThat(meter.completesSlowly(now + 10_000 * MS)).isFalse();
    }

    private Latency repeat(int count, long millis) {
        for (int i = 0; i < count; i++) {
            now += 500 * MS;
            meter.begin(now);
            now += millis * MS;
            meter.end(now, true);
        }
        return meter.read(now).orElseThrow();
    }
}
