package io.quorate.client.invocation;

import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.LongFunction;

/** How times are told: to people in their own zone, to programs in UTC. */
public final class TimeOfDay {
    private static final DateTimeFormatter FOR_PEOPLE =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());

    private TimeOfDay() {}

    /** Takes milliseconds since 1970. */
    public static LongFunction<String> clock(boolean isForPrograms) {
        return isForPrograms
                ? millis -> Instant.ofEpochMilli(millis).toString()
                : millis -> FOR_PEOPLE.format(Instant.ofEpochMilli(millis));
    }
}
