package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.FinishedSwitchover;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.StateBuilder;
import io.quorate.consensus.model.StoredSentences;
import io.quorate.consensus.model.Switchover;
import java.util.Objects;
import java.util.Optional;

/** Applies the commands that start and finish a switchover or manual failover. Only one can be pending at a time. */
final class SwitchoverTransitions {
    private SwitchoverTransitions() {}

    /**
     * Records a pending switchover. No other switchover may be pending (SWITCHOVER_PENDING), the ID must be the next
     * one (NO_SUCH_SWITCHOVER), and the cluster must not be paused (PAUSED) unless {@link #isAllowedInPause} applies. The target must be a data member
     * (UNKNOWN_MEMBER, NOT_A_DATA_MEMBER) that does not hold the lease and for which maintenance mode is not requested
     * (EVIDENCE_DOES_NOT_FIT). {@code from} must be the lease holder (NO_LEASE, NOT_THE_HOLDER), but may be empty for a
     * failover.
     */
    static Transition begin(ClusterState state, BeginSwitchover command) {
        Optional<Rejection> refusal = isNext(state, command)
                .or(() -> isAllowedInPause(state, command) ? Optional.empty() : CommandPreconditions.isRunning(state))
                .or(() -> CommandPreconditions.isPromotable(state, command.to()))
                .or(() -> handsOver(state, command))
                .or(() -> changesHolder(state, command))
                .or(() -> isNotInMaintenance(state, command.to()));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        Switchover pending = new Switchover(
                command.id(),
                command.kind(),
                command.from(),
                command.to(),
                command.requestedBy(),
                StoredSentences.ofSwitchover(command.fields(), command.requestedBy()));
        return Transition.applied(state.change()
                .switchover(Optional.of(pending))
                .lastSwitchoverId(command.id())
                .build());
    }

    /** Records the result of the pending switchover, which must have the given ID (NO_SUCH_SWITCHOVER). */
    static Transition end(ClusterState state, EndSwitchover command) {
        Optional<Switchover> pending = state.switchover().filter(each -> each.id() == command.id());
        if (pending.isEmpty()) {
            return Transition.rejected(
                    state, Code.NO_SUCH_SWITCHOVER, "no switchover with ID " + command.id() + " is pending");
        }
        StateBuilder next = state.change();
        finish(next, pending.get(), command.succeeded(), command.detail());
        return Transition.applied(next.build());
    }

    static void finish(StateBuilder next, Switchover pending, boolean succeeded, String detail) {
        next.switchover(Optional.empty())
                .lastSwitchover(Optional.of(new FinishedSwitchover(pending, succeeded, detail)));
    }

    /** A failover is never allowed in a pause, because only its holder may end a paused lease. */
    private static boolean isAllowedInPause(ClusterState state, BeginSwitchover command) {
        return command.isInPause()
                && command.kind() == Switchover.Kind.SWITCHOVER
                && state.pause().kind() == PauseState.Kind.PAUSED
                && !state.pause().isStopped();
    }

    private static Optional<Rejection> isNext(ClusterState state, BeginSwitchover command) {
        if (state.switchover().isPresent()) {
            Switchover pending = state.switchover().get();
            return CommandPreconditions.refuse(
                    Code.SWITCHOVER_PENDING, "switchover " + pending.id() + " to " + pending.to() + " is pending");
        }
        long next = state.lastSwitchoverId() + 1;
        return command.id() == next
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.NO_SUCH_SWITCHOVER, "the next switchover must have ID " + next + ", not " + command.id());
    }

    private static Optional<Rejection> handsOver(ClusterState state, BeginSwitchover command) {
        boolean mayBeEmpty = switch (command.kind()) {
            case SWITCHOVER -> false;
            case FAILOVER -> true;
        };
        if (mayBeEmpty && command.from().isEmpty()) {
            return Optional.empty();
        }
        if (state.lease().isEmpty()) {
            return CommandPreconditions.refuse(
                    Code.NO_LEASE, "no node holds the lease, so there is no primary to switch over from");
        }
        NodeId holder = state.lease().get().holder();
        return command.from().equals(Optional.of(holder))
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.NOT_THE_HOLDER,
                        holder + " holds the lease, not "
                                + command.from().map(NodeId::name).orElse("(no node given)"));
    }

    private static Optional<Rejection> isNotInMaintenance(ClusterState state, NodeId to) {
        return Objects.requireNonNull(state.members().get(to)).isMaintenanceRequested()
                ? CommandPreconditions.refuse(Code.EVIDENCE_DOES_NOT_FIT, to + " is in maintenance mode")
                : Optional.empty();
    }

    private static Optional<Rejection> changesHolder(ClusterState state, BeginSwitchover command) {
        boolean holdsAlready =
                state.lease().map(Lease::holder).filter(command.to()::equals).isPresent();
        return holdsAlready
                ? CommandPreconditions.refuse(Code.EVIDENCE_DOES_NOT_FIT, command.to() + " already holds the lease")
                : Optional.empty();
    }
}
