package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class WaitLogThrottleTest {
    private long now;

    @Test
    void a_new_reason_is_logged_immediately_and_then_every_minute() {
        WaitLogThrottle throttle = new WaitLogThrottle(() -> now);

        assertThat(throttle.isDue(List.of("b=is not listening"))).isTrue();
        assertThat(throttle.isDue(List.of("b=is not listening"))).isFalse();
        assertThat(throttle.isDue(List.of("b=is not trusted"))).isTrue();
        assertThat(throttle.isDue(List.of("b=is not listening")))
                .as("the reason alternates")
                .isFalse();

        now += Duration.ofSeconds(61).toNanos();
        assertThat(throttle.isDue(List.of("b=is not listening"))).isTrue();
        assertThat(throttle.isDue(List.of("b=is not listening"))).isFalse();
    }
}
