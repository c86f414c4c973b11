package io.quorate.consensus.command;

/**
 * Enables eager failover, so that a lease holder can be suspected before its lease expires. If eager failover is
 * configured, this command is the last step of bootstrap and comes before the first grant. It cannot be undone.
 */
public record UseEagerFailover() implements ClusterCommand.Eager {
    @Override
    public <R> R accept(CommandHandler<R> handler) {
        return handler.useEagerFailover(this);
    }
}
