package io.quorate.client.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.client.check.Limits.Limit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LimitsTest {
    @ParameterizedTest
    @CsvSource({
        "lag=64MB, LAG, 67108864",
        "lag=1.5 kB, LAG, 1536",
        "slots=2GB, SLOTS, 2147483648",
        "disk=25%, DISK, 25",
        "disk=25, DISK, 25",
        "clock=500ms, CLOCK, 500",
        "clock=2m, CLOCK, 120000",
        "archive=32, ARCHIVE, 32"
    })
    void a_threshold_is_read_in_the_units_of_its_check(String text, Check check, long value) {
        assertThat(Limit.parse(text)).isEqualTo(new Limit(check, value));
    }

    @Test
    void a_threshold_of_the_user_does_not_follow_the_limit_of_the_slots() {
        Limits limits = new Limits(List.of(Limit.parse("slots=5GB")), List.of(Limit.parse("lag=2GB")));

        assertThat(limits.ofSlots(200L << 30)).isEqualTo(new Thresholds(Unit.BYTES, 5L << 30, 200L << 30));
    }

    @Test
    void the_manual_lists_the_default_thresholds() throws IOException {
        List<String> rows = Files.readAllLines(Path.of("../deploy/docs/reference/checks.md"));
        for (Check check : Check.values()) {
            String row = rows.stream()
                    .filter(line -> line.startsWith("| `" + check.word() + "` |"))
                    .findFirst()
                    .orElseThrow();
            check.defaultThresholds()
                    .ifPresent(standard -> assertThat(row)
                            .contains(
                                    standard.unit().text(standard.warning()).replace(".0 ", " "),
                                    standard.unit().text(standard.critical()).replace(".0 ", " ")));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "role=1, 'expected one of lag, raft, slots, archive, disk, clock, followed by = and an amount'",
        "lag, 'expected a number followed by kB, MB, GB or TB'",
        "lag=5%, 'expected a number followed by kB, MB, GB or TB'",
        "clock=5, 'expected a number followed by ms, s or m'",
        "disk=x, 'expected a percentage'"
    })
    void an_invalid_threshold_is_refused_with_the_expected_format(String text, String allowed) {
        assertThatThrownBy(() -> Limit.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageEndingWith(allowed);
    }
}
