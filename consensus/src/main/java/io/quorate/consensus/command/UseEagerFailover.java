package io.quorate.consensus.command;

/** From now on a lease may be doubted. The last step of a founding that asks for it: before the first grant, and for good. */
public record UseEagerFailover() implements ClusterCommand.Eager {
    @Override
    public <R> R accept(CommandHandler<R> handler) {
        return handler.useEagerFailover(this);
    }
}
