package io.quorate.consensus.command;

import io.quorate.consensus.model.Epoch;

/**
 * Marks the lease holder as suspected of having failed, which starts an election while the lease is still held. The
 * holder's next renewal cancels the election, and a grant ends the lease. This command is safe at any time, even if the
 * holder is healthy.
 *
 * @param renewalsSeen the renewal count that the proposer has seen; the command is rejected if another renewal was
 *     applied since
 */
public record DoubtLease(Epoch epoch, long renewalsSeen) implements ClusterCommand.Eager {
    @Override
    public <R> R accept(CommandHandler<R> handler) {
        return handler.doubtLease(this);
    }
}
