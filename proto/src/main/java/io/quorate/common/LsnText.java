package io.quorate.common;

import java.util.Locale;

/** Formats WAL positions as PostgreSQL prints them. */
public final class LsnText {
    private static final int HALF = 32;
    private static final long LOW = 0xFFFF_FFFFL;

    private LsnText() {}

    /**
     * Formats an LSN, such as {@code 0/3000060}.
     *
     * @param lsn the position as an unsigned 64-bit number
     */
    public static String of(long lsn) {
        return String.format(Locale.ROOT, "%X/%X", lsn >>> HALF, lsn & LOW);
    }
}
