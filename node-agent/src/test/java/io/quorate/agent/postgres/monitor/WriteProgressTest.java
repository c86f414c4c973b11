package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Lsn;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class WriteProgressTest {
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration SUSPICIOUS = WriteProgress.SUSPICIOUS;
    private static final Duration STUCK = SUSPICIOUS.plus(WriteProgress.PROBE_LIMIT);

    private final WriteProgress progress = new WriteProgress();
    private long now = 7;
    private boolean wasProbeDue;
    private boolean wasStuck;

    @Test
    void a_server_on_which_nothing_waits_is_never_probed() {
        observe(Duration.ofMinutes(10), 100, 100);

        assertThat(wasProbeDue).isFalse();
        assertThat(wasStuck).isFalse();
    }

    @Test
    void a_server_that_always_has_wal_to_flush_and_flushes_some_is_never_probed() {
        for (int i = 0; i < 100; i++) {
            observe(SUSPICIOUS.minus(INTERVAL), 200 + i, 100 + i);
        }

        assertThat(wasProbeDue).isFalse();
    }

    @Test
    void wal_that_waits_while_nothing_is_flushed_asks_for_a_probe_and_is_no_more_than_a_suspicion() {
        observe(SUSPICIOUS, 200, 100);
        assertThat(wasProbeDue).isFalse();

        observe(Duration.ofMinutes(10), 200, 100);

        assertThat(wasProbeDue).isTrue();
        assertThat(wasStuck).as("no probe has requested a flush").isFalse();
    }

    @Test
    void completed_probe_ends_the_suspicion_before_the_next_observation() {
        observe(SUSPICIOUS.plus(INTERVAL), 200, 100);
        progress.probing(now);
        progress.answered();

        assertThat(progress.isProbeDue(now)).isFalse();
        observe(Duration.ofMinutes(10), 300, 300);
        assertThat(wasStuck).isFalse();
    }

    @Test
    void a_probe_that_is_not_answered_in_its_time_means_that_writes_hang_until_something_is_flushed() {
        observe(SUSPICIOUS.plus(INTERVAL), 200, 100);
        progress.probing(now);
        observe(WriteProgress.PROBE_LIMIT, 250, 100);
        assertThat(wasStuck).isFalse();

        observe(INTERVAL, 250, 100);

        assertThat(progress.isStuck(now)).isTrue();
        observe(INTERVAL, 250, 120);
        assertThat(progress.isStuck(now)).isFalse();
    }

    @Test
    void slow_disk_that_flushes_between_two_observations_does_not_hang() {
        observe(SUSPICIOUS.plus(INTERVAL), 200, 100);
        progress.probing(now);
        observe(WriteProgress.PROBE_LIMIT, 250, 100);

        observe(STUCK, 250, 110);

        assertThat(wasStuck).isFalse();
    }

    @Test
    void rejected_probe_is_inconclusive_and_is_repeated_later() {
        observe(SUSPICIOUS.plus(INTERVAL), 200, 100);
        progress.probing(now);
        progress.failed(now);
        assertThat(progress.isProbeDue(now)).isFalse();

        observe(Duration.ofMinutes(10), 200, 100);

        assertThat(wasStuck).isFalse();
        assertThat(wasProbeDue).isTrue();
    }

    @Test
    void writes_still_count_as_hung_after_a_hung_probe_fails() {
        observe(SUSPICIOUS.plus(INTERVAL), 200, 100);
        progress.probing(now);
        observe(STUCK, 200, 100);

        progress.failed(now);

        assertThat(progress.isStuck(now)).isTrue();
    }

    /** Records observations at the usual interval for the given time. */
    private void observe(Duration time, long inserted, long flushed) {
        for (Duration left = time; left.compareTo(Duration.ZERO) > 0; left = left.minus(INTERVAL)) {
            progress.observe(new Lsn(inserted), new Lsn(flushed), now);
            wasProbeDue |= progress.isProbeDue(now);
            wasStuck |= progress.isStuck(now);
            now += INTERVAL.toNanos();
        }
    }
}
