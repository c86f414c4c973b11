package io.quorate.deploy.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Paired measurements of the same servers with and without agents. They are taken alternately, so that other load on
 * the machine affects both equally.
 */
final class PairedMeasurements {
    private record Pair(double with, double without) {
        double ratio() {
            return with / without;
        }
    }

    private final List<Pair> all = new ArrayList<>();

    void add(double with, double without) {
        all.add(new Pair(with, without));
    }

    double medianWithout() {
        return median(Pair::without);
    }

    /** Returns the ratio of the two medians. */
    double ratio() {
        return median(Pair::with) / medianWithout();
    }

    /** Formats both medians, their ratio, and the smallest and largest ratio of a single pair. */
    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%10.2f %10.2f %7.3f   (%.3f to %.3f in %d pairs)",
                median(Pair::with),
                medianWithout(),
                ratio(),
                all.stream().mapToDouble(Pair::ratio).min().orElseThrow(),
                all.stream().mapToDouble(Pair::ratio).max().orElseThrow(),
                all.size());
    }

    private double median(ToDoubleFunction<Pair> measurement) {
        return median(all.stream().map(measurement::applyAsDouble).toList());
    }

    /** Returns the median. For an even number of values, this is the mean of the two middle values. */
    static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
