package io.quorate.client.invocation;

import io.quorate.common.Durations;
import java.time.Duration;
import java.util.Optional;

/**
 * Parses a duration from the command line, such as {@code 5}, {@code 0.5s}, {@code 500ms} or {@code 2m}. A number
 * without a unit means seconds.
 */
final class DurationParser {
    static final Duration MAX = Duration.ofHours(1);
    /** The limit of {@code --timeout}, which must cover the clone or the restore of a large database. */
    static final Duration MAX_TIMEOUT = Duration.ofDays(7);

    private static final Duration MIN = Duration.ofMillis(100);

    private DurationParser() {}

    /** Returns the duration, or empty if the text is invalid or out of range. */
    static Optional<Duration> parse(String text, Duration max) {
        return Durations.parseDefaultingToSeconds(text)
                .filter(duration -> duration.compareTo(MIN) >= 0 && duration.compareTo(max) <= 0);
    }
}
