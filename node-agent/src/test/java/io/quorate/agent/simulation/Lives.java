package io.quorate.agent.simulation;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Executes many simulation runs in sequence, collects statistics, and reports the first run that violates an invariant.
 */
final class Lives {
    private final Parts parts;
    private final long begun = System.nanoTime();
    private long lives;
    private long events;
    private long writes;
    private long acknowledged;
    private long epochs;
    private Overlaps.Count doubts = new Overlaps.Count(0, 0, 0);

    Lives() {
        this(Parts.REAL);
    }

    Lives(Parts parts) {
        this.parts = parts;
    }

    void run(long first, int count) {
        for (long seed = first; seed < first + count; seed++) {
            run(seed);
        }
    }

    Overlaps.Count doubts() {
        return doubts;
    }

    private void run(long seed) {
        Life.End end = Life.of(seed, parts);
        lives++;
        events += end.events();
        writes += end.writes();
        acknowledged += end.acknowledged();
        epochs += end.epochs();
        doubts = doubts.plus(end.doubts());
        if (end.violation().isPresent()) {
            throw new AssertionError(report(Shrinking.of(end, parts)));
        }
    }

    private String report(Life.End end) {
        String faults = end.faults().stream().map(Fault::toString).collect(Collectors.joining("\n"));
        return "seed " + end.seed() + ": " + end.violation().orElseThrow() + "\n\nfaults needed to reproduce the violation:\n" + faults + "\n\nlast events:\n" + Life.told(end.seed(), end.faults(), parts) + "\n\nto repeat the run with all faults: mvn -pl node-agent -am test -Dtest=SimulationTest -Dsimulation.seed=" + end.seed() + " -Dsimulation.seeds=1 -Dsurefire.failIfNoSpecifiedTests=false";
    }

    private long elapsed() {
        return System.nanoTime() - begun;
    }

    @Override
    public String toString() {
        double seconds = elapsed() / 1e9;
        List<Object> figures =
                List.of(lives, seconds, lives / seconds * 60, events / seconds, epochs, writes, acknowledged);
        return String.format(
                        Locale.ROOT,
                        "%d runs in %.1f s (%.0f per minute, %.0f events per second), %d epochs, %d writes, %d acknowledged",
                        figures.toArray())
                + (parts.isEager() ? "; " + doubts : "");
    }
}
