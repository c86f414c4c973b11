package io.quorate.agent.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReminderTest {
    private long now;

    @Test
    void what_is_waited_for_is_told_at_once_when_it_is_new_and_then_every_minute() {
        Reminder reminder = new Reminder(() -> now);

        assertThat(reminder.isDue(List.of("b=does not listen"))).isTrue();
        assertThat(reminder.isDue(List.of("b=does not listen"))).isFalse();
        assertThat(reminder.isDue(List.of("b=is not trusted"))).isTrue();
        assertThat(reminder.isDue(List.of("b=does not listen")))
                .as("it comes and goes")
                .isFalse();

        now += Duration.ofSeconds(61).toNanos();
        assertThat(reminder.isDue(List.of("b=does not listen"))).isTrue();
        assertThat(reminder.isDue(List.of("b=does not listen"))).isFalse();
    }
}
