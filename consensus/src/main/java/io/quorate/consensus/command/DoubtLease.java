package io.quorate.consensus.command;

import io.quorate.consensus.model.Epoch;

/**
 * Opens an election while the lease is held. The holder's next renewal closes it, a grant ends the lease. It is safe at any moment, also when the
 * holder is well.
 *
 * @param renewalsSeen refused after a later renewal
 */
public record DoubtLease(Epoch epoch, long renewalsSeen) implements ClusterCommand.Eager {
    @Override
    public <R> R accept(CommandHandler<R> handler) {
        return handler.doubtLease(this);
    }
}
