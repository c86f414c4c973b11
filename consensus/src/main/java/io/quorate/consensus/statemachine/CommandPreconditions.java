package io.quorate.consensus.statemachine;

import io.quorate.common.LegacyText;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * Checks the preconditions that several commands share. Each check returns the reason for rejecting the command, or
 * empty if the precondition holds.
 */
final class CommandPreconditions {
    private CommandPreconditions() {}

    /**
     * Checks that there is a lease (NO_LEASE), that the node holds it (NOT_THE_HOLDER), and that it has the given epoch
     * (STALE_EPOCH).
     */
    static Optional<Rejection> holdsLease(ClusterState state, NodeId node, Epoch epoch) {
        if (state.lease().isEmpty()) {
            return refuse(Code.NO_LEASE, "no node holds the lease; the last epoch was " + state.lastEpoch());
        }
        Lease lease = state.lease().get();
        if (!lease.holder().equals(node)) {
            return refuse(Code.NOT_THE_HOLDER, lease.holder() + " holds the lease, not " + node);
        }
        if (!lease.epoch().equals(epoch)) {
            return refuse(Code.STALE_EPOCH, "the current lease has epoch " + lease.epoch() + ", not " + epoch);
        }
        return Optional.empty();
    }

    /** Checks that the node is a member (UNKNOWN_MEMBER) and runs PostgreSQL (NOT_A_DATA_MEMBER). */
    static Optional<Rejection> isDataMember(ClusterState state, NodeId node) {
        Member member = state.members().get(node);
        if (member == null) {
            return refuse(
                    Code.UNKNOWN_MEMBER,
                    node + " is not a cluster member; the members are "
                            + state.members().keySet());
        }
        return member.isData()
                ? Optional.empty()
                : refuse(Code.NOT_A_DATA_MEMBER, node + " is a witness and does not run PostgreSQL");
    }

    /** Checks that the cluster is not paused (PAUSED). A cluster that is still resuming counts as paused. */
    static Optional<Rejection> isRunning(ClusterState state) {
        return switch (state.pause().kind()) {
            case RUNNING -> Optional.empty();
            case PAUSED -> refuse(Code.PAUSED, "the cluster is paused");
            case RESUMING ->
                refuse(Code.PAUSED, "the lease holder has not renewed the lease since the cluster was resumed");
        };
    }

    /** Works like {@link #isRunning}, but also accepts the election of a switchover in a pause. */
    static Optional<Rejection> leaseIsNotPaused(ClusterState state) {
        return state.isLeasePaused() ? isRunning(state) : Optional.empty();
    }

    /** Checks that no switchover is pending (SWITCHOVER_PENDING) and the lease holder is not suspected (LEASE_IS_DOUBTED). */
    static Optional<Rejection> keepsPrimary(ClusterState state) {
        if (state.switchover().isPresent()) {
            return refuse(
                    Code.SWITCHOVER_PENDING,
                    LegacyText.switchoverPending(state.switchover().get().id()));
        }
        return state.suspectedAtRenewal().isEmpty()
                ? Optional.empty()
                : refuse(
                        Code.LEASE_IS_DOUBTED,
                        LegacyText.SUSPECTED + ", and an election is in progress: try again in a few seconds");
    }

    static Optional<Rejection> refuse(Code code, String detail) {
        return Optional.of(new Rejection(code, detail));
    }

    static Transition refused(ClusterState state, Rejection reason) {
        return new Transition(state, Optional.of(reason));
    }

    /** Checks that the node runs PostgreSQL and is not a read replica (UNKNOWN_MEMBER, NOT_A_DATA_MEMBER). */
    static Optional<Rejection> isPromotable(ClusterState state, NodeId node) {
        return state.layout().placementOf(node).isVoter()
                ? isDataMember(state, node)
                : refuse(Code.NOT_A_DATA_MEMBER, node + " is a non-voting replica and is never promoted");
    }

    /**
     * Applies a change of the members or the policy, unless the result cannot work (TOPOLOGY_NOT_VALID). A conflict that a
     * quorum recovery has left does not prevent the changes that repair it.
     */
    static Transition ifLayoutWorks(ClusterState before, ClusterState after) {
        List<String> known = before.layout().conflictsWith(before.settings().sites());
        return after.layout()
                .defect()
                .or(() -> after.layout().conflictsWith(after.settings().sites()).stream()
                        .filter(conflict -> !known.contains(conflict))
                        .findFirst()
                        .map(conflict -> conflict + ": see 'clusterctl member list' and 'clusterctl policy show'"))
                .map(reason -> Transition.rejected(before, Code.TOPOLOGY_NOT_VALID, reason))
                .orElseGet(() -> Transition.applied(after));
    }
}
