package io.quorate.agent.core.observation;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Says whether a data node can serve its data. A finding stays in the report while the server is down, because an election compares
 * the candidates with the last report of the failed primary.
 *
 * @param isChecked whether every database has been visited since the server started
 * @param defects the defects found, worst first
 * @param refuted the defects that other nodes report, and that this node has since checked and does not have
 * @param platform the properties of this host on which the data depends, and which PostgreSQL does not record. They are compared with
 *     those of the primary.
 */
public record Fitness(
        boolean isChecked, List<Defect> defects, Set<Defect.Key> refuted, Map<Defect.Key, String> platform) {

    /** A report carries only the worst defects, because it is sent twice a second. */
    public static final int MAX_DEFECTS = 20;

    public static final Fitness UNKNOWN = new Fitness(false, List.of(), Set.of(), Map.of());

    /** The result of the check. */
    public enum Verdict {
        FIT,
        UNFIT,
        UNKNOWN
    }

    public Fitness {
        defects = defects.stream()
                .distinct()
                .sorted(Defect.WORST_FIRST)
                .limit(MAX_DEFECTS)
                .toList();
        refuted = Set.copyOf(refuted);
        platform = Map.copyOf(platform);
    }

    public Verdict verdict() {
        if (!defects.isEmpty()) {
            return Verdict.UNFIT;
        }
        return isChecked ? Verdict.FIT : Verdict.UNKNOWN;
    }

    public boolean has(Defect.Key key) {
        return defects.stream().anyMatch(defect -> defect.key().equals(key));
    }

    public boolean has(Defect.Kind kind) {
        return defects.stream().anyMatch(defect -> defect.kind() == kind);
    }

    public Fitness and(List<Defect> more) {
        return new Fitness(
                isChecked, Stream.concat(defects.stream(), more.stream()).toList(), refuted, platform);
    }
}
