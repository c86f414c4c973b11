package io.quorate.client.invocation;

import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts an option value to a duration for picocli; see {@link DurationParser}. */
public final class DurationConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
        return convert(text, DurationParser.MAX);
    }

    private static Duration convert(String text, Duration max) {
        return DurationParser.parse(text, max)
                .orElseThrow(() -> new TypeConversionException("'" + text + "', expected a duration from 100ms to "
                        + max.toHours() + "h, in seconds or with the unit ms, s, min or h"));
    }

    /** Converts the value of {@code --timeout}. */
    static final class Timeout implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            return DurationConverter.convert(text, DurationParser.MAX_TIMEOUT);
        }
    }
}
