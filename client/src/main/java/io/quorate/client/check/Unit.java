package io.quorate.client.check;

import io.quorate.common.ByteText;
import io.quorate.common.Durations;
import java.math.BigDecimal;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The unit of a threshold or a measured value. */
public enum Unit {
    BYTES("B", "a number followed by kB, MB, GB or TB"),
    MILLISECONDS("ms", "a number followed by ms, s or m"),
    COUNT("", "a number"),
    /** The free share of the total space. Lower values are worse. */
    PERCENT_FREE("%", "a percentage");

    private static final Pattern TEXT = Pattern.compile("([0-9]{1,9}(?:\\.[0-9]{1,3})?) ?([A-Za-z%]*)");
    private static final long SECOND = 1_000;
    private static final long NONE = 0;

    private final String symbol;
    private final String expected;

    Unit(String symbol, String expected) {
        this.symbol = symbol;
        this.expected = expected;
    }

    /** Returns the unit suffix that monitoring plugins use in performance data. */
    public String symbol() {
        return symbol;
    }

    /**
     * Parses an amount in this unit.
     *
     * @throws IllegalArgumentException if the text is not such an amount; the message describes the expected format
     */
    long parse(String text) {
        Optional<Long> amount = this == MILLISECONDS ? Durations.parseMillis(text) : parseNumber(text);
        return amount.orElseThrow(() -> new IllegalArgumentException("'" + text + "', expected " + expected));
    }

    private Optional<Long> parseNumber(String text) {
        Matcher matcher = TEXT.matcher(text);
        long factor = matcher.matches() ? factorOf(matcher.group(2).toLowerCase(Locale.ROOT)) : NONE;
        return factor == NONE
                ? Optional.empty()
                : Optional.of(new BigDecimal(matcher.group(1))
                        .multiply(BigDecimal.valueOf(factor))
                        .longValue());
    }

    private long factorOf(String suffix) {
        return switch (this) {
            case BYTES ->
                switch (suffix) {
                    case "", "b" -> 1;
                    case "kb" -> 1L << 10;
                    case "mb" -> 1L << 20;
                    case "gb" -> 1L << 30;
                    case "tb" -> 1L << 40;
                    default -> NONE;
                };
            case MILLISECONDS -> NONE;
            case COUNT -> suffix.isEmpty() ? 1 : NONE;
            case PERCENT_FREE -> suffix.isEmpty() || suffix.equals("%") ? 1 : NONE;
        };
    }

    String text(long amount) {
        return switch (this) {
            case BYTES -> ByteText.of(amount);
            case MILLISECONDS -> amount < SECOND ? amount + " ms" : Durations.formatSeconds(amount);
            case COUNT -> Long.toString(amount);
            case PERCENT_FREE -> amount + " %";
        };
    }
}
