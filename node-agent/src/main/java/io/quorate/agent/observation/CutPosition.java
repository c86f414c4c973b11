package io.quorate.agent.observation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * A promise, on which a choice may rest: nothing is received any more from the primary of {@code afterEpoch} or an older one, also
 * after a restart.
 *
 * @param position end of all that is here, read after the receiver had been cut, in the vacancy that followed that epoch, or in a doubt about it
 * @param incarnation the life of the data directory that promises
 * @param renewals of the doubted lease: it binds until there is one more. Empty in a vacancy
 */
public record CutPosition(Epoch afterEpoch, WalPosition position, Incarnation incarnation, Optional<Long> renewals) {
    /** One of a vacancy. */
    public CutPosition(Epoch afterEpoch, WalPosition position, Incarnation incarnation) {
        this(afterEpoch, position, incarnation, Optional.empty());
    }

    /** It was given in the election that is open in this state, if one is. */
    public boolean isOf(ClusterState state) {
        return afterEpoch.equals(state.lastEpoch()) && renewals.equals(state.doubtedAt());
    }
}
