package io.quorate.client.invocation;

import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts an option value to a duration for picocli; see {@link TypedTime}. */
public final class DurationConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
        return TypedTime.parse(text)
                .orElseThrow(() -> new TypeConversionException("'" + text + "', expected " + TypedTime.ALLOWED));
    }
}
