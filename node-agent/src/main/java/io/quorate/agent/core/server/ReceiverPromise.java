package io.quorate.agent.core.server;

import io.quorate.consensus.model.Epoch;
import java.util.Optional;

/**
 * A node's promise not to receive WAL from the primaries of earlier epochs.
 *
 * @param epoch the node receives no WAL from any epoch before this one
 * @param renewals present for a promise during a suspicion: the preceding epoch may send again once its lease has more
 *     renewals than this, because no grant can rely on the promise then. Empty if the promise is permanent
 */
public record ReceiverPromise(Epoch epoch, Optional<Long> renewals) {
    public static ReceiverPromise permanent(Epoch epoch) {
        return new ReceiverPromise(epoch, Optional.empty());
    }

    public static ReceiverPromise duringSuspicion(Epoch suspected, long renewals) {
        return new ReceiverPromise(suspected.next(), Optional.of(renewals));
    }

    public boolean allows(Upstream upstream) {
        boolean isOver = upstream.epoch().next().equals(epoch)
                && renewals.filter(count -> upstream.renewals() > count).isPresent();
        return upstream.epoch().compareTo(epoch) >= 0 || isOver;
    }

    /** Returns true if a node makes this promise only after the Raft log has ended the lease of the given epoch. */
    public boolean followsEndOf(Epoch lease) {
        return epoch.compareTo(renewals.isEmpty() ? lease : lease.next()) > 0;
    }

    /** Returns true if this promise is strictly stronger than the other one. */
    public boolean isStrongerThan(ReceiverPromise other) {
        int byEpoch = epoch.compareTo(other.epoch);
        return byEpoch > 0 || (byEpoch == 0 && renewals.orElse(Long.MAX_VALUE) > other.renewals.orElse(Long.MAX_VALUE));
    }

    /** Returns the text that the promise file stores and parses. It must not be reworded. */
    @Override
    public String toString() {
        return epoch
                + renewals.map(count -> ", until the lease before has more than " + count + " renewals")
                        .orElse("");
    }
}
