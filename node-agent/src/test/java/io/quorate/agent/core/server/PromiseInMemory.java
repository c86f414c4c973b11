package io.quorate.agent.core.server;

import io.quorate.agent.postgres.config.PromiseFile;
import io.quorate.consensus.model.Epoch;
import java.util.Optional;

/**
 * An in-memory equivalent of a {@link PromiseFile}.
 *
 * @param known the stored promise; empty if it has become unreadable
 */
public record PromiseInMemory(Optional<ReceiverPromise> known) {
    public static final PromiseInMemory NONE = new PromiseInMemory(Optional.of(ReceiverPromise.permanent(Epoch.NONE)));
    public static final PromiseInMemory GARBLED = new PromiseInMemory(Optional.empty());

    public PromiseInMemory raisedTo(Epoch epoch) {
        return raisedTo(ReceiverPromise.permanent(epoch));
    }

    public PromiseInMemory raisedTo(ReceiverPromise next) {
        boolean isKept =
                known.filter(promised -> !next.isStrongerThan(promised)).isPresent();
        return isKept ? this : new PromiseInMemory(Optional.of(next));
    }

    /**
     * Replaces an unreadable promise with the given epoch, for a server that already follows the primary of that epoch.
     */
    public PromiseInMemory readableAs(Epoch epoch) {
        return known.isPresent() ? this : raisedTo(epoch);
    }

    /**
     * Returns true if the promise allows receiving WAL from the primary of this epoch, regardless of its renewal count.
     */
    public boolean allows(Epoch upstream) {
        return known.filter(promised -> promised.epoch().compareTo(upstream) <= 0)
                .isPresent();
    }

    public boolean allows(Upstream upstream) {
        return known.filter(promised -> promised.allows(upstream)).isPresent();
    }

    @Override
    public String toString() {
        return known.map(ReceiverPromise::toString).orElse("(unreadable)");
    }
}
