package io.quorate.agent.postgres.fitness;

import io.quorate.agent.core.observation.Defect;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tracks the defects that other nodes report, so that this node checks each of them once. This class is not thread-safe. */
final class OtherNodesDefects {

    private static final Set<Defect.Kind> REFUTABLE = Set.of(
            Defect.Kind.DATABASE,
            Defect.Kind.LIBRARY,
            Defect.Kind.LOCALE,
            Defect.Kind.COLLATION,
            Defect.Kind.TIME_ZONE);

    private record Report(Defect.Key key, String database) {}

    /** The first pass whose results are newer than each report. */
    private Map<Report, Long> firstPass = Map.of();

    /** Replaces the reports, and returns true if they have changed. */
    boolean update(List<Defect> reported, long nextPass) {
        Map<Report, Long> current = new HashMap<>();
        reported.stream()
                .filter(defect -> REFUTABLE.contains(defect.kind()))
                .map(defect -> new Report(defect.key(), defect.database()))
                .forEach(report -> current.put(report, firstPass.getOrDefault(report, nextPass)));
        boolean hasChanged = !current.equals(firstPass);
        firstPass = current;
        return hasChanged;
    }

    boolean awaitsVisitTo(DatabaseState state) {
        return firstPass.entrySet().stream()
                .anyMatch(entry ->
                        entry.getKey().database().equals(state.database().name())
                                && !state.isConcludedSince(entry.getValue()));
    }

    /**
     * Returns the defects that name no database, or whose database has been visited since the report and the given pass. A defect that
     * has been refuted stays checked, even if its report now names another database.
     */
    List<Defect.Key> checkedIn(Collection<DatabaseState> states, long earliestPass, Set<Defect.Key> refuted) {
        return firstPass.entrySet().stream()
                .filter(entry -> entry.getKey().database().isEmpty()
                        || refuted.contains(entry.getKey().key())
                        || states.stream()
                                .anyMatch(state -> state.database()
                                                .name()
                                                .equals(entry.getKey().database())
                                        && state.isConcludedSince(Math.max(earliestPass, entry.getValue()))))
                .map(entry -> entry.getKey().key())
                .toList();
    }
}
