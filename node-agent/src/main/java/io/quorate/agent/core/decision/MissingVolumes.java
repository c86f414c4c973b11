package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.VolumeState;
import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.common.PromotionCause;
import io.quorate.common.Remark;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Describes the nodes that lack a volume. This class has no side effects. */
public final class MissingVolumes {
    private MissingVolumes() {}

    /** Returns why a node that waits for a volume cannot be elected. Its server is down, so it makes no promise. */
    static Remark obstacle(VolumeState volumes) {
        return ProblemCode.VOLUME_MISSING.remark(
                "is waiting for a volume to be mounted at " + String.join(" and at ", volumes.unmounted()));
    }

    /**
     * Returns why only an operator may make this node the primary, if its disk was replaced by an empty one. Its WAL would
     * overwrite the pages of the nodes that still have the tables. A node whose state is unknown may have them.
     */
    public static Optional<Remark> loss(NodeView view) {
        ServerObservation server = view.server();
        if (!server.volumes().isReplaced() || server.process().isPrimary() || isChosenByOperator(view)) {
            return Optional.empty();
        }
        ClusterView cluster = new ClusterView(view.state(), view.others(), SeenStatus.FRESH);
        boolean mayExistElsewhere = cluster.dataMembersExcept(Optional.of(view.self())).stream()
                .map(member -> currentReport(cluster, member.id()))
                .anyMatch(report -> report.filter(
                                status -> lacksAll(status, server.volumes().replaced()))
                        .isEmpty());
        return mayExistElsewhere
                ? Optional.of(ProblemCode.UNFIT_VOLUME.remark(
                        "has lost the contents of a volume, which another node may still have"))
                : Optional.empty();
    }

    /**
     * Returns the node's report, unless the node may have finished a clone since. The last primary cannot have done so, and its report is
     * needed for a failover in a cluster in which no node has the volume.
     */
    private static Optional<NodeStatus> currentReport(ClusterView view, NodeId node) {
        List<Promotion> history = view.state().history();
        boolean isLastPrimary = !history.isEmpty() && history.getLast().holder().equals(node);
        return isLastPrimary ? view.seen(node).map(SeenStatus::status) : view.fresh(node);
    }

    /** Returns true if the node is known to have none of the directories. A node in an unfinished rewind still has them. */
    private static boolean lacksAll(NodeStatus status, List<String> directories) {
        boolean hasNoData =
                status.dataDirectory() == DataDirectory.EMPTY && awaited(status).isEmpty();
        return hasNoData || losses(status).containsAll(directories);
    }

    /**
     * Returns true if an operator chose this node with its present disks. A lease can outlast the replacement of a disk, so after the
     * promotion the choice applies only while the agent that saw the server as the primary keeps running.
     */
    private static boolean isChosenByOperator(NodeView view) {
        boolean isRestored = view.state()
                .lease()
                .filter(lease ->
                        lease.holder().equals(view.self()) && lease.fields().cause() == PromotionCause.RESTORE)
                .isPresent();
        boolean hasSameDisks = view.state().primary().isEmpty()
                || view.memory().servedEpoch().equals(Optional.of(view.state().lastEpoch()));
        return hasSameDisks && (isRestored || LostWal.isAccepted(view));
    }

    /** Returns true if the first node may have a volume that the second has lost, and lacks no other. */
    private static boolean mayHaveMore(NodeStatus status, NodeStatus other) {
        Set<String> own = losses(status);
        boolean lacksLess =
                own.isEmpty() ? !reportsLoss(status) : losses(other).containsAll(own) && !own.equals(losses(other));
        return awaited(status).isPresent() || (status.dataDirectory() != DataDirectory.EMPTY && lacksLess);
    }

    /** Returns {@link Defect#lost} for each missing volume of the node. */
    private static Set<String> losses(NodeStatus status) {
        return status.remarks().health().stream()
                .flatMap(report -> report.fitness().defects().stream())
                .filter(defect -> defect.kind() == Defect.Kind.VOLUME)
                .map(Defect::lost)
                .collect(Collectors.toSet());
    }

    /** Returns true if the remark is a result of {@link #loss}. */
    static boolean isLoss(Remark remark) {
        return remark.code() == ProblemCode.UNFIT_VOLUME;
    }

