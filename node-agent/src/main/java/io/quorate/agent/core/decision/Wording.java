package io.quorate.agent.core.decision;

import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.Collection;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats durations, lists and enum values for messages to operators. */
public final class Wording {
    private static final long MILLIS_PER_SECOND = 1000;

    private Wording() {}

    public static String seconds(Duration duration) {
        return String.format(Locale.ROOT, "%.1f s", (double) duration.toMillis() / MILLIS_PER_SECOND);
    }

    public static String list(Collection<?> things) {
        return things.stream().map(Object::toString).collect(Collectors.joining(", "));
    }

    public static String pending(Switchover pending) {
        return word(pending.kind()) + " " + pending.id() + " to " + pending.to() + " is still pending";
    }

    public static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
