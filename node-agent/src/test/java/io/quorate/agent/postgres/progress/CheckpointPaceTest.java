package io.quorate.agent.postgres.progress;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the controller against a model of the checkpointer's schedule and of a disk that serves writes in order. */
class CheckpointPaceTest {
    private static final double CHECKPOINT_TIMEOUT = 300;
    private static final double CONFIGURED_TARGET = 0.9;
    private static final double INTERVAL = 0.11;

    @ParameterizedTest
    @CsvSource({
        // dirty MB, disk MB/s, seconds for which the checkpoint has already run
        "1024, 15, 0",
        "1024, 15, 100",
        "1024, 5, 0",
        "40, 15, 0",
        "8192, 250, 0",
        "8192, 250, 200",
        "2048, 2000, 0",
    })
    void a_checkpoint_uses_most_of_the_disk_and_delays_no_flush_for_long(double dirty, double rate, double elapsed) {
        CheckpointPace pace = new CheckpointPace(CONFIGURED_TARGET, (long) dirty << 20, Duration.ofMillis(100));
        double target = CONFIGURED_TARGET;
        double now = elapsed;
        double written = scheduled(dirty, now, target);
        double queued = 0;
        double longestFlush = 0;
        while (written < dirty) {
            double due = Math.max(written, scheduled(dirty, now + INTERVAL, target));
            queued = Math.max(0, queued + due - written - rate * INTERVAL);
            double flush = queued / rate;
            now += INTERVAL + flush;
            // The checkpointer is paused once a flush has waited for longer than the limit.
            written = Math.max(due, scheduled(dirty, now - Math.max(0, flush - 0.1), target));
            queued = written - due;
            longestFlush = Math.max(longestFlush, flush);
            target =
                    pace.next(Duration.ofNanos((long) (flush * 1e9)), Duration.ofNanos((long) ((now - elapsed) * 1e9)));
        }

        assertThat(longestFlush).isLessThan(1);
        assertThat(now - elapsed).isLessThan(8 + 2 * dirty / rate);
    }

    @Test
    void a_latency_that_the_clients_cause_does_not_hold_the_checkpoint_at_the_configured_pace() {
        CheckpointPace pace = new CheckpointPace(CONFIGURED_TARGET, 1L << 30, Duration.ofMillis(100));
        double target = CONFIGURED_TARGET;

        for (int step = 1; step <= 100; step++) {
            target = pace.next(Duration.ofMillis(300), Duration.ofMillis(400L * step));
        }

        assertThat(target).isLessThan(CONFIGURED_TARGET / 100);
    }

    private static double scheduled(double dirty, double elapsed, double target) {
        return dirty * Math.min(1, elapsed / (CHECKPOINT_TIMEOUT * target));
    }
}
