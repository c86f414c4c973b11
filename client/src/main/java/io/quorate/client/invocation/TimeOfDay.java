package io.quorate.client.invocation;

import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.LongFunction;

/** Formats timestamps: in the local time zone for tables, and in UTC for machine-readable output. */
public final class TimeOfDay {
    private static final DateTimeFormatter LOCAL_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());

    private TimeOfDay() {}

    /** Returns a function that formats milliseconds since the Unix epoch. */
    public static LongFunction<String> clock(boolean isMachineReadable) {
        return isMachineReadable
                ? millis -> Instant.ofEpochMilli(millis).toString()
                : millis -> LOCAL_FORMAT.format(Instant.ofEpochMilli(millis));
    }
}
