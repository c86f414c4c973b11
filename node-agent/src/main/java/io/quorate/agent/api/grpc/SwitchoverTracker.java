package io.quorate.agent.api.grpc;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.FinishedSwitchover;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Vacancy;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Derives the phases of one switchover from successive views of the cluster. Each phase is reported once, and a phase
 * that fell between two views is reported together with the next one. This class is confined to one thread and uses no
 * clock or I/O.
 */
final class SwitchoverTracker {
    private enum Step {
        RELEASED,
        GRANTED,
        PROMOTED,
        FOLLOWING
    }

    private final Switchover switchover;
    private final Epoch before;
    private final Set<Step> reported = EnumSet.noneOf(Step.class);
    private String lastOperation = "";
    private boolean hasLeaseExpired;

    /**
     * Creates a tracker for one switchover.
     *
     * @param before the epoch of the last grant when the switchover started
     */
    SwitchoverTracker(Switchover switchover, Epoch before) {
        this.switchover = switchover;
        this.before = before;
    }

    /** Returns the phases that have been reached since the previous view. */
    List<Phase> read(ClusterView view) {
        List<Phase> phases = new ArrayList<>();
        stopping(view).ifPresent(phases::add);
        hasLeaseExpired |= switchover.kind() == Switchover.Kind.SWITCHOVER
                && view.state()
                        .vacancy()
                        .filter(vacancy -> vacancy.epoch().equals(before) && !vacancy.wasReleasedByHolder())
                        .isPresent();
        addOnce(Step.RELEASED, released(view), phases);
        addOnce(Step.GRANTED, granted(view), phases);
        addOnce(Step.PROMOTED, promoted(view), phases);
        addOnce(Step.FOLLOWING, following(view), phases);
        return phases;
    }

    /** Returns the result of the switchover, or empty while it is still in progress. */
    Optional<FinishedSwitchover> result(ClusterView view) {
        return view.state().lastSwitchover().filter(last -> last.switchover().id() == switchover.id());
    }

    /**
     * Describes the result. It adds that the lease expired where necessary, because an old primary that could not renew
     * its lease often could not record that reason either.
     */
    String outcome(FinishedSwitchover result) {
        return hasLeaseExpired && !LegacyText.hasLeaseExpired(result.detail())
                ? result.detail() + "; the lease of "
                        + switchover.from().map(NodeId::name).orElse("the primary")
                        + LegacyText.LEASE_EXPIRED_IN_SWITCHOVER
                : result.detail();
    }

    /**
     * Returns the primary after the switchover has finished. A fenced old primary is excluded, because the Raft log
     * still names it for a few seconds after its lease has expired locally.
     */
    Optional<NodeId> primaryAfter(ClusterView view, FinishedSwitchover result) {
        boolean isFenced = LegacyText.hasLeaseExpired(result.detail());
        return primary(view).filter(node -> !(isFenced && isHeldAsBefore(view, node)));
    }

    /** Returns true if a later switchover has finished, so that the result of this one is no longer recorded. */
    boolean isSuperseded(ClusterView view) {
        return view.state()
                .lastSwitchover()
                .filter(last -> last.switchover().id() > switchover.id())
                .isPresent();
    }

    /** Returns the node that holds the lease and has been promoted. */
    static Optional<NodeId> primary(ClusterView view) {
        return view.state().primary().map(Promotion::holder);
    }

    private void addOnce(Step step, Optional<Phase> phase, List<Phase> phases) {
        if (phase.isPresent() && reported.add(step)) {
            phases.add(phase.get());
        }
    }

    /**
     * Returns the old primary's current operation as a phase, if that node still holds the lease and the operation has
     * changed.
     */
    private Optional<Phase> stopping(ClusterView view) {
        Optional<NodeId> old = switchover.from().filter(from -> isHeldAsBefore(view, from));
        String operation = old.flatMap(view::fresh)
                .flatMap(NodeStatus::operation)
                .map(Operation::text)
                .orElse("");
        if (operation.isEmpty() || operation.equals(lastOperation)) {
            return Optional.empty();
        }
        lastOperation = operation;
        return Optional.of(new Phase("stopping", old.orElseThrow() + ": " + operation));
    }

    private boolean isHeldAsBefore(ClusterView view, NodeId node) {
        return view.state()
                .lease()
                .filter(lease -> lease.isHeldBy(node, before))
                .isPresent();
    }

    private Optional<Phase> released(ClusterView view) {
        Optional<Vacancy> vacancy =
                view.state().vacancy().filter(last -> last.epoch().equals(before));
        if (vacancy.isPresent()) {
            return Optional.of(new Phase("released", describe(vacancy.get())));
        }
        boolean hasEnded =
                switchover.from().isPresent() && view.state().lastEpoch().compareTo(before) > 0;
        return hasEnded
                ? Optional.of(new Phase("released", "the lease of epoch " + before + " has ended"))
                : Optional.empty();
    }

    private static String describe(Vacancy vacancy) {
        String end = vacancy.position()
                .map(position -> vacancy.positionIsFinal()
                        ? ", its WAL ends at " + position
                        : ", its last known WAL position is " + position)
                .orElse("");
        return vacancy.lastHolder() + (vacancy.wasReleasedByHolder() ? " released" : " failed to renew")
                + " the lease of epoch " + vacancy.epoch() + end;
    }

    private Optional<Phase> granted(ClusterView view) {
        return newLease(view)
                .map(lease -> new Phase(
                        "granted", "the lease of epoch " + lease.epoch() + " was granted to " + lease.holder()));
    }

    private Optional<Phase> promoted(ClusterView view) {
        return view.state()
                .primary()
                .filter(promotion -> promotion.epoch().compareTo(before) > 0)
                .map(promotion -> new Phase(
                        "promoted",
                        promotion.holder() + " was promoted to timeline " + promotion.timeline() + " at "
                                + promotion.forkLsn()));
    }

    private Optional<Phase> following(ClusterView view) {
        Optional<NodeId> primary = reported.contains(Step.PROMOTED) ? primary(view) : Optional.empty();
        if (primary.isEmpty() || switchover.from().equals(primary)) {
            return Optional.empty();
        }
        return switchover
                .from()
                .flatMap(view::fresh)
                .filter(status -> status.role() == NodeRole.STANDBY
                        && status.state() == NodeState.STREAMING
                        && status.upstream().equals(primary))
                .map(status -> new Phase("following", status.node() + " is streaming from " + primary.get()));
    }

    private Optional<Lease> newLease(ClusterView view) {
        return view.state().lease().filter(lease -> lease.epoch().compareTo(before) > 0);
    }
}
