package io.quorate.common;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses durations on the command line and in the agent configuration file.
 *
 * <p>A duration is a number with up to nine digits and up to three decimals, an optional space, and one of the units
 * {@code ms}, {@code s}, {@code m}, {@code min} and {@code h} in any case. Fractions of a millisecond are dropped. The
 * caller checks the range.
 */
public final class Durations {
    private static final Pattern SYNTAX = Pattern.compile("([0-9]{1,9}(?:\\.[0-9]{1,3})?)(?: ?([A-Za-z]+))?");

    private Durations() {}

    /** Parses a duration that must have a unit. Returns empty if the text is invalid. */
    public static Optional<Duration> parse(String text) {
        return parse(text, "");
    }

    /** Parses like {@link #parse(String)}, and returns the result in milliseconds. */
    public static Optional<Long> parseMillis(String text) {
        return parse(text).map(Duration::toMillis);
    }

    /** Parses a duration in which a number without a unit means seconds. Returns empty if the text is invalid. */
    public static Optional<Duration> parseDefaultingToSeconds(String text) {
        return parse(text, "s");
    }

    private static Optional<Duration> parse(String text, String defaultUnit) {
        Matcher matcher = SYNTAX.matcher(text);
        if (!matcher.matches()) {
            return Optional.empty();
        }
        String unit = matcher.group(2) == null ? defaultUnit : matcher.group(2);
        long millisPerUnit = switch (unit.toLowerCase(Locale.ROOT)) {
            case "ms" -> 1;
            case "s" -> 1_000;
            case "m", "min" -> 60_000;
            case "h" -> 3_600_000;
            default -> 0;
        };
        if (millisPerUnit == 0) {
            return Optional.empty();
        }
        BigDecimal millis = new BigDecimal(matcher.group(1)).multiply(BigDecimal.valueOf(millisPerUnit));
        return Optional.of(Duration.ofMillis(millis.longValue()));
    }

    /** Formats milliseconds as seconds with one decimal, such as {@code 1.5 s}. */
    public static String formatSeconds(long milliseconds) {
        return String.format(Locale.ROOT, "%.1f s", milliseconds / 1_000.0);
    }
}
