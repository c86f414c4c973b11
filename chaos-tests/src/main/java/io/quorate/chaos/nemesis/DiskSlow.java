package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Host.DiskUse;
import java.time.Duration;
import java.util.List;

/** Limits a disk of a host to a few writes per second, which delays every flush. */
record DiskSlow(Target target, DiskUse use) implements Nemesis {
    private static final int WRITES_PER_SECOND = 5;
    private static final Duration SLOW = Duration.ofMillis(500);

    @Override
    public String name() {
        return target.possessive() + " " + use + " disk is slow";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.target(target);
        host.limitWrites(use, WRITES_PER_SECOND);
        Duration flushes = host.timeOfFlushes(use);
        return new Injection(
                List.of(host.name()),
                () -> Evidence.when(
                        flushes.compareTo(SLOW) > 0, flushes.toMillis() + " ms for five flushes on " + host.name()),
                () -> host.unlimitWrites(use));
    }
}
