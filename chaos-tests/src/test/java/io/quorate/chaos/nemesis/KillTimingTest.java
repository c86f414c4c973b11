package io.quorate.chaos.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class KillTimingTest {
    private static final Optional<Long> NEVER = Optional.empty();

    @Test
    void a_kill_between_the_deadline_and_the_first_commit_is_in_time_and_is_reported_relative_to_both() {
        KillTiming timing = new KillTiming(at(5000), at(5060), at(7200), at(7000));

        assertThat(timing.isLate()).isFalse();
        assertThat(timing.text())
                .contains("killed 60 ms after the lease deadline and 1940 ms before the new primary's first commit")
                .contains("exited 2200 ms after the lease deadline and 200 ms after the new primary's first commit");
    }

    @Test
    void a_kill_after_the_first_commit_is_late_and_so_is_a_missing_kill() {
        assertThat(new KillTiming(at(5000), at(7001), NEVER, at(7000)).isLate()).isTrue();
        assertThat(new KillTiming(at(5000), NEVER, NEVER, at(7000)).isLate()).isTrue();
    }

    @Test
    void without_a_new_primary_nothing_is_late() {
        assertThat(new KillTiming(at(5000), NEVER, NEVER, NEVER).isLate()).isFalse();
        assertThat(new KillTiming(at(5000), at(9000), NEVER, NEVER).isLate()).isFalse();
    }

    private static Optional<Long> at(long milliseconds) {
        return Optional.of(milliseconds * 1_000_000);
    }
}
