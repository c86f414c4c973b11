package io.quorate.agent.feature.adoption.importer;

import java.util.Locale;
import java.util.Set;

/**
 * Parses values as Patroni does. Each method throws IllegalArgumentException with a message that states the expected
 * value.
 */
final class PatroniValues {
    private static final Set<String> TRUE = Set.of("true", "yes", "on", "1");
    private static final Set<String> FALSE = Set.of("false", "no", "off", "0");

    private PatroniValues() {}

    static boolean isTrue(String text) {
        String lower = text.strip().toLowerCase(Locale.ROOT);
        if (!TRUE.contains(lower) && !FALSE.contains(lower)) {
            throw new IllegalArgumentException("invalid value \"" + text + "\": expected true or false");
        }
        return TRUE.contains(lower);
    }

    /** Returns true if the text is a Boolean that is false. Any other text is accepted, too. */
    static boolean isFalse(String text) {
        return FALSE.contains(text.strip().toLowerCase(Locale.ROOT));
    }

    static int number(String text) {
        String plain = text.strip();
        if (!plain.matches("-?[0-9]{1,9}")) {
            throw new IllegalArgumentException("invalid value \"" + text + "\": expected an integer");
        }
        return Integer.parseInt(plain);
    }

    static long bytes(String text) {
        String plain = text.strip();
        if (!plain.matches("[0-9]{1,18}")) {
            throw new IllegalArgumentException("invalid value \"" + text + "\": expected a number of bytes");
        }
        return Long.parseLong(plain);
    }
}
