package io.quorate.client.invocation;

import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts an option value to a duration for picocli; see {@link DurationParser}. */
public final class DurationConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
        return DurationParser.parse(text)
                .orElseThrow(() -> new TypeConversionException("'" + text + "', expected " + DurationParser.EXPECTED));
    }
}
