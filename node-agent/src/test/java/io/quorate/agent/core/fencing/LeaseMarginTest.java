package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.consensus.model.ClusterSettings;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaseMarginTest {
    private static final ClusterSettings SETTINGS = ClusterSettings.DEFAULT;
    private static final Duration LEASE = Duration.ofSeconds(6);
    private static final Duration RECORDED = Duration.ofSeconds(1);

    private GuardStopTime stopTime = GuardStopTime.unmeasured(Duration.ofMillis(500));
    private final LeaseMargin margin = new LeaseMargin(() -> stopTime);

    @Test
    void recorded_margin_applies_while_it_covers_the_guard_stop_time() {
        assertThat(margin.effective(LEASE, RECORDED)).isEqualTo(RECORDED);

        measured(Duration.ofMillis(494));

        assertThat(margin.effective(LEASE, RECORDED)).isEqualTo(RECORDED);
        assertThat(margin.notElectableReason(SETTINGS)).isEmpty();
    }

    @Test
    void the_lease_is_extended_only_when_the_server_needs_more_than_the_margin() {
        assertThat(extensionFor(Duration.ofMillis(800))).isZero();
        assertThat(extensionFor(Duration.ofSeconds(1))).isEqualTo(Duration.ofSeconds(1));
        assertThat(extensionFor(Duration.ofMillis(20_500))).isEqualTo(Duration.ofSeconds(20));
        assertThat(extensionFor(Duration.ofHours(1))).isEqualTo(Duration.ofMinutes(1));
    }

    @Test
    void the_margin_grows_only_as_far_as_the_lease_was_extended() {
        Duration extension = extensionFor(Duration.ofMillis(20_500));

        assertThat(margin.forRenewal(LEASE, SETTINGS)).isEqualTo(RECORDED);
        assertThat(margin.forRenewal(LEASE.plusSeconds(5), SETTINGS)).isEqualTo(RECORDED.plusSeconds(5));
        assertThat(margin.forRenewal(LEASE.plusSeconds(50), SETTINGS)).isEqualTo(RECORDED.plus(extension));
        assertThat(margin.report(SETTINGS).margin()).isEqualTo(RECORDED.plus(extension));
    }

    private Duration extensionFor(Duration serverStopTime) {
        stopTime = stopTime.withServer(serverStopTime);
        return margin.extension(SETTINGS);
    }

    @Test
    void a_slow_guard_costs_the_holder_more_of_its_lease() {
        measured(Duration.ofMillis(495));

        assertThat(margin.effective(LEASE, RECORDED)).isEqualTo(Duration.ofMillis(1002));
        assertThat(margin.notElectableReason(SETTINGS)).isEmpty();
    }

    @Test
    void a_guard_that_leaves_too_little_of_the_lease_keeps_its_node_from_becoming_primary() {
        measured(Duration.ofMillis(994));
        assertThat(margin.notElectableReason(SETTINGS)).isEmpty();

        measured(Duration.ofMillis(995));

        assertThat(margin.notElectableReason(SETTINGS))
                .contains("the guard needs up to 1990 ms to kill PostgreSQL, which requires a lease duration of 6002 ms"
                        + " instead of 6000 ms");
        assertThat(margin.effective(LEASE, RECORDED))
                .as("a primary continues with less usable lease time")
                .isEqualTo(Duration.ofMillis(2002));
    }

    @Test
    void cached_report_is_recomputed_after_any_change() {
        measured(Duration.ofMillis(100));
        LeaseReport first = margin.report(SETTINGS);
        assertThat(margin.report(SETTINGS)).isSameAs(first);

        margin.recordRoundTrip(Duration.ofMillis(7));
        assertThat(margin.report(SETTINGS).lastRoundTrip()).contains(Duration.ofMillis(7));

        measured(Duration.ofMillis(995));
        assertThat(margin.report(SETTINGS).notElectable()).isPresent();
    }

    @Test
    void node_whose_guard_was_never_measured_does_not_become_primary() {
        assertThat(margin.notElectableReason(SETTINGS)).contains("the guard's stop time has not been measured yet");

        stopTime = stopTime.afterFailure("no sleep");

        assertThat(margin.notElectableReason(SETTINGS)).contains("the guard's stop time could not be tried: no sleep");
    }

    @Test
    void report_shows_the_inputs_of_the_margin_calculation() {
        measured(Duration.ofMillis(600));
        for (int i = 1; i <= 150; i++) {
            margin.recordRoundTrip(Duration.ofMillis(i == 20 ? 2000 : i));
        }

        LeaseReport report = margin.report(SETTINGS);

        assertThat(report.margin()).isEqualTo(Duration.ofMillis(1212));
        assertThat(report.minDuration()).isEqualTo(Duration.ofMillis(5212));
        assertThat(report.driftBoundMillionths()).isEqualTo(1_000);
        assertThat(report.stopTime()).isEqualTo(stopTime.assumed());
        assertThat(report.slowestMeasurement()).contains(Duration.ofMillis(600));
        assertThat(report.lastRoundTrip()).contains(Duration.ofMillis(150));
        assertThat(report.worstRoundTrip()).as("worst of the last 100 renewals").contains(Duration.ofMillis(150));
        assertThat(report.notElectable()).isEmpty();
    }

    private void measured(Duration run) {
        stopTime = GuardStopTime.unmeasured(Duration.ofMillis(500)).afterMeasurement(List.of(run));
    }
}
