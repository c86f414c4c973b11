package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.ClusterStates;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class StandbyTimersTest {
    private final AtomicLong nanos = new AtomicLong();
    private final StandbyTimers tracks = new StandbyTimers(nanos::get);

    @Test
    void measures_how_long_a_standby_has_been_unable_and_resets_when_it_recovers() {
        assertThat(unableFor(true)).isZero();
        pass(Duration.ofSeconds(2));
        assertThat(unableFor(true)).isEqualTo(Duration.ofSeconds(2));
        assertThat(unableFor(false)).isZero();
        pass(Duration.ofSeconds(1));
        assertThat(unableFor(true)).isZero();
        pass(Duration.ofSeconds(1));

        assertThat(unableFor(true)).isEqualTo(Duration.ofSeconds(1));
        assertThat(tracks.unableFor(ClusterStates.NODE_C, true)).isZero();
    }

    private Duration unableFor(boolean isUnable) {
        return tracks.unableFor(ClusterStates.NODE_B, isUnable);
    }

    private void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }
}
