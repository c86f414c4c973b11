package io.quorate.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationsTest {
    @ParameterizedTest
    @CsvSource({
        "500ms, 500",
        "1.5ms, 1",
        "0.5s, 500",
        "6 s, 6000",
        "5S, 5000",
        "2m, 120000",
        "2min, 120000",
        "1.001m, 60060",
        "1h, 3600000",
        "0s, 0",
        "999999999.999h, 3599999999996400"
    })
    void every_unit_has_the_same_meaning_in_both_forms(String text, long millis) {
        assertThat(Durations.parse(text)).contains(Duration.ofMillis(millis));
        assertThat(Durations.parseDefaultingToSeconds(text)).contains(Duration.ofMillis(millis));
    }

    @Test
    void a_number_without_a_unit_is_accepted_only_where_it_means_seconds() {
        assertThat(Durations.parseDefaultingToSeconds("1.5")).contains(Duration.ofMillis(1_500));
        assertThat(Durations.parse("1.5")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "s",
                "-1s",
                ".5s",
                "1.s",
                "1.0001s",
                "1e3s",
                "1d",
                "1  s",
                " 1s",
                "1 ",
                "1s\n",
                "PT6S",
                "1m30s",
                "9999999999s"
            })
    void invalid_text_is_rejected(String text) {
        assertThat(Durations.parse(text)).isEmpty();
        assertThat(Durations.parseDefaultingToSeconds(text)).isEmpty();
    }

    @Test
    void random_text_is_rejected_or_parsed_to_a_duration_that_round_trips() {
        String[] pieces = {"0", "1", "9", "99999", ".", " ", "ms", "s", "m", "in", "H", "-", "e", "\u0663"};
        Random random = new Random(1);
        int accepted = 0;
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(6), 0, pieces.length).forEach(piece -> text.append(pieces[piece]));
            Optional<Duration> parsed = Durations.parse(text.toString());
            if (parsed.isPresent()) {
                accepted++;
                long millis = parsed.get().toMillis();
                assertThat(millis).as("%s", text).isNotNegative();
                assertThat(Durations.parseDefaultingToSeconds(text.toString())).isEqualTo(parsed);
                if (millis < 1_000_000_000) {
                    assertThat(Durations.parse(millis + "ms")).isEqualTo(parsed);
                }
            }
        }
        assertThat(accepted).isGreaterThan(100);
    }
}
