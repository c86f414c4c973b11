package io.quorate.client.output;

import java.util.Locale;

/** Formats the progress of a long operation in three columns: elapsed time, phase and detail. */
public final class ProgressLine {
    private static final double MS_PER_SECOND = 1_000.0;

    private ProgressLine() {}

    /** Returns one line without a line feed. */
    public static String of(long elapsedMs, String phase, String detail) {
        return String.format(Locale.ROOT, "%7.2f s  %-12s %s", elapsedMs / MS_PER_SECOND, phase, detail)
                .stripTrailing();
    }
}
