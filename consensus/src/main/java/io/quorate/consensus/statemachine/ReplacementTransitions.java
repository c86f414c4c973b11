package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Lease;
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
     * Records the new system identifier. The node must hold the lease in this epoch (NO_LEASE, NOT_THE_HOLDER,
     * STALE_EPOCH), the epoch must be established (NOT_ESTABLISHED), and the replaced identifier must be the cluster's
     * (SYSTEM_IDENTIFIER_DIFFERS). A node that lost the lease while it built the new database therefore cannot use it.
     *
     * <p>Afterwards the holder has no synchronous standbys, because no other node has the new database, and the WAL
     * positions of the old database are dropped. Repeating the command succeeds without a change even if the lease has
     * ended since, so that a proposer that missed the reply does not conclude that the new database was rejected.
     */
    static Transition replace(ClusterState state, DatabaseReplacement replacement) {
        if (state.lastReplacement().equals(Optional.of(replacement))) {
            return Transition.applied(state);
        }
        Optional<Rejection> notHolder =
                CommandPreconditions.holdsLease(state, replacement.holder(), replacement.epoch());
        if (notHolder.isPresent()) {
            return CommandPreconditions.refused(state, notHolder.get());
        }
        if (state.established().isEmpty() || state.primary().isEmpty()) {
            return Transition.rejected(
                    state, Code.NOT_ESTABLISHED, "epoch " + replacement.epoch() + " is not established");
        }
        if (!state.systemIdentifier().equals(Optional.of(replacement.before()))) {
            return Transition.rejected(
                    state,
                    Code.SYSTEM_IDENTIFIER_DIFFERS,
                    "the cluster's system identifier is "
                            + state.systemIdentifier()
                                    .map(Long::toUnsignedString)
                                    .orElse("unknown") + ", not " + Long.toUnsignedString(replacement.before()));
        }
        SyncReplication alone = state.established().get().changed(Map.of(), 0);
        return Transition.applied(state.change()
                .systemIdentifier(Optional.of(replacement.after()))
                .replacements(appended(state.replacements(), replacement))
                .sync(Optional.of(alone))
                .lease(state.lease().map(Lease::withoutPositions))
                .build());
    }

    private static List<DatabaseReplacement> appended(List<DatabaseReplacement> before, DatabaseReplacement last) {
        int surplus = Math.max(0, before.size() + 1 - ClusterState.MAX_REPLACEMENTS);
        List<DatabaseReplacement> next = new ArrayList<>(before.subList(surplus, before.size()));
        next.add(last);
        return next;
    }
}
