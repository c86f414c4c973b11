package io.quorate.client.invocation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class InvocationTest {
    private static final Duration STANDARD = Duration.ofSeconds(10);

    private final GlobalOptions options = new GlobalOptions();
    private final Invocation invocation = new Invocation(
            new Shell(
                    new BufferedReader(new StringReader("")),
                    new PrintWriter(new StringWriter()),
                    new PrintWriter(new StringWriter()),
                    new Terminal(false, false, false),
                    Map.of()),
            options);

    @Test
    void the_time_that_was_typed_is_that_of_all_steps_together() {
        options.take("--timeout", "60");

        Duration first = invocation.timeout(STANDARD);
        Duration next = invocation.timeout(STANDARD);
        assertThat(first).isBetween(STANDARD, Duration.ofSeconds(60));
        assertThat(next).isLessThan(first);
        assertThat(invocation.timeoutOfEach(STANDARD)).isEqualTo(Duration.ofSeconds(60));

        while (invocation.timeout(STANDARD).compareTo(Duration.ofMillis(59_800)) > 0) {
            Thread.onSpinWait();
        }
        invocation.beginAnew();
        assertThat(invocation.timeout(STANDARD)).isGreaterThan(Duration.ofMillis(59_800));
    }

    @Test
    void the_standard_is_that_of_each_step() {
        assertThat(invocation.timeout(STANDARD)).isEqualTo(STANDARD);
        assertThat(invocation.timeoutOfEach(STANDARD)).isEqualTo(STANDARD);
    }

    @Test
    void of_many_questions_one_may_take_as_long_as_all_before() {
        Timeouts patience = Timeouts.of(Duration.ofMinutes(1));

        assertThat(patience.forOne(STANDARD)).isEqualTo(STANDARD);
        assertThat(patience.forOne(Duration.ofHours(1))).isLessThan(Duration.ofMinutes(1));
        assertThat(patience.forOne(Duration.ZERO)).isPositive();
    }
}
