package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeaderLagTest {
    @ParameterizedTest
    @CsvSource({
        "10, 2500, 1000",
        "250, 10000, 1600",
        "10, 300, -1",
        "1000, 4000, -1",
        "300, 1500, -1",
        "99000, 99000, -1"
    })
    void a_leader_leaves_only_if_it_is_much_slower_than_a_majority(long othersMs, long ownMs, long leavesAtMs) {
        LeaderLag lag = new LeaderLag();
        OptionalLong left = LongStream.iterate(0, ms -> ms < 20_000, ms -> ms + 100)
                .filter(ms -> lag.observe(ms * 1_000_000, 5, ms >= othersMs ? 5 : 4, ms >= ownMs ? 5 : 4))
                .findFirst();
        assertThat(left.orElse(-1)).isEqualTo(leavesAtMs);
    }

    @Test
    void a_suspended_process_is_not_a_slow_disk() {
        LeaderLag lag = new LeaderLag();
        assertThat(lag.observe(0, 5, 4, 4)).isFalse();
        assertThat(lag.observe(Duration.ofSeconds(5).toNanos(), 5, 5, 4)).isFalse();
    }
}
