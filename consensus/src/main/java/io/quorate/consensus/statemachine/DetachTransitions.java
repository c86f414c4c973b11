package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.CancelClusterRelease;
import io.quorate.consensus.command.ClusterCommand.FinishClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Vacancy;
import java.util.Optional;

/**
 * Applies the commands that detach the cluster from Quorate, so that one node's data directory continues without an
 * agent. That node keeps the lease until it reports that its server has stopped, and the lease is never granted again.
 * No other node can therefore be writable while the detached data is.
 */
final class DetachTransitions {
    private DetachTransitions() {}

    /**
     * Rejects a command that is not allowed once a detach has started (RELEASED). Only commands that keep the lease
     * holder running, record events, or belong to the detach are accepted.
     */
    static Optional<Rejection> rejectIfDetaching(ClusterState state, ClusterCommand command) {
        return state.release()
                .filter(release -> !isAllowedDuringDetach(command))
                .map(release -> new Rejection(Code.RELEASED, release.describe()));
    }

    private static boolean isAllowedDuringDetach(ClusterCommand command) {
        return command instanceof ReleaseCluster
                || command instanceof CancelClusterRelease
                || command instanceof FinishClusterRelease
                || command instanceof ClusterCommand.RenewLease
                || command instanceof ClusterCommand.RenewLeaseFor
                || command instanceof ClusterCommand.ReportPromoted
                || command instanceof ClusterCommand.RecordSync
                || command instanceof RepairVoter
                || command instanceof ActivatePolicy
                || command instanceof ClusterCommand.Access
                || command instanceof ClusterCommand.RecordDecisions
                || command instanceof ClusterCommand.UseFormat
                || command instanceof ClusterCommand.Observe;
    }

    /**
     * Starts the detach. The node must hold the lease in this epoch (NO_LEASE, NOT_THE_HOLDER, STALE_EPOCH), the epoch
     * must be established (NOT_ESTABLISHED), the cluster must not be paused (PAUSED), and no switchover may be pending
     * (SWITCHOVER_PENDING). Repeating the command changes nothing, and a different detach command is rejected
     * (RELEASED).
     */
    static Transition begin(ClusterState state, ReleaseCluster command) {
        ClusterRelease release = new ClusterRelease(command.holder(), command.epoch(), command.requestedBy(), false);
        if (state.release().equals(Optional.of(release))) {
            return Transition.applied(state);
        }
        Optional<Rejection> refusal = state.release()
                .map(before -> new Rejection(Code.RELEASED, before.describe()))
                .or(() -> CommandPreconditions.holdsLease(state, command.holder(), command.epoch()))
                .or(() -> CommandPreconditions.isRunning(state))
                .or(() -> isSettled(state));
        return refusal.map(reason -> CommandPreconditions.refused(state, reason))
                .orElseGet(() -> Transition.applied(
                        state.change().release(Optional.of(release)).build()));
    }

    private static Optional<Rejection> isSettled(ClusterState state) {
        if (state.switchover().isPresent()) {
            return CommandPreconditions.refuse(
                    Code.SWITCHOVER_PENDING,
                    "switchover " + state.switchover().get().id() + " is pending");
        }
        return state.established().isPresent() && state.primary().isPresent()
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.NOT_ESTABLISHED,
                        "no primary is established in epoch " + state.lastEpoch()
                                + ", so the node that has all writes cannot be determined");
    }

    /**
     * Cancels the detach, so that the cluster continues normally. A detach must have been started (NOT_RELEASED) and
     * must not have finished (RELEASED).
     */
    static Transition cancel(ClusterState state, CancelClusterRelease command) {
        if (state.release().isEmpty()) {
            return Transition.rejected(state, Code.NOT_RELEASED, "the cluster is not being detached");
        }
        ClusterRelease release = state.release().get();
        return release.isFinished()
                ? Transition.rejected(state, Code.RELEASED, release.describe() + " and may be writable")
                : Transition.applied(state.change().release(Optional.empty()).build());
    }

    /**
     * Finishes the detach, which ends the lease permanently. The detach must have been started for this node and epoch
     * (NOT_RELEASED). Repeating the command changes nothing.
     */
    static Transition finish(ClusterState state, FinishClusterRelease command) {
        Optional<ClusterRelease> release = state.release()
                .filter(each ->
                        each.holder().equals(command.holder()) && each.epoch().equals(command.epoch()));
        if (release.isEmpty()) {
            return Transition.rejected(
                    state,
                    Code.NOT_RELEASED,
                    "no detach was started for the data of " + command.holder() + " in epoch " + command.epoch());
        }
        if (release.get().isFinished()) {
            return Transition.applied(state);
        }
        Lease lease = state.lease().orElseThrow();
        Vacancy end = new Vacancy(
                lease.epoch(),
                lease.holder(),
                true,
                command.finalPosition().or(lease::position),
                command.finalPosition().isPresent(),
                "the cluster was detached by " + release.get().requestedBy(),
                Optional.empty(),
                lease.completeness());
        return Transition.applied(state.change()
                .release(release.map(ClusterRelease::finished))
                .lease(Optional.empty())
                .vacancy(Optional.of(end))
                .build());
    }
}
