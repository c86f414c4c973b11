package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.FalseClock;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Shape;
import java.time.Duration;
import java.util.List;

/** Falsifies the wall clock of the primary's host. Its monotonic clocks stay correct. */
record ClockSet(Skew skew) implements Nemesis {
    private static final Duration MIN_EVIDENT_SKEW = Duration.ofSeconds(2);

    /** The kind of clock error. */
    enum Skew {
        AHEAD("jumps ahead"),
        BACK("jumps back"),
        FAST("runs twice as fast");

        private final String text;

        Skew(String text) {
            this.text = text;
        }
    }

    @Override
    public String name() {
        return "the primary's clock " + skew.text;
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public boolean appliesTo(Shape shape) {
        return shape.hasFakeClocks();
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.primaryHost();
        FalseClock clock = new FalseClock(host);
        switch (skew) {
            case AHEAD -> clock.set("+300s");
            case BACK -> clock.set("-300s");
            case FAST -> clock.runTwiceAsFast();
        }
        return new Injection(
                List.of(host.name()),
                () -> {
                    Duration ahead = clock.error();
                    return Evidence.when(
                            ahead.abs().compareTo(MIN_EVIDENT_SKEW) > 0,
                            "PostgreSQL was " + ahead.toSeconds() + " s ahead");
                },
                clock::reset);
    }
}
