package io.quorate.common;

import java.util.List;
import java.util.Locale;

/** Formats byte counts with the units of PostgreSQL's {@code pg_size_pretty}. */
public final class ByteText {
    private static final List<String> UNITS = List.of("B", "kB", "MB", "GB", "TB", "PB", "EB");
    private static final double STEP = 1_024.0;
    private static final double ONE_DIGIT = 10.0;

    private ByteText() {}

    public static String of(long count) {
        double size = count;
        int unit = 0;
        while (size >= STEP) {
            size /= STEP;
            unit++;
        }
        boolean hasFraction = unit > 0 && size < ONE_DIGIT;
        return String.format(Locale.ROOT, hasFraction ? "%.1f %s" : "%.0f %s", size, UNITS.get(unit));
    }
}
