package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Shape;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Injects a second fault while the cluster is handling the first. The targets of both are chosen beforehand. */
record Together(Nemesis first, Nemesis second, boolean keepsMajority) implements Nemesis {
    /** The maximum delay of the second fault, which is longer than a failover takes. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(9);

    @Override
    public String name() {
        return first.name() + ", and soon " + second.name();
    }

    @Override
    public boolean appliesTo(Shape shape) {
        return first.appliesTo(shape) && second.appliesTo(shape);
    }

    @Override
    public boolean suspendsFencing() {
        return first.suspendsFencing() || second.suspendsFencing();
    }

    @Override
    public Injection inject(Scene scene) {
        Injection one = first.inject(scene);
        try {
            LockSupport.parkNanos(Duration.ofMillis(scene.random().nextLong(MAX_DELAY.toMillis()))
                    .toNanos());
            Injection other = second.inject(scene);
            List<String> targets = new ArrayList<>(one.targets());
            targets.addAll(other.targets());
            return new Injection(
                    targets,
                    () -> both(one.evidence().get(), other.evidence().get()),
                    () -> {
                        try {
                            other.heal().run();
                        } finally {
                            one.heal().run();
                        }
                    },
                    () -> Stream.of(one, other)
                            .flatMap(each -> each.violations().get().stream())
                            .toList());
        } catch (RuntimeException | Error e) {
            one.heal().run();
            throw e;
        }
    }

    private static Optional<String> both(Optional<String> one, Optional<String> other) {
        return one.flatMap(first -> other.map(second -> first + "; " + second));
    }
}
