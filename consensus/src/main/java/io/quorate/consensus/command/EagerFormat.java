package io.quorate.consensus.command;

/** Defines the first format version that supports eager failover, and which commands require it. */
public final class EagerFormat {
    public static final int VERSION = 6;

    private EagerFormat() {}

    /**
     * Returns true if the command requires this format, because of its type or a field that is set in it. No cluster is
     * created in this format, so eager failover cannot be part of the initial settings; it is enabled by a later
     * command.
     */
    static boolean isNeededBy(ClusterCommand command) {
        if (command instanceof ClusterCommand.GrantLease grant) {
            return grant.evidence().promises().stream()
                    .anyMatch(promise -> promise.renewals().isPresent());
        }
        return command instanceof ClusterCommand.Eager
                || (command instanceof ClusterCommand.FoundCluster bootstrap
                        && bootstrap.settings().eagerFailover());
    }
}
