package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Vacancy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Compares the fitness of the nodes. Nodes visit their databases at different times, so the absence of a defect from a report proves
 * nothing. A defect therefore counts against a node only after another node has refuted it.
 *
 * @param primary the lease holder or, during an election, the last one
 * @param reports the last report of each member, however old, because the primary's is still needed when it has failed
 */
public record Unfitness(Optional<NodeId> primary, Map<NodeId, Fitness> reports) {

    public static Unfitness in(ClusterView view) {
        return in(view.state(), view.statuses());
    }

    public static Unfitness in(ClusterState state, Map<NodeId, SeenStatus> statuses) {
        Map<NodeId, Fitness> reports = new TreeMap<>();
        statuses.forEach((node, seen) -> seen.status()
                .remarks()
                .health()
                .filter(health -> state.members().containsKey(node))
                .map(HealthReport::fitness)
                .ifPresent(fitness -> reports.put(node, fitness)));
        return new Unfitness(
                state.lease().map(Lease::holder).or(() -> state.vacancy().map(Vacancy::lastHolder)), reports);
    }

    /** Returns a copy with the given report of one node. */
    public Unfitness with(NodeId node, Fitness fitness) {
        Map<NodeId, Fitness> all = new TreeMap<>(reports);
        all.put(node, fitness);
        return new Unfitness(primary, all);
    }

    /** Returns true if the node is less fit than the primary. Only this has consequences for roles and routing. */
    public boolean isLessFit(NodeId node) {
        return !beyondPrimary(node).isEmpty();
    }

    /** Returns true if the node is the primary, and lacks a volume although no other node does. */
    boolean isOnlyPrimaryWithoutVolume(NodeId node) {
        List<NodeId> lacking = reports.keySet().stream()
                .filter(each -> of(each).has(Defect.Kind.VOLUME))
                .toList();
        return primary.equals(Optional.of(node)) && lacking.equals(List.of(node));
    }

    /** Returns the defects by which the node is less fit than the primary, worst first. */
    public List<Defect> beyondPrimary(NodeId node) {
        return defects(node, defect -> isAvoidable(defect) && !isShared(defect));
    }

    /** Returns the defects of the node that another node is known not to have, worst first. The node may be the primary. */
    public List<Defect> avoidable(NodeId node) {
        return defects(node, this::isAvoidable);
    }

    /** Returns the defects of the node that the primary does not report, including those that no other node has checked yet. */
    public List<Defect> unshared(NodeId node) {
        return defects(node, defect -> !isShared(defect));
    }

    public List<Defect> all(NodeId node) {
        return defects(node, defect -> true);
    }

    /** Returns the selected defects that the node reports, followed by the differences between its platform and the primary's. */
    private List<Defect> defects(NodeId node, Predicate<Defect> counts) {
        List<Defect> reported = of(node).defects().stream().filter(counts).toList();
        Stream<Defect> further = differences(of(node), ofPrimary())
                .filter(difference -> reported.stream().map(Defect::key).noneMatch(difference.key()::equals));
        return Stream.concat(reported.stream(), further).toList();
    }

    private boolean isShared(Defect defect) {
        return ofPrimary().has(defect.key());
    }

    /** Returns true unless the verdict on a defect of the node still depends on another node's check. */
    public boolean isDecided(NodeId node) {
        return of(node).defects().stream().allMatch(defect -> isShared(defect) || isAvoidable(defect));
    }

    private boolean isAvoidable(Defect defect) {
        boolean isRefuted = reports.values().stream().anyMatch(other -> other.isFreeOf(defect.key()));
        // Every node checks its sessions and its volumes all the time, so those defects need no refutation.
        return isRefuted || defect.kind().stopsReads();
    }

    static Stream<Defect> differences(Fitness node, Fitness ofPrimary) {
        Map<Defect.Key, String> expected = ofPrimary.platform();
        return node.platform().entrySet().stream()
                .filter(own ->
                        !expected.getOrDefault(own.getKey(), own.getValue()).equals(own.getValue()))
                .map(own -> difference(own.getKey(), own.getValue(), expected.getOrDefault(own.getKey(), "")))
                .sorted(Defect.WORST_FIRST);
    }

    private static Defect difference(Defect.Key key, String own, String ofPrimary) {
        boolean isCollation = key.kind() == Defect.Kind.COLLATION;
        return new Defect(
                key.kind(),
                key.subject(),
                "",
                (isCollation ? "the version of collation " + key.subject() : "the " + key.subject()) + " is " + own
                        + " here and " + ofPrimary + " on the primary, so indexes may return wrong results",
                "use the same " + (isCollation ? "operating system version" : key.subject())
                        + " on all nodes; if the data was written on the other kind of host than the primary's, run REINDEX");
    }

    private Fitness ofPrimary() {
        return primary.map(this::of).orElse(Fitness.UNKNOWN);
    }

    public Fitness of(NodeId node) {
        return reports.getOrDefault(node, Fitness.UNKNOWN);
    }
}
