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
    int between(int least, int most) {
        return random.nextInt(least, most + 1);
    }

    double between(double least, double most) {
        return least + random.nextDouble() * (most - least);
    }

    /** Returns a random duration in nanoseconds. The bounds are in milliseconds. */
    long millis(double least, double most) {
        return (long) (between(least, most) * MS);
    }

    /** Returns a random duration like {@link #millis}, but occasionally one of up to ten times the upper bound. */
    long usuallyMillis(double least, double most) {
        return happens(0.03) ? millis(most, most * 10) : millis(least, most);
    }

    Duration seconds(double least, double most) {
        return Duration.ofNanos(millis(least * 1000, most * 1000));
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
