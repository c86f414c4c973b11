package io.quorate.agent.core.observation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says whether a data node can serve its data. A finding stays in the report while the server is down, because an election compares
 * the candidates with the last report of the failed primary.
 *
 * @param isChecked whether every database has been visited since the server started
 * @param defects the defects found, worst first
 * @param refuted the defects that other nodes report, and that this node has since checked and does not have
 * @param platform the properties of this host on which the data depends: its architecture and the versions of the collations in use,
 *     which are compared with those of the primary, and the time zones and tablespaces in use that are {@link #PRESENT}
 * @param usedIn a database that uses each collation of the platform, so that a starting node need not visit all of them
 */
public record Fitness(
        boolean isChecked,
        List<Defect> defects,
        Set<Defect.Key> refuted,
        Map<Defect.Key, String> platform,
        Map<Defect.Key, String> usedIn) {

    public static final String PRESENT = "present";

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
        usedIn = Map.copyOf(usedIn);
    }

    public Fitness(boolean isChecked, List<Defect> defects, Set<Defect.Key> refuted, Map<Defect.Key, String> platform) {
        this(isChecked, defects, refuted, platform, Map.of());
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

    /** Returns true if this node is known not to have the defect. Its absence from the report would prove nothing. */
    public boolean isFreeOf(Defect.Key key) {
        return !has(key) && (refuted.contains(key) || PRESENT.equals(platform.get(key)));
    }

    public Fitness and(List<Defect> more) {
        return new Fitness(
                isChecked, Stream.concat(defects.stream(), more.stream()).toList(), refuted, platform, usedIn);
    }

    /** Returns a copy with more properties of the platform. */
    public Fitness and(Map<Defect.Key, String> more) {
        return new Fitness(isChecked, defects, refuted, union(platform, more), usedIn);
    }

    public Fitness unchecked() {
        return new Fitness(false, defects, refuted, platform, usedIn);
    }

    /**
     * Returns the findings about wrong data in this report, completed with those of an earlier report that the node has not checked
     * again. A restarted agent begins with an empty report, which must not count as a repair.
     */
    Fitness completedWith(Fitness earlier) {
        Fitness rest = isChecked ? UNKNOWN : earlier;
        boolean hasAskedServer = platform.keySet().stream().anyMatch(key -> key.kind() != Defect.Kind.VOLUME);
        Predicate<Defect.Key> isPending = key ->
                !platform.containsKey(key) && !has(key) && (!hasAskedServer || key.kind() == Defect.Kind.COLLATION);
        return new Fitness(
                false,
                Stream.concat(defects.stream(), rest.defects.stream().filter(defect -> isPending.test(defect.key())))
                        .filter(defect -> defect.kind().canGiveWrongData())
                        .toList(),
                Stream.concat(refuted.stream(), rest.refuted.stream().filter(isPending))
                        .filter(key -> key.kind().canGiveWrongData())
                        .collect(Collectors.toSet()),
                union(rest.platform, platform),
                union(rest.usedIn, usedIn));
    }

    private static Map<Defect.Key, String> union(Map<Defect.Key, String> older, Map<Defect.Key, String> newer) {
        Map<Defect.Key, String> all = new HashMap<>(older);
        all.putAll(newer);
        return all;
    }
}
