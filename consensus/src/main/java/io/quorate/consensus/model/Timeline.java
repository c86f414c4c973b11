package io.quorate.consensus.model;

/**
 * A PostgreSQL timeline ID, starting at 1. Timeline IDs are reserved through the Raft log, so each ID identifies one
 * promotion.
 */
public record Timeline(long number) implements Comparable<Timeline> {
    private static final long MAX = 0xFFFF_FFFFL;

    public Timeline {
        if (number < 1 || number > MAX) {
            throw new IllegalArgumentException(
                    "invalid value \"" + number + "\" for timeline: expected an integer from 1 to " + MAX);
        }
    }

    public boolean isAfter(Timeline other) {
        return number > other.number;
    }

    @Override
    public int compareTo(Timeline other) {
        return Long.compare(number, other.number);
    }

    @Override
    public String toString() {
        return Long.toString(number);
    }
}
