package io.quorate.consensus.model;

import java.util.regex.Pattern;

/**
 * Identifies the content of a data directory. An incarnation is a random ID that changes whenever the content is
 * replaced (initialized, cloned, rewound or restored). A promise or an acknowledgement is valid only for the
 * incarnation that gave it.
 */
public record Incarnation(String word) implements Comparable<Incarnation> {
    private static final Pattern ALLOWED = Pattern.compile("[0-9a-f]{16}");

    public Incarnation {
        if (!isValid(word)) {
            throw new IllegalArgumentException("invalid value \"" + word + "\" for incarnation: expected 16 hexadecimal digits");
        }
    }

    public static boolean isValid(String word) {
        return ALLOWED.matcher(word).matches();
    }

    @Override
    public int compareTo(Incarnation other) {
        return word.compareTo(other.word);
    }

    @Override
    public String toString() {
        return word;
    }
}