    /**
     * Returns the advice for a blocked election, if a node that reports a {@link #loss} has made a promise. A node that may have the
     * volume is recommended first, even if it lacks WAL.
     */
    public static Optional<Hint> lossHint(ClusterView view) {
        Candidacy candidacy = Candidacy.of(view);
        return best(candidacy, reachable(view, MissingVolumes::reportsLoss))
                .flatMap(view::fresh)
                .map(lastResort -> {
                    List<NodeId> fuller = reachable(view, status -> mayHaveMore(status, lastResort));
                    return best(candidacy, fuller)
                            .map(node -> continueWithVolume(failoverTo(node)))
                            .orElseGet(() -> continueWithoutVolume(failoverTo(lastResort.node()), fuller));
                });
    }

    private static String failoverTo(NodeId node) {
        return "clusterctl failover --to " + node;
    }

    private static Hint continueWithVolume(String failover) {
        return Hint.of(
                "start any data node that is down; otherwise run '" + failover
                        + "', which accepts the loss of any commits that this node lacks. A failover to a node with an empty"
                        + " disk would lose the tables on that volume",
                failover);
    }

    private static Hint continueWithoutVolume(String failover, List<NodeId> complete) {
        String first = complete.isEmpty()
                ? "start any data node that is down, because it may have the contents of that volume"
                : Wording.list(complete)
                        + " may have the contents of that volume, so first see what prevents an election there";
        return Hint.of(first + "; otherwise run '" + failover + "' to continue without them", failover);
    }

    /** Returns the node with the most WAL among those of the given nodes that an operator can choose. */
    private static Optional<NodeId> best(Candidacy candidacy, List<NodeId> nodes) {
        return candidacy.promises().stream()
                .filter(promise -> nodes.contains(promise.node()))
                .filter(promise -> candidacy.obstacles().getOrDefault(promise.node(), List.of()).stream()
                        .allMatch(Obstacle::isWaivable))
                .max(Comparator.comparing(Promise::position, candidacy.state().walHistory()::compare))
                .map(Promise::node);
    }

    private static List<NodeId> reachable(ClusterView view, Predicate<NodeStatus> condition) {
        return view.dataMembersExcept(Optional.empty()).stream()
                .flatMap(member -> view.fresh(member.id()).stream())
                .filter(condition)
                .map(NodeStatus::node)
                .toList();
    }

    private static boolean reportsLoss(NodeStatus status) {
        return status.notElectable().filter(MissingVolumes::isLoss).isPresent();
    }

    /**
     * Returns true if the remark is a {@link #loss} that the status already shows as a defect of the node. A defect that the node shares
     * with a running primary is shown only as advice, which does not say that the node cannot be elected.
     */
    public static boolean isShownAsDefect(ClusterView view, NodeStatus status, Remark remark) {
        return isLoss(remark)
                && lacksVolume(status)
                && view.primary()
                        .flatMap(view::fresh)
                        .filter(MissingVolumes::lacksVolume)
                        .isEmpty();
    }

    /** Returns a sentence that names the node and its mount points, if the node waits for a volume. */
    public static Optional<String> awaited(NodeStatus status) {
        return status.notElectable()
                .filter(reason -> reason.code() == ProblemCode.VOLUME_MISSING)
                .map(reason -> status.node() + " " + reason.text());
    }

    /** Returns true if the node reports that a part of its data is missing, whether or not its server is running. */
    public static boolean lacksVolume(NodeStatus status) {
        return !losses(status).isEmpty();
    }

    /**
     * Returns the advice for a blocked election, if a node that could take part in it waits for a volume.
     *
     * @param otherwise the advice for an election without those nodes
     */
    public static Optional<Hint> electionHint(ClusterView view, Hint otherwise) {
        List<String> waiting = view.promotableExcept(Optional.empty()).stream()
                .flatMap(member -> view.fresh(member.id()).flatMap(MissingVolumes::awaited).stream())
                .toList();
        if (waiting.isEmpty()) {
            return Optional.empty();
        }
        String text =
                String.join("; ", waiting) + ": mount it, and the election continues by itself. If the volume is lost"
                        + ", see repair/missing-volume.md in the manual"
                        + (otherwise.text().isEmpty() ? "" : ". Without that node: " + otherwise.text());
        return Optional.of(new Hint(Hint.Kind.OTHER, text, otherwise.commands()));
    }
}
