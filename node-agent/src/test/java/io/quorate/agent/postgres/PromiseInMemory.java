package io.quorate.agent.postgres;

import io.quorate.agent.postgres.config.PromiseFile;
import io.quorate.consensus.model.Epoch;
import java.util.Optional;

/**
 * What a {@link PromiseFile} does, without a file.
 *
 * @param known empty when it cannot be read any more
 */
public record PromiseInMemory(Optional<ReceiverPromise> known) {
    public static final PromiseInMemory NONE = new PromiseInMemory(Optional.of(ReceiverPromise.forGood(Epoch.NONE)));
    public static final PromiseInMemory GARBLED = new PromiseInMemory(Optional.empty());

    public PromiseInMemory raisedTo(Epoch epoch) {
        return raisedTo(ReceiverPromise.forGood(epoch));
    }

    public PromiseInMemory raisedTo(ReceiverPromise next) {
        boolean isKept = known.filter(promised -> !next.isBeyond(promised)).isPresent();
        return isKept ? this : new PromiseInMemory(Optional.of(next));
    }

    /** Of a server that is pointed at the primary of this epoch already. */
    public PromiseInMemory readableAs(Epoch epoch) {
        return known.isPresent() ? this : raisedTo(epoch);
    }

    /** WAL may come from the primary of this epoch, however seldom it has renewed. */
    public boolean allows(Epoch upstream) {
        return known.filter(promised -> promised.epoch().compareTo(upstream) <= 0)
                .isPresent();
    }

    public boolean allows(Upstream upstream) {
        return known.filter(promised -> promised.allows(upstream)).isPresent();
    }

    @Override
    public String toString() {
        return known.map(ReceiverPromise::toString).orElse("something that cannot be read");
    }
}
