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
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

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
    void an_explicit_timeout_covers_all_steps_together() {
        options.trySet("--timeout", "60");

        Duration first = invocation.timeout(DEFAULT_TIMEOUT);
        Duration next = invocation.timeout(DEFAULT_TIMEOUT);
        assertThat(first).isBetween(DEFAULT_TIMEOUT, Duration.ofSeconds(60));
        assertThat(next).isLessThan(first);
        assertThat(invocation.timeoutOfEach(DEFAULT_TIMEOUT)).isEqualTo(Duration.ofSeconds(60));

        while (invocation.timeout(DEFAULT_TIMEOUT).compareTo(Duration.ofMillis(59_800)) > 0) {
            Thread.onSpinWait();
        }
        invocation.restartClock();
        assertThat(invocation.timeout(DEFAULT_TIMEOUT)).isGreaterThan(Duration.ofMillis(59_800));
    }

    @Test
    void the_default_timeout_applies_to_each_step() {
        assertThat(invocation.timeout(DEFAULT_TIMEOUT)).isEqualTo(DEFAULT_TIMEOUT);
        assertThat(invocation.timeoutOfEach(DEFAULT_TIMEOUT)).isEqualTo(DEFAULT_TIMEOUT);
    }

    @Test
    void the_timeout_of_one_request_is_positive_and_limited_by_the_remaining_time() {
        Timeouts timeouts = Timeouts.of(Duration.ofMinutes(1));

        assertThat(timeouts.requestTimeout(DEFAULT_TIMEOUT)).isEqualTo(DEFAULT_TIMEOUT);
        assertThat(timeouts.requestTimeout(Duration.ofHours(1))).isLessThan(Duration.ofMinutes(1));
        assertThat(timeouts.requestTimeout(Duration.ZERO)).isPositive();
    }
}
