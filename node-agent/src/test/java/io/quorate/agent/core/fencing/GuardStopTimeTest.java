package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class GuardStopTimeTest {
    private static final Duration FLOOR = Duration.ofMillis(500);

    @Test
    void an_unmeasured_stop_time_is_the_floor() {
        GuardStopTime untried = GuardStopTime.unmeasured(FLOOR);

        assertThat(untried.isMeasured()).isFalse();
        assertThat(untried.worst()).isEmpty();
        assertThat(untried.assumed()).isEqualTo(FLOOR);
    }

    @Test
    void twice_the_worst_run_counts_and_at_least_the_floor() {
        assertThat(after(30, 240, 50).assumed()).isEqualTo(FLOOR);
        assertThat(after(30, 300, 50).assumed()).isEqualTo(Duration.ofMillis(600));
        assertThat(after(30, 300, 50).worst()).contains(Duration.ofMillis(300));
    }

    @Test
    void a_bad_run_is_forgotten_after_three_trials() {
        GuardStopTime known = after(700, 30, 30);

        known = known.afterMeasurement(runs(30, 30, 30)).afterMeasurement(runs(30, 30, 30));
        assertThat(known.assumed()).isEqualTo(Duration.ofMillis(1400));

        known = known.afterMeasurement(runs(30, 30, 30));
        assertThat(known.assumed()).isEqualTo(FLOOR);
        assertThat(known.runs()).isEqualTo(Collections.nCopies(9, Duration.ofMillis(30)));
    }

    @Test
    void a_failed_measurement_keeps_the_earlier_results() {
        GuardStopTime known = after(300, 30, 30).afterFailure("no sleep");

        assertThat(known.isMeasured()).isTrue();
        assertThat(known.failure()).contains("no sleep");
        assertThat(known.assumed()).isEqualTo(Duration.ofMillis(600));
        assertThat(known.afterMeasurement(runs(20)).failure()).isEmpty();
    }

    private static GuardStopTime after(long... millis) {
        return GuardStopTime.unmeasured(FLOOR).afterMeasurement(runs(millis));
    }

    private static List<Duration> runs(long... millis) {
        return Arrays.stream(millis).mapToObj(Duration::ofMillis).toList();
    }
}
