package io.quorate.client.invocation;

import io.quorate.common.Durations;
import java.time.Duration;
import java.util.Optional;

/**
 * Parses a duration from the command line, such as {@code 5}, {@code 0.5s}, {@code 500ms} or {@code 2m}. A number
 * without a unit means seconds.
 */
final class DurationParser {
    static final String EXPECTED = "a duration from 100ms to 1h, in seconds or with the unit ms, s, min or h";

    private static final Duration MIN = Duration.ofMillis(100);
    private static final Duration MAX = Duration.ofHours(1);

    private DurationParser() {}

    /** Returns the duration, or empty if the text is not in the format {@link #EXPECTED}. */
    static Optional<Duration> parse(String text) {
        return Durations.parseDefaultingToSeconds(text)
                .filter(duration -> duration.compareTo(MIN) >= 0 && duration.compareTo(MAX) <= 0);
    }
}
