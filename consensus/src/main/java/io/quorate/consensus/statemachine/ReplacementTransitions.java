package io.quorate.consensus.statemachine;

import io.quorate.common.LegacyText;
import io.quorate.common.PromotionCause;
import io.quorate.consensus.command.ClusterCommand.ReplaceDatabase;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.StoredSentences;
import io.quorate.consensus.model.SyncReplication;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Applies the command that replaces the cluster's database with one that has a different system identifier. This single
 * Raft log entry decides which of the two databases is the cluster's.
 */
final class ReplacementTransitions {
    private ReplacementTransitions() {}

    /**
     * Repeating the command succeeds without a change even if the lease has ended since, so that a proposer that missed
     * the reply does not conclude that the new database was rejected.
     */
    static Transition replace(ClusterState state, ReplaceDatabase command) {
        DatabaseReplacement replacement = command.replacement();
        if (state.lastReplacement().equals(Optional.of(replacement))) {
            return Transition.applied(state);
        }
        return command.withoutPrimary()
                .map(incarnation -> withoutPrimary(state, replacement, incarnation))
                .orElseGet(() -> byHolder(state, replacement));
    }

    /**
     * Records the new system identifier. The node must hold the lease in this epoch (NO_LEASE, NOT_THE_HOLDER,
     * STALE_EPOCH), the epoch must be established (NOT_ESTABLISHED), and the replaced identifier must be the cluster's
     * (SYSTEM_IDENTIFIER_DIFFERS). A node that lost the lease while it built the new database therefore cannot use it.
     *
     * <p>Afterwards the holder has no synchronous standbys, because no other node has the new database, and the WAL
     * positions of the old database are dropped.
     */
    private static Transition byHolder(ClusterState state, DatabaseReplacement replacement) {
        Optional<Rejection> notHolder =
                CommandPreconditions.holdsLease(state, replacement.holder(), replacement.epoch());
        if (notHolder.isPresent()) {
            return CommandPreconditions.refused(state, notHolder.get());
        }
        if (state.established().isEmpty() || state.primary().isEmpty()) {
            return Transition.rejected(
                    state, Code.NOT_ESTABLISHED, "epoch " + replacement.epoch() + " is not established");
        }
        Optional<Rejection> otherSystem = replacesCurrent(state, replacement);
        if (otherSystem.isPresent()) {
            return CommandPreconditions.refused(state, otherSystem.get());
        }
        SyncReplication alone = state.established().get().changed(Map.of(), 0);
        return Transition.applied(state.change()
                .systemIdentifier(Optional.of(replacement.after()))
                .replacements(appended(state.replacements(), replacement))
                .acknowledgements(AcknowledgementTransitions.abandoned(state))
                .sync(Optional.of(alone))
                .lease(state.lease().map(Lease::withoutPositions))
                .build());
    }

    /**
     * Records the new system identifier, and grants the next lease to the only node that has the new database. The
     * preconditions are those of every grant ({@link GrantTransitions#mayGrant}), so the last primary can no longer
     * write, and a command that another grant has overtaken is rejected. No switchover may be pending
     * (SWITCHOVER_PENDING), and the replaced identifier must be the cluster's (SYSTEM_IDENTIFIER_DIFFERS).
     *
     * <p>The new epoch voids every promise that was made with the old database. The synchronous replication record
     * names only the new data, so that no other node is elected if this lease ends before its epoch is established.
     */
    private static Transition withoutPrimary(
            ClusterState state, DatabaseReplacement replacement, Incarnation incarnation) {
        NodeId holder = replacement.holder();
        Optional<Rejection> refusal = GrantTransitions.mayGrant(state, holder, replacement.epoch())
                .or(() -> CommandPreconditions.isRunning(state))
                .or(() -> CommandPreconditions.keepsPrimary(state))
                .or(() -> replacesCurrent(state, replacement))
                .or(() -> isPastRecoveredLease(state, holder));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        String reason = LegacyText.restoreReason(replacement.requestedBy());
        Lease lease = new Lease(
                holder,
                replacement.epoch(),
                state.settings().leaseDuration(),
                0,
                reason,
                Optional.empty(),
                0,
                Optional.empty(),
                Optional.of(incarnation),
                Optional.empty(),
                false,
                StoredSentences.ofGrant(
                        ReasonFields.of(PromotionCause.RESTORE)
                                .with(Flag.REQUESTED)
                                .in(state),
                        reason));
        return Transition.applied(GrantTransitions.withLease(state, lease)
                .systemIdentifier(Optional.of(replacement.after()))
                .replacements(appended(state.replacements(), replacement))
                .acknowledgements(AcknowledgementTransitions.abandoned(state))
                .sync(Optional.of(SyncReplication.established(state.lastEpoch(), holder, incarnation, Map.of(), 0)))
                .build());
    }

    /**
     * Checks that no other member held the lease when the quorum was lost (TOO_FEW_PROMISES). That lease never expired,
     * so only its holder knows that it has ended.
     */
    private static Optional<Rejection> isPastRecoveredLease(ClusterState state, NodeId proposer) {
        return GrantEvidence.holderThatSurvived(state)
                .filter(last -> !last.equals(proposer))
                .map(last -> new Rejection(
                        Code.TOO_FEW_PROMISES,
                        last + " held the lease when the quorum was lost, and that lease never expired: restore on "
                                + last + ", or declare it lost as well"));
    }

    private static Optional<Rejection> replacesCurrent(ClusterState state, DatabaseReplacement replacement) {
        return state.systemIdentifier().equals(Optional.of(replacement.before()))
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.SYSTEM_IDENTIFIER_DIFFERS,
                        "the cluster's system identifier is "
                                + state.systemIdentifier()
                                        .map(Long::toUnsignedString)
                                        .orElse("unknown") + ", not " + Long.toUnsignedString(replacement.before()));
    }

    private static List<DatabaseReplacement> appended(List<DatabaseReplacement> before, DatabaseReplacement last) {
        int surplus = Math.max(0, before.size() + 1 - ClusterState.MAX_REPLACEMENTS);
        List<DatabaseReplacement> next = new ArrayList<>(before.subList(surplus, before.size()));
        next.add(last);
        return next;
    }
}
