package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.NodeReport;
import io.quorate.chaos.check.NodeReport.Role;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FinalReportsTest {
    private static final NodeReport PRIMARY = new NodeReport("n1", Role.PRIMARY, 8, Optional.empty(), Optional.of("a"));

    @Test
    void waits_for_a_standby_while_it_replays_or_reconnects() {
        assertThat(hasSettled(Optional.of("n1"), "a")).isTrue();
        assertThat(hasSettled(Optional.of("n1"), "b")).isFalse();
        assertThat(hasSettled(Optional.empty(), "a")).isFalse();
    }

    @Test
    void waits_for_a_standby_whose_timeline_was_read_before_it_caught_up() {
        NodeReport standby = new NodeReport("n2", Role.STANDBY, 7, Optional.of("n1"), PRIMARY.digest());

        assertThat(FinalReports.haveSettled(List.of(PRIMARY, standby))).isFalse();
    }

    private static boolean hasSettled(Optional<String> upstream, String digest) {
        return FinalReports.haveSettled(
                List.of(PRIMARY, new NodeReport("n2", Role.STANDBY, 8, upstream, Optional.of(digest))));
    }
}
