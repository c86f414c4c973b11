package io.quorate.agent.feature.backup.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.time.OffsetDateTime;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecoveryTargetTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-02-30T02:30:00Z",
                "2026-12-21T24:00:00Z",
                "2016-12-31T23:59:60Z",
                "2026-12-21",
                "lsn:",
                "lsn:0/0",
                "lsn:123456789/0",
                "xid:2",
                "xid:010",
                "xid:-5",
                "xid:4294967296",
                "xid:99999999999999999999",
                "name:",
                "name:a\nb",
                "name:éééééééééééééééééééééééééééééééé"
            })
    void an_invalid_target_is_refused(String text) {
        assertThatThrownBy(() -> RecoveryTarget.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("invalid", "expected");
    }

    @Test
    void a_time_between_two_microseconds_includes_the_commits_of_the_earlier_one() {
        assertThat(RecoveryTarget.parse("2026-12-21T12:00:00.000001001Z"))
                .isEqualTo(new RecoveryTarget.Time(OffsetDateTime.parse("2026-12-21T12:00:00.000002Z")));
    }

    @Test
    void any_text_is_parsed_or_refused_with_an_explanation() {
        List<String> valid = List.of("lsn:16/B374D848", "xid:4294967299", "name:x", "2026-12-21T12:00:00.5+01:00");
        Random random = new Random(1);
        for (int i = 0; i < 5000; i++) {
            StringBuilder text = new StringBuilder(valid.get(i % valid.size()));
            text.insert(random.nextInt(text.length()), (char) random.nextInt(128));
            text.deleteCharAt(random.nextInt(text.length()));
            Throwable thrown = catchThrowable(() -> RecoveryTarget.parse(text.toString()));
            if (thrown != null) {
                assertThat(thrown).isInstanceOf(IllegalArgumentException.class).hasMessageContaining("expected");
            }
        }
    }
}
