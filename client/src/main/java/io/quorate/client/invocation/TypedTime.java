package io.quorate.client.invocation;

import io.quorate.common.Durations;
import java.time.Duration;
import java.util.Optional;

/** A time as people type it: {@code 5}, {@code 0.5s}, {@code 500ms}, {@code 2m}; seconds without a unit. */
final class TypedTime {
    static final String ALLOWED = "seconds or a number with ms, s or m, from 100ms to 60m";

    private static final Duration MIN = Duration.ofMillis(100);
    private static final Duration MAX = Duration.ofHours(1);

    private TypedTime() {}

    /** @return empty when the text is not {@link #ALLOWED} */
    static Optional<Duration> parse(String text) {
        return Durations.parseDefaultingToSeconds(text)
                .filter(duration -> duration.compareTo(MIN) >= 0 && duration.compareTo(MAX) <= 0);
    }
}
