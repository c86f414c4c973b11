package io.quorate.agent.simulation;

import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Executes many simulation runs in sequence, collects statistics, and reports the first run that violates an invariant.
 */
final class SimulationRuns {
    private final Parts parts;
    private final long startedAt = System.nanoTime();
    private long runs;
    private long events;
    private long writes;
    private long acknowledged;
    private long epochs;
    private long consumed;
    private long consumedAcrossEpochs;
    private Overlaps.Count suspicions = new Overlaps.Count(0, 0, 0);
    private final Map<RestartSituation, Long> restarts = new EnumMap<>(RestartSituation.class);
    private final Map<WalLossOutcome, Long> walLosses = new EnumMap<>(WalLossOutcome.class);

    private PolicyCoverage.Counts policies = PolicyCoverage.Counts.NONE;

    SimulationRuns() {
        this(Parts.REAL);
    }

    SimulationRuns(Parts parts) {
        this.parts = parts;
    }

    void run(long first, int count) {
        for (long seed = first; seed < first + count; seed++) {
            run(seed);
        }
    }

    Overlaps.Count suspicions() {
        return suspicions;
    }

    Map<RestartSituation, Long> restarts() {
        return new EnumMap<>(restarts);
    }

    Map<WalLossOutcome, Long> walLosses() {
        return new EnumMap<>(walLosses);
    }

    PolicyCoverage.Counts policies() {
        return policies;
    }

    /** Returns the number of runs in which the logical consumer received WAL in more than one epoch. */
    long consumedAcrossEpochs() {
        return consumedAcrossEpochs;
    }

    private void run(long seed) {
        SimulationRun.Result end = SimulationRun.of(seed, parts);
        runs++;
        events += end.events();
        writes += end.writes();
        acknowledged += end.acknowledged();
        epochs += end.epochs();
        consumed += end.consumer().epochs() > 0 ? 1 : 0;
        consumedAcrossEpochs += end.consumer().epochs() > 1 ? 1 : 0;
        policies = policies.plus(end.policies());
        suspicions = suspicions.plus(end.suspicions());
        end.restarts().forEach((situation, count) -> restarts.merge(situation, count, Long::sum));
        end.walLoss().forEach(outcome -> walLosses.merge(outcome, 1L, Long::sum));
        if (end.violation().isPresent()) {
            throw new AssertionError(report(FaultShrinker.shrink(end, parts)));
        }
    }

    private String report(SimulationRun.Result end) {
        String faults = end.faults().stream().map(Fault::toString).collect(Collectors.joining("\n"));
        return "seed " + end.seed() + ": " + end.violation().orElseThrow()
                + "\n\nfaults needed to reproduce the violation:\n" + faults + "\n\nlast events:\n"
                + SimulationRun.trace(end.seed(), end.faults(), parts)
                + "\n\nto repeat the run with all faults: mvn -pl node-agent -am test -Dtest=SimulationTest -Dsimulation.seed="
                + end.seed() + " -Dsimulation.seeds=1 -Dsurefire.failIfNoSpecifiedTests=false";
    }

    private long elapsed() {
        return System.nanoTime() - startedAt;
    }

    @Override
    public String toString() {
        double seconds = elapsed() / 1e9;
        List<Object> figures =
                List.of(runs, seconds, runs / seconds * 60, events / seconds, epochs, writes, acknowledged);
        return String.format(
                        Locale.ROOT,
                        "%d runs in %.1f s (%.0f per minute, %.0f events per second), %d epochs, %d writes, %d acknowledged",
                        figures.toArray())
                + "; the logical consumer received WAL in " + consumed + " runs, in " + consumedAcrossEpochs
                + " from several epochs"
                + (parts.isEager() ? "; " + suspicions : "")
                + (restarts.isEmpty() ? "" : "; restarts: " + restarts)
                + (walLosses.isEmpty() ? "" : "; lost WAL: " + walLosses)
                + (parts.policyMode() == PolicyMode.UNCHANGED ? "" : "\n" + policies);
    }
}
