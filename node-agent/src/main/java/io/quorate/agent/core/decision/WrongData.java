package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.FitnessMemory;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.Switchover;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides whether this node would give wrong data. Each node judges itself from its own {@link FitnessMemory}, and reports the result as an
 * obstacle to its election, so the verdict does not depend on what a restarted coordinator has seen. A defect counts only if another
 * member is known not to have it. Otherwise no node could serve.
 *
 * @param reference the report of the host that writes the data, or that wrote it last
 * @param others the last known findings of the other data members
 */
public record WrongData(Fitness own, Fitness reference, List<Fitness> others) {

    public static WrongData of(NodeId self, ClusterState state, FitnessMemory memory) {
        Fitness reference = state.lease()
                .filter(lease -> memory.writer()
                        .map(last -> isOutdated(last, self, lease, state))
                        .orElse(true))
                .map(lease -> memory.of(lease.holder()))
                .or(() -> memory.writer().map(FitnessMemory.Writer::fitness))
                .orElse(Fitness.UNKNOWN);
        return new WrongData(
                memory.of(self),
                reference,
                memory.hosts().keySet().stream()
                        .filter(node -> !node.equals(self))
                        .map(memory::of)
                        .toList());
    }

    /**
     * Returns true if the lease holder is the reference instead of the remembered writer. A standby may have been down when that writer was
     * replaced. The present holder has then been compared with the replacement by its own agent.
     */
    private static boolean isOutdated(FitnessMemory.Writer last, NodeId self, Lease lease, ClusterState state) {
        return replaces(lease.holder(), lease.epoch(), lease.fields(), last)
                || (!lease.holder().equals(self)
                        && state.history().stream()
                                .anyMatch(missed -> replaces(missed.holder(), missed.epoch(), missed.fields(), last)));
    }

    /**
     * Returns true if the lease holder was chosen with its present platform, and has not accepted writes yet. No automatic switchover has
     * an excluded target. The other nodes thus close before the first write, and the choice does not cover a later change of the host.
     */
    private static boolean replaces(NodeId holder, Epoch epoch, ReasonFields grant, FitnessMemory.Writer last) {
        boolean isOther = !holder.equals(last.node());
        return last.epoch() < epoch.number()
                && switch (grant.cause()) {
                    case FORCED_FAILOVER, RESTORE, BOOTSTRAP, ADOPTION -> true;
                    case SWITCHOVER -> isOther;
                    // See needsOnlyConsent. An election also ends a switchover whose target was slow.
                    case LEASE_RELEASED, LEASE_EXPIRED, NO_LEASE_HOLDER, RESTART, UNKNOWN ->
                        isOther && grant.has(Flag.REQUESTED);
                };
    }

    /** Returns the worst defect with which this node would be a worse primary than the last one. */
    public Optional<Defect> asPrimary() {
        Stream<Defect> differences = Unfitness.differences(own, reference)
                .filter(defect -> isAnyOther(other -> hasSameValue(other, reference, defect.key())));
        Stream<Defect> defects = own.defects().stream()
                .filter(defect -> !reference.has(defect.key()) && isAvoidable(defect.key()))
                .filter(defect ->
                        defect.kind() != Defect.Kind.COLLATION || !hasSameValue(own, reference, defect.key()));
        return Stream.concat(differences, defects).min(Defect.WORST_FIRST);
    }

    /** Returns the worst defect that would exclude this node if a member were still like the last primary. */
    public Optional<Defect> sinceLastWrite() {
        return new WrongData(own, reference, List.of(reference)).asPrimary();
    }

    /**
     * Returns true if this node must serve no reads as a standby. With the primary's sort order it may be promoted, but its indexes are
     * wrong until it has replayed their rebuild. A server that is already open stays so if all nodes have that order, because it notices
     * the end of the rebuild later than the primary does.
     */
    public boolean asStandby(boolean isOpen) {
        return asPrimary().isPresent()
                || own.defects().stream()
                        .filter(defect -> defect.kind() == Defect.Kind.COLLATION)
                        .map(Defect::key)
                        .anyMatch(key -> isAvoidable(key)
                                || (!isOpen && hasSameValue(own, reference, key) && !reference.has(key)));
    }

