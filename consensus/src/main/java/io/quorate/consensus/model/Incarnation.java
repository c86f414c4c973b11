package io.quorate.consensus.model;

import java.util.regex.Pattern;

/**
 * Identifies the content of a data directory. An incarnation is a random ID that changes whenever the content is
 * replaced (initialized, cloned, rewound or restored). A promise or an acknowledgement is valid only for the
 * incarnation that gave it.
 */
public record Incarnation(String id) implements Comparable<Incarnation> {
    private static final Pattern ALLOWED = Pattern.compile("[0-9a-f]{16}");

    public Incarnation {
        if (!isValid(id)) {
            throw new IllegalArgumentException(
                    "invalid value \"" + id + "\" for incarnation: expected 16 hexadecimal digits");
        }
    }

    public static boolean isValid(String id) {
        return ALLOWED.matcher(id).matches();
    }

    @Override
    public int compareTo(Incarnation other) {
        return id.compareTo(other.id);
    }

    @Override
    public String toString() {
        return id;
    }
}
