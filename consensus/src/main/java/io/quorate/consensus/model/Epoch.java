package io.quorate.consensus.model;

/**
 * The number of one lease grant, which serves as the fencing token. It increases by one with every grant, and is 0
 * before the first grant.
 *
 * <p>The number divided by one billion is the count of quorum recoveries. Any epoch that a lost majority may have
 * granted is therefore older than the first grant after the recovery, and remains so: a billion grants, at one per
 * lease duration, take 190 years.
 */
public record Epoch(long number) implements Comparable<Epoch> {
    public static final Epoch NONE = new Epoch(0);

    private static final long PER_RECOVERY = 1_000_000_000;

    public Epoch {
        if (number < 0) {
            throw new IllegalArgumentException("invalid value \"" + number + "\" for epoch: expected 0 or more");
        }
    }

    public Epoch next() {
        return new Epoch(Math.addExact(number, 1));
    }

    /** Returns the number of quorum recoveries before this epoch, capped at the maximum value of an int. */
    public int recovery() {
        return (int) Math.min(Integer.MAX_VALUE, number / PER_RECOVERY);
    }

    /** Returns this epoch with its count of quorum recoveries increased by one. */
    public Epoch afterRecovery() {
        return new Epoch(Math.addExact(number, PER_RECOVERY));
    }

    @Override
    public int compareTo(Epoch other) {
        return Long.compare(number, other.number);
    }

    @Override
    public String toString() {
        return Long.toString(number);
    }
}