    /** A node with the same version of a collation differs from this one only in how much WAL it has replayed. */
    private boolean isAvoidable(Defect.Key key) {
        return isAnyOther(other ->
                other.isFreeOf(key) && (key.kind() != Defect.Kind.COLLATION || !hasSameValue(own, other, key)));
    }

    private boolean isAnyOther(Predicate<Fitness> condition) {
        return others.stream().anyMatch(condition);
    }

    private static boolean hasSameValue(Fitness one, Fitness other, Defect.Key key) {
        return one.platform().containsKey(key)
                && Objects.equals(one.platform().get(key), other.platform().get(key));
    }

    /** Returns the reason that this node reports for not being elected, if it would give wrong data. */
    public static Optional<Remark> remark(NodeView view) {
        String hint = RecoverySkip.applies(view) ? " (restart its agent after the repair)" : "";
        return view.memory()
                .exclusion()
                .fromElection()
                .map(defect -> ProblemCode.UNFIT_EXCLUDED.remark(
                        "would give wrong data, so it rejects clients and is not elected" + hint + ": "
                                + defect.cause()));
    }

    /** Returns the obstacle for such a remark. A pending switchover to the node has already passed the check for it. */
    static Optional<Obstacle> obstacle(ClusterState state, NodeId node, Remark reason) {
        boolean isAccepted = state.switchover()
                .filter(pending -> pending.kind() == Switchover.Kind.SWITCHOVER
                        && pending.to().equals(node))
                .isPresent();
        return isAccepted
                ? Optional.empty()
                : Optional.of(Obstacle.waivable("would give wrong data", node + " " + reason.text())
                        .alsoReportedAs(ProblemCode.UNFIT_EXCLUDED));
    }

    /**
     * Returns true if only its exclusion keeps an operator's choice from winning an ordinary election. It then gets the lease with the
     * evidence of one, so that the history shows that no commit was lost. A former primary needs a forced failover, because it could not
     * distinguish that election from one that ends its own failed switchover.
     */
    static boolean needsOnlyConsent(ClusterView view, Candidacy candidacy, Promise chosen) {
        List<Obstacle> obstacles = candidacy.obstacles().getOrDefault(chosen.node(), List.of());
        return !obstacles.isEmpty()
                && obstacles.stream().allMatch(WrongData::isObstacle)
                && candidacy.dataLossObstacle(chosen).isEmpty()
                && !Eligibility.wasLastHolder(view, chosen.node())
                && view.state()
                        .sync()
                        .filter(last -> last.holder().equals(chosen.node()))
                        .isEmpty();
    }

    public static boolean isObstacle(Obstacle obstacle) {
        return obstacle.reportedAs().equals(Optional.of(ProblemCode.UNFIT_EXCLUDED));
    }

    /**
     * Returns the advice for a blocked election, if an excluded node could end it. A node that may lack commits is named only if there is
     * no candidate, whose own advice would otherwise apply.
     */
    public static Optional<Hint> electionHint(ClusterView view) {
        Candidacy candidacy = Candidacy.of(view);
        return candidacy.promises().stream()
                .filter(promise -> view.fresh(promise.node())
                        .filter(NodeStatus::isExcluded)
                        .isPresent())
                .filter(promise -> candidacy.obstacles().getOrDefault(promise.node(), List.of()).stream()
                        .allMatch(Obstacle::isWaivable))
                .max(Comparator.comparing(Promise::position, view.state().walHistory()::compare)
                        .thenComparing(Promise::node, Comparator.reverseOrder()))
                .filter(best -> candidacy.dataLossObstacle(best).isEmpty()
                        || candidacy.candidates().isEmpty())
                .map(best -> hint(best.node(), loss(candidacy, best)));
    }

    private static String loss(Candidacy candidacy, Promise best) {
        if (candidacy.dataLossObstacle(best).isPresent()) {
            return "which accepts the loss of any commits that this node lacks";
        }
        return candidacy.state().activeSettings().isAsync()
                ? "which loses no more commits than an automatic failover could"
                : "which loses no commit";
    }

    private static Hint hint(NodeId node, String loss) {
        String failover = "clusterctl failover --to " + node;
        return Hint.of(
                "start any data node that is down, or repair the defect of " + node + "; otherwise run '" + failover
                        + "', " + loss
                        + ". Keep the applications stopped until you have done the repair that the status"
                        + " then shows, such as REINDEX",
                failover);
    }
}
