package io.quorate.agent.feature.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReservePolicyTest {
    private static final long MB = 1 << 20;
    private static final ReservePolicy POLICY = new ReservePolicy(64 * MB, 64 * MB);

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
        grows on an empty volume                        | 0   | 9000 | false | 4
        stops at its full size                          | 64  | 9000 | false | 64
        shrinks when the setting was lowered            | 128 | 9000 | false | 64
        stays small on a small volume                   | 16  | 100  | false | 16
        is kept while the server can still write        | 64  | 32   | false | 64
        releases one small step                         | 64  | 0    | false | 60
        releases two WAL segments for a start           | 64  | 0    | true  | 24
        keeps the share of the agent from the server    | 20  | 3    | true  | 8
        releases the share of the agent for the agent   | 8   | 0    | true  | 4
        releases its last byte                          | 1   | 0    | false | 0
        """)
    void the_reserve(String name, long size, long free, boolean isServerStarting, long next) {
        assertThat(POLICY.nextSize(size * MB, free * MB, isServerStarting))
                .as(name)
                .isEqualTo(next * MB);
    }

    @Test
    void only_a_complete_reserve_on_a_volume_with_ample_space_is_checked_less_often() {
        assertThat(POLICY.isSettled(64 * MB, 20_000 * MB)).isTrue();
        assertThat(POLICY.isSettled(60 * MB, 20_000 * MB)).isFalse();
        assertThat(POLICY.isSettled(64 * MB, 9000 * MB)).isFalse();
    }

    @Test
    void the_size_settles_when_nothing_else_writes() {
        Random random = new Random(1);
        for (int round = 0; round < 10_000; round++) {
            long minimum = (16 + random.nextInt(100)) * MB;
            ReservePolicy policy = new ReservePolicy(minimum, minimum);
            long size = random.nextLong(minimum);
            long available = size + random.nextLong((300 * MB) >> random.nextInt(10));
            boolean isServerStarting = random.nextBoolean();
            for (int step = 0; step < 40; step++) {
                size = policy.nextSize(size, available - size, isServerStarting);
            }

            assertThat(size).isBetween(0L, Math.min(minimum, available));
            assertThat(policy.nextSize(size, available - size, isServerStarting))
                    .isEqualTo(size);
        }
    }

    @Test
    void holds_and_releases_two_large_wal_segments() {
        ReservePolicy large = POLICY.withWalSegments(128 * MB);

        assertThat(large.fullSize() - large.nextSize(large.fullSize(), 0, true)).isEqualTo(264 * MB);
        assertThat(large.nextSize(24 * MB, 264 * MB, false))
                .as("does not take the space back")
                .isEqualTo(24 * MB);
        assertThat(large.nextSize(0, 200 * MB, false))
                .as("restores the share of the agent")
                .isEqualTo(4 * MB);
        assertThat(POLICY.withWalSegments(MB)).isEqualTo(POLICY);
    }
}
