package io.quorate.consensus.model;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A log sequence number, which is a byte position in the WAL. It is an unsigned 64-bit number, formatted as in
 * PostgreSQL ({@code 16/B374D848}).
 */
public record Lsn(long value) implements Comparable<Lsn> {
    private static final Pattern TEXT = Pattern.compile("([0-9A-Fa-f]{1,8})/([0-9A-Fa-f]{1,8})");
    private static final int HALF = 32;
    private static final long LOW = 0xFFFF_FFFFL;

    /**
     * Parses an LSN in PostgreSQL's text format.
     *
     * @throws IllegalArgumentException if the text is not two hexadecimal numbers separated by a slash
     */
    public static Lsn parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("invalid value \"" + text + "\" for LSN: expected the form 16/B374D848");
        }
        return new Lsn(Long.parseLong(matcher.group(1), 16) << HALF | Long.parseLong(matcher.group(2), 16));
    }

    public boolean isAfter(Lsn other) {
        return compareTo(other) > 0;
    }

    /**
     * Returns the number of bytes from {@code other} to this LSN, capped at {@link Long#MAX_VALUE}. Returns 0 if this
     * LSN is not after {@code other}.
     */
    public long bytesSince(Lsn other) {
        if (!isAfter(other)) {
            return 0;
        }
        long bytes = value - other.value;
        return bytes < 0 ? Long.MAX_VALUE : bytes;
    }

    @Override
    public int compareTo(Lsn other) {
        return Long.compareUnsigned(value, other.value);
    }

    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%X/%X", value >>> HALF, value & LOW);
    }
}
