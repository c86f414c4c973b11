package io.quorate.agent.simulation;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A seeded source of random values. Each part of the simulation has its own instance, so that the values drawn by one
 * part do not affect another.
 */
final class Dice {
    static final long MS = 1_000_000;

    private final SplittableRandom random;

    Dice(long seed) {
        this(new SplittableRandom(seed));
    }

    private Dice(SplittableRandom random) {
        this.random = random;
    }

    Dice split() {
        return new Dice(random.split());
    }

    boolean happens(double probability) {
        return random.nextDouble() < probability;
    }

    /** Returns a random integer between the two bounds, inclusive. */
    int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    double between(double min, double max) {
        return min + random.nextDouble() * (max - min);
    }

    /** Returns a random duration in nanoseconds. The bounds are in milliseconds. */
    long millis(double min, double max) {
        return (long) (between(min, max) * MS);
    }

    /** Returns a random duration like {@link #millis}, but occasionally one of up to ten times the upper bound. */
    long usuallyMillis(double min, double max) {
        return happens(0.03) ? millis(max, max * 10) : millis(min, max);
    }

    Duration seconds(double min, double max) {
        return Duration.ofNanos(millis(min * 1000, max * 1000));
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
