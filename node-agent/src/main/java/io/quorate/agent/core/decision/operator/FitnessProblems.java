package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.common.ProblemSeverity;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reports the nodes that cannot serve all their data. This class has no side effects. */
final class FitnessProblems {

    private FitnessProblems() {}

    static Stream<Finding> find(ClusterView view) {
        Unfitness unfitness = Unfitness.in(view);
        List<NodeId> nodes = view.dataMembersExcept(Optional.empty()).stream()
                .map(Member::id)
                .filter(node -> view.isReachable(node) && !view.state().isInMaintenance(node))
                .toList();
        Optional<NodeId> primary = unfitness.primary().filter(nodes::contains);
        Stream<Finding> ofPrimary = primary.stream()
                .flatMap(node -> unfitness.all(node).stream()
                        // A health condition already reports that the primary refuses clients.
                        .filter(defect -> defect.kind() != Defect.Kind.SESSIONS)
                        .map(defect -> unfitness.avoidable(node).contains(defect)
                                ? ofPrimary(view, unfitness, node, defect)
                                : shared(unfitness, nodes, defect)));
        Stream<Finding> ofStandbys = nodes.stream()
                .flatMap(node -> (primary.isEmpty() ? unfitness.all(node) : unfitness.unshared(node))
                        .stream().map(defect -> of(node, "the node cannot serve all its data: ", defect)));
        return Stream.concat(ofPrimary, ofStandbys);
    }

    /** Describes why the standby is no target for a switchover, if it is less fit than the primary. */
    static Optional<String> ofTarget(ClusterView view, NodeId node) {
        return Unfitness.in(view).beyondPrimary(node).stream()
                .findFirst()
                .map(defect -> node + " cannot serve all its data: " + defect.cause() + "; " + defect.repair())
                .or(() -> exclusion(view, node));
    }

    /** Describes why the node would give wrong data, if it reports that. */
    static Optional<String> exclusion(ClusterView view, NodeId node) {
        return view.fresh(node)
                .filter(NodeStatus::isExcluded)
                .flatMap(NodeStatus::notElectable)
                .map(reason -> node + " " + reason.text());
    }

    /** Reports a standby that would give wrong data. Without a primary, the problem of the cluster has the command that promotes it. */
    static Finding ofExcluded(ClusterView view, NodeId node, Remark reason) {
        String switchover = "clusterctl switchover --to " + node + " --accept-unfit";
        return Finding.of(node, reason)
                .preferring(view.primary()
                        .map(_ -> Hint.of(
                                "repair the defect of " + node + "; to move the cluster to this kind of host, see"
                                        + " repair/unfit-node.md in the manual, and run '" + switchover
                                        + "', which loses no commit",
                                switchover)));
    }

    private static Finding of(NodeId node, String introduction, Defect defect) {
        return Finding.of(node, code(defect), introduction + defect.cause()).withAdvice(defect.repair());
    }

    private static Finding ofPrimary(ClusterView view, Unfitness unfitness, NodeId primary, Defect defect) {
        Finding finding = of(primary, "the primary cannot serve all its data: ", defect)
                .withSeverity(ProblemSeverity.WRITES_WAIT);
        Optional<String> switchover = view.promotableExcept(Optional.of(primary)).stream()
                .sorted(SwitchoverPreflight.byRank(view))
                .map(Member::id)
                .filter(node -> unfitness.all(node).isEmpty())
                .filter(node -> SwitchoverPreflight.check(view, Optional.of(node)) instanceof Preflight.Ready)
                .findFirst()
                .map(node -> "clusterctl switchover --to " + node);
        return finding.preferring(switchover.map(line -> Hint.of(defect.repair() + "; or run '" + line + "'", line)));
    }

    /** Reports a defect of the primary once, with all nodes that have it. A new sort order is critical, because no query fails for it. */
    private static Finding shared(Unfitness unfitness, List<NodeId> nodes, Defect defect) {
        List<NodeId> affected = nodes.stream()
                .filter(node -> unfitness.all(node).stream().map(Defect::key).anyMatch(defect.key()::equals))
                .toList();
        return Finding.ofCluster(code(defect), "on " + Wording.list(affected) + ", " + defect.cause())
                .withSeverity(
                        defect.kind() == Defect.Kind.COLLATION ? ProblemSeverity.WRITES_WAIT : ProblemSeverity.ADVICE)
                .withHint(Hint.of(defect.repair()));
    }

    private static ProblemCode code(Defect defect) {
        return switch (defect.kind()) {
            case SESSIONS -> ProblemCode.UNFIT_SESSIONS;
            case VOLUME -> ProblemCode.UNFIT_VOLUME;
            case DATABASE -> ProblemCode.UNFIT_DATABASE;
            case LIBRARY -> ProblemCode.UNFIT_LIBRARY;
            case LOCALE -> ProblemCode.UNFIT_LOCALE;
            case COLLATION -> ProblemCode.UNFIT_COLLATION;
            case ARCHITECTURE -> ProblemCode.UNFIT_ARCHITECTURE;
            case TIME_ZONE -> ProblemCode.UNFIT_TIME_ZONE;
        };
    }
}
