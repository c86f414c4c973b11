package io.quorate.agent.core.observation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * An election promise: the node receives no more WAL from the primary of {@code afterEpoch} or any older one, even
 * after a restart.
 *
 * @param position the end of the node's WAL, read after the WAL receiver was stopped, either while no node held the
 *     lease after that epoch or while its lease was suspected
 * @param incarnation the incarnation of the data directory for which the promise is given
 * @param renewals the renewal count of the suspected lease; the promise is binding until the next renewal. Empty if no
 *     node holds the lease
 */
public record ElectionPromise(
        Epoch afterEpoch, WalPosition position, Incarnation incarnation, Optional<Long> renewals) {
    /** Creates a promise that is given while no node holds the lease. */
    public ElectionPromise(Epoch afterEpoch, WalPosition position, Incarnation incarnation) {
        this(afterEpoch, position, incarnation, Optional.empty());
    }

    /** Returns true if this promise was given for the election that is open in the given state. */
    public boolean belongsTo(ClusterState state) {
        return afterEpoch.equals(state.lastEpoch()) && renewals.equals(state.suspectedAtRenewal());
    }
}
