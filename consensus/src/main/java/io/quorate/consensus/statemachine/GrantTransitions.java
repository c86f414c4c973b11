package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Completeness;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.StateBuilder;
import io.quorate.consensus.model.StoredSentences;
import java.util.Objects;
import java.util.Optional;

/** Applies the command that grants the lease of the next epoch. */
final class GrantTransitions {
    private GrantTransitions() {}

    /**
     * Grants a new lease with no renewals, and takes the grantee out of maintenance mode. No node may hold the lease
     * (LEASE_IS_HELD), the epoch must be the next one (STALE_EPOCH), the grantee must be a data member (UNKNOWN_MEMBER,
     * NOT_A_DATA_MEMBER), the lease must not be paused (PAUSED), and the evidence must be valid
     * ({@link GrantEvidence}). If the lease holder is suspected, {@link SuspicionTransitions#grant} applies instead.
     */
    static Transition grant(ClusterState state, GrantLease command) {
        if (state.suspectedAtRenewal().isPresent()) {
            return SuspicionTransitions.grant(state, command);
        }
        Optional<Rejection> refusal = mayGrant(state, command.holder(), command.epoch())
                .or(() -> CommandPreconditions.leaseIsNotPaused(state));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        GrantEvidence.Verdict verdict = command.evidence().accept(new GrantEvidence(state, command.holder()));
        return verdict.refusal()
                .map(reason -> CommandPreconditions.refused(state, reason))
                .orElseGet(() -> granted(state, command, verdict.possibleLossBytes()));
    }

    private static Transition granted(ClusterState state, GrantLease command, long possibleLossBytes) {
        Optional<Promise> own = command.evidence().promiseOf(command.holder());
        Lease lease = new Lease(
                command.holder(),
                command.epoch(),
                state.settings().leaseDuration(),
                0,
                command.reason(),
                Optional.empty(),
                possibleLossBytes,
                state.vacancy(),
                own.map(Promise::incarnation),
                own.filter(promise -> showsCompleteness(state, command)).map(GrantTransitions::completeness),
                false,
                StoredSentences.ofGrant(command.fields(), command.reason()));
        boolean acceptsLoss = command.evidence() instanceof Evidence.OperatorChoice
                || state.activeSettings().isAsync();
        return Transition.applied(withLease(state, lease)
                .acknowledgements(acceptsLoss ? AcknowledgementTransitions.abandoned(state) : state.acknowledgements())
                .build());
    }

    /** Checks that no node holds the lease, that the epoch is the next one, and that the node is a data member. */
    static Optional<Rejection> mayGrant(ClusterState state, NodeId node, Epoch epoch) {
        return hasNoLeaseHolder(state)
                .or(() -> isNextEpoch(state, epoch))
                .or(() -> CommandPreconditions.isPromotable(state, node));
    }

    static StateBuilder withLease(ClusterState state, Lease lease) {
        return withoutMaintenance(state, lease.holder())
                .change()
                .lease(Optional.of(lease))
                .lastEpoch(lease.epoch())
                .vacancy(Optional.empty());
    }

    private static ClusterState withoutMaintenance(ClusterState state, NodeId holder) {
        Member member = Objects.requireNonNull(state.members().get(holder));
        return member.isMaintenanceRequested()
                ? MemberTransitions.with(
                        state, Member.Change.of(holder).withMaintenance(false).appliedTo(member))
                : state;
    }

    private static boolean showsCompleteness(ClusterState state, GrantLease command) {
        return command.evidence() instanceof Evidence.Promises
                && !state.activeSettings().isAsync()
                && !state.isSyncRecordLost();
    }

    private static Completeness completeness(Promise promise) {
        return new Completeness(promise.incarnation(), promise.position());
    }

    private static Optional<Rejection> hasNoLeaseHolder(ClusterState state) {
        return state.lease()
                .map(lease -> new Rejection(
                        Code.LEASE_IS_HELD, lease.holder() + " holds the lease of epoch " + lease.epoch()));
    }

    private static Optional<Rejection> isNextEpoch(ClusterState state, Epoch epoch) {
        return epoch.equals(state.lastEpoch().next())
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.STALE_EPOCH,
                        "the next epoch is " + state.lastEpoch().next() + ", not " + epoch);
    }
}
