package io.quorate.agent.core.observation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;

/** Keeps the readings of a counter that cover the last 20 s. This class is not thread-safe. */
final class SampleWindow<T> {
    static final Duration LENGTH = Duration.ofSeconds(20);

    private final List<Sample<T>> samples = new ArrayList<>();
    private final BiPredicate<T, T> continues;

    private record Sample<T>(long nanos, T value) {}

    /** The first and the last reading of the window. */
    record Span<T>(T first, T last, Duration length) {
        long perSecond(ToLongFunction<T> counter) {
            return 1000 * (counter.applyAsLong(last) - counter.applyAsLong(first)) / Math.max(1, length.toMillis());
        }

        boolean isComplete() {
            return length.compareTo(LENGTH) >= 0;
        }
    }

    /** Creates a window that starts again when a reading does not continue the previous one. */
    SampleWindow(BiPredicate<T, T> continues) {
        this.continues = continues;
    }

    /** Adds a reading, and returns the span that ends with it. An unknown reading empties the window. */
    Optional<Span<T>> add(long nanos, Optional<T> reading) {
        if (reading.isEmpty()) {
            samples.clear();
            return Optional.empty();
        }
        if (!samples.isEmpty()
                && !continues.test(reading.get(), samples.getLast().value())) {
            samples.clear();
        }
        samples.add(new Sample<>(nanos, reading.get()));
        while (samples.size() > 1 && nanos - samples.get(1).nanos() >= LENGTH.toNanos()) {
            samples.remove(0);
        }
        Sample<T> first = samples.get(0);
        return Optional.of(new Span<>(first.value(), reading.get(), Duration.ofNanos(nanos - first.nanos())));
    }
}
