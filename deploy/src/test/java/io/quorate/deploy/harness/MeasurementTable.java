package io.quorate.deploy.harness;

import java.util.ArrayList;
import java.util.List;

/** A human-readable table of the measurements of a run, with one line per fault. */
public final class MeasurementTable {
    private static final String ROW = "%-74s %8s %10s %7s %7s %8s  %s%n";

    // Guarded by this.
    private final List<FaultMeasurement> figures = new ArrayList<>();

    public synchronized void add(FaultMeasurement figure) {
        figures.add(figure);
    }

    /** Returns a heading and one line per measurement, or an empty string if there are none. */
    public synchronized String text() {
        if (figures.isEmpty()) {
            return "";
        }
        StringBuilder text = new StringBuilder(
                String.format(ROW, "fault", "gap ms", "rejoin ms", "epoch", "rows", "missing", "Raft leader before"));
        figures.forEach(figure -> text.append(row(figure)));
        return text.toString();
    }

    synchronized int size() {
        return figures.size();
    }

    /** Returns the lines that were added since the table had the given size. */
    synchronized List<String> since(int size) {
        return figures.subList(size, figures.size()).stream()
                .map(figure -> row(figure).strip().replaceAll(" {2,}", "  "))
                .toList();
    }

    private static String row(FaultMeasurement figure) {
        return String.format(
                ROW,
                figure.fault(),
                figure.gap().toMillis(),
                figure.rejoin().toMillis(),
                figure.epoch(),
                figure.acknowledged(),
                figure.missing().size(),
                figure.raftLeader());
    }
}
