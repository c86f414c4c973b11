package io.quorate.deploy.harness;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;

/**
 * Paired measurements with and without Quorate's agents. Without them, the servers run alone or under Patroni. They are taken alternately, so that other load on
 * the machine affects both equally.
 */
public final class PairedMeasurements {
    private record Pair(double with, double without) {
        double ratio() {
            return with / without;
        }
    }

    private final List<Pair> all = new ArrayList<>();

    public void add(double with, double without) {
        all.add(new Pair(with, without));
    }

    public List<Double> samplesWith() {
        return all.stream().map(Pair::with).toList();
    }

    public List<Double> samplesWithout() {
        return all.stream().map(Pair::without).toList();
    }

    /** Returns the range and the number of the ratios of single pairs. */
    public DoubleSummaryStatistics pairRatios() {
        return all.stream().mapToDouble(Pair::ratio).summaryStatistics();
    }

    public double medianWith() {
        return median(samplesWith());
    }

    public double medianWithout() {
        return median(samplesWithout());
    }

    /** Returns the ratio of the two medians. */
    public double ratio() {
        return medianWith() / medianWithout();
    }

    /** Formats both medians, their ratio, and the smallest and largest ratio of a single pair. */
    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%10.2f %10.2f %7.3f   (%.3f to %.3f in %d pairs)",
                medianWith(),
                medianWithout(),
                ratio(),
                pairRatios().getMin(),
                pairRatios().getMax(),
                all.size());
    }

    /** Returns the median. For an even number of values, this is the mean of the two middle values. */
    public static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
