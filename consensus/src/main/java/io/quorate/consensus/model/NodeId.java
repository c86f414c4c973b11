package io.quorate.consensus.model;

import java.util.regex.Pattern;

/**
 * The name of a node: a lower-case letter followed by lower-case letters, digits or hyphens, at most 30 characters in
 * total. The name is used in {@code application_name}, which PostgreSQL truncates to 63 bytes and compares
 * case-insensitively.
 */
public record NodeId(String name) implements Comparable<NodeId> {
    private static final Pattern ALLOWED = Pattern.compile("[a-z][a-z0-9-]{0,29}");

    /** Describes the names that {@link #isValid} accepts, for use in error messages. */
    public static final String RULE =
            "a lower-case letter followed by lower-case letters, digits or hyphens, at most 30 characters in total";

    public NodeId {
        if (!isValid(name)) {
            throw new IllegalArgumentException("invalid value \"" + name + "\" for node name: expected " + RULE);
        }
    }

    public static boolean isValid(String name) {
        return ALLOWED.matcher(name).matches();
    }

    @Override
    public int compareTo(NodeId other) {
        return name.compareTo(other.name);
    }

    @Override
    public String toString() {
        return name;
    }
}
