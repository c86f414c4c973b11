package io.quorate.agent.postgres;

import io.quorate.consensus.model.Epoch;
import java.util.Optional;

/**
 * From whom a node receives nothing any more.
 *
 * @param epoch nothing comes from before it
 * @param renewals of a promise in a doubt: the epoch before may send again once its lease has been renewed more often. No grant can rest on the
 *     promise then. Empty: never
 */
public record ReceiverPromise(Epoch epoch, Optional<Long> renewals) {
    public static ReceiverPromise forGood(Epoch epoch) {
        return new ReceiverPromise(epoch, Optional.empty());
    }

    public static ReceiverPromise inDoubt(Epoch doubted, long renewals) {
        return new ReceiverPromise(doubted.next(), Optional.of(renewals));
    }

    public boolean allows(Upstream upstream) {
        boolean isOver = upstream.epoch().next().equals(epoch)
                && renewals.filter(count -> upstream.renewals() > count).isPresent();
        return upstream.epoch().compareTo(epoch) >= 0 || isOver;
    }

    /** It forbids all that the other does, and more. */
    public boolean isBeyond(ReceiverPromise other) {
        int byEpoch = epoch.compareTo(other.epoch);
        return byEpoch > 0 || (byEpoch == 0 && renewals.orElse(Long.MAX_VALUE) > other.renewals.orElse(Long.MAX_VALUE));
    }

    @Override
    public String toString() {
        return epoch
                + renewals.map(count -> ", until the lease before has more than " + count + " renewals")
                        .orElse("");
    }
}
