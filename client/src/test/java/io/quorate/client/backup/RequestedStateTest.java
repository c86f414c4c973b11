package io.quorate.client.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RequestedStateTest {
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    /** Covers the formats used by operators, by PostgreSQL and in the server log. */
    @ParameterizedTest
    @CsvSource({
        "2026-12-23 07:33, 2026-12-23T06:33:00Z",
        "2026-12-23 07:33:11, 2026-12-23T06:33:11Z",
        "2026-12-23T07:33:11, 2026-12-23T06:33:11Z",
        "2026-12-23 07:33:11.25, 2026-12-23T06:33:11.250Z",
        "2026-12-23 07:33:11+00, 2026-12-23T07:33:11Z",
        "2026-12-23 07:33:11.568984+00, 2026-12-23T07:33:11.568984Z",
        "2026-12-23 07:33:11+01, 2026-12-23T06:33:11Z",
        "2026-12-23 07:33:11 UTC, 2026-12-23T07:33:11Z",
        "2026-12-23T07:33:11Z, 2026-12-23T07:33:11Z",
        "2026-12-23T07:33:11+05:30, 2026-12-23T02:03:11Z",
    })
    void parses_common_timestamp_formats(String typed, Instant expected) {
        RequestedState wanted = RequestedState.parse(typed, BERLIN);
        assertThat(wanted.time()).contains(expected);
        assertThat(java.time.OffsetDateTime.parse(wanted.text()).toInstant()).isEqualTo(expected);
    }

    @Test
    void passes_labels_and_latest_through_unchanged() {
        for (String each : new String[] {"latest", "20261223-104625F", "20261223-104625F_20261224-010000I"}) {
            assertThat(RequestedState.parse(each, BERLIN).text()).isEqualTo(each);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "yesterday", "23.12.2026 07:33", "2026-12-23", "07:33"})
    void anything_else_is_refused(String typed) {
        assertThatThrownBy(() -> RequestedState.parse(typed, BERLIN)).hasMessageContaining("expected latest");
    }

    @ParameterizedTest
    @CsvSource({
        "2026-02-30 02:30:00, no such date or time",
        "2026-02-29 02:30:00+01, no such date or time",
        "2026-12-23 24:00:00, no such date or time",
        "2016-12-31 23:59:60Z, no such date or time",
        "2026-12-23 07:33:11+19, no such date or time",
        "2026-12-23 07:33.5, expected latest",
        "2026-12-23 07:33:11+01UTC, expected latest",
        "2026-03-29 02:30:00, does not exist in Europe/Berlin",
        "2026-10-25 02:30:00, add the offset +02:00 for the first or +01:00 for the second",
        "lsn:0/0, expected a WAL location",
        "lsn:3000060, expected a WAL location",
        "xid:2, expected a decimal transaction ID",
        "xid:0x10, expected a decimal transaction ID",
        "name:, expected a restore point name",
    })
    void a_target_is_never_guessed(String typed, String message) {
        assertThatThrownBy(() -> RequestedState.parse(typed, BERLIN)).hasMessageContaining(message);
    }

    @Test
    void an_offset_selects_one_of_the_repeated_times() {
        assertThat(RequestedState.parse("2026-10-25 02:30:00+01", BERLIN).time())
                .contains(Instant.parse("2026-10-25T01:30:00Z"));
    }
}
