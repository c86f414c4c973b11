package io.quorate.chaos.check.append;

import io.quorate.chaos.check.Findings;
import io.quorate.chaos.check.append.Dependency.Kind;
import io.quorate.chaos.history.Attempt;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds and classifies dependency cycles, reporting the most severe one in each strongly connected component. A
 * component that contains an already reported one is skipped.
 */
final class CycleAnomalies {
    private static final int WRITES = Kind.OVERWRITTEN.bit();
    private static final int READS = WRITES | Kind.READ.bit();
    private static final int ITEMS = READS | Kind.READ_BEFORE.bit();
    private static final int MISSED = Kind.READ_BEFORE.bit() | Kind.SNAPSHOT_BEFORE.bit();
    private static final int TIME = Kind.REAL_TIME.bit();

    /**
     * A class of cycle, which has one edge of the kinds in {@code first} and all other edges of the kinds in
     * {@code rest}.
     */
    private record Level(Anomaly anomaly, int first, int rest) {}

    /** The classes of cycle, most severe first. */
    private static final List<Level> LEVELS = List.of(
            new Level(Anomaly.G0, WRITES, WRITES),
            new Level(Anomaly.G1C, Kind.READ.bit(), READS),
            new Level(Anomaly.G_SINGLE, MISSED, READS),
            new Level(Anomaly.G0_REALTIME, WRITES, WRITES | TIME),
            new Level(Anomaly.G1C_REALTIME, Kind.READ.bit(), READS | TIME),
            new Level(Anomaly.G_SINGLE_REALTIME, MISSED, READS | TIME),
            new Level(Anomaly.G2_ITEM, Kind.READ_BEFORE.bit(), ITEMS),
            new Level(Anomaly.G2_ITEM_REALTIME, Kind.READ_BEFORE.bit(), ITEMS | TIME));

    private final DependencyGraph graph;
    private final Findings findings;
    private final Set<Integer> reported = new HashSet<>();

    CycleAnomalies(DependencyGraph graph, Findings findings) {
        this.graph = graph;
        this.findings = findings;
    }

    void find() {
        LEVELS.forEach(this::find);
    }

    private void find(Level level) {
        for (List<Integer> component : StrongComponents.of(graph, level.first() | level.rest())) {
            if (component.stream().anyMatch(reported::contains)) {
                continue;
            }
            Optional<List<Dependency>> cycle = new CycleSearch(graph, component).shortest(level.first(), level.rest());
            cycle.ifPresent(steps -> {
                reported.addAll(component);
                report(level.anomaly(), steps);
            });
        }
    }

    private void report(Anomaly anomaly, List<Dependency> cycle) {
        List<String> steps = new ArrayList<>();
        for (int i = 0; i < cycle.size(); i++) {
            steps.add(String.format(cycle.get(i).why(), name(i), name((i + 1) % cycle.size())));
        }
        Attempt[] members =
                cycle.stream().map(step -> graph.transaction(step.from())).toArray(Attempt[]::new);
        findings.reportViolation(anomaly.label() + ": " + String.join("; ", steps), members);
    }

    private static String name(int position) {
        return "T" + (position + 1);
    }
}
