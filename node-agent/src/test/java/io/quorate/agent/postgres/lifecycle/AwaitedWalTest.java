package io.quorate.agent.postgres.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AwaitedWalTest {
    private static final Optional<String> SEGMENT = Optional.of("000000070000000000000022");

    private final AtomicLong nanoTime = new AtomicLong();
    private Optional<String> shown = Optional.empty();
    private final AwaitedWal awaited = new AwaitedWal(() -> shown, nanoTime::get);

    @Test
    void slow_sampling_does_not_extend_the_timeout() {
        for (int i = 0; i < 12; i++) {
            assertThat(sampleAfter(1, SEGMENT)).isEmpty();
        }
        assertThat(sampleAfter(1, Optional.empty())).isEmpty();
        assertThat(sampleAfter(1, SEGMENT)).isEqualTo(SEGMENT);
        assertThat(sampleAfter(1, Optional.of("000000070000000000000023"))).isEmpty();
    }

    @Test
    void a_stall_between_two_samples_is_not_a_missing_segment() {
        assertThat(sampleAfter(1, SEGMENT)).isEmpty();
        assertThat(sampleAfter(60, SEGMENT)).isEmpty();
    }

    private Optional<String> sampleAfter(int seconds, Optional<String> segment) {
        nanoTime.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
        shown = segment;
        return awaited.missingSegment();
    }

    @Test
    void only_a_startup_process_that_waits_names_a_segment() {
        assertThat(AwaitedWal.segmentInTitle("postgres: node-b: startup waiting for 000000070000000000000022      "))
                .contains("000000070000000000000022");
        assertThat(AwaitedWal.segmentInTitle("postgres: startup   waiting for 000000070000000000000022"))
                .contains("000000070000000000000022");
        assertThat(AwaitedWal.segmentInTitle("postgres: node-b: startup recovering 000000070000000000000022"))
                .isEmpty();
        assertThat(AwaitedWal.segmentInTitle("postgres: node-b: startup waiting for 00000007.history"))
                .isEmpty();
    }
}
