package io.quorate.consensus.command;

/** The first format that knows eager failover. */
public final class EagerFormat {
    public static final int VERSION = 6;

    private EagerFormat() {}

    /** By its kind, or by a field that is set in it. No cluster is founded in this format, so none with the setting: it is recorded afterwards. */
    static boolean isNeededBy(ClusterCommand command) {
        if (command instanceof ClusterCommand.GrantLease grant) {
            return grant.evidence().promises().stream()
                    .anyMatch(promise -> promise.renewals().isPresent());
        }
        return command instanceof ClusterCommand.Eager
                || (command instanceof ClusterCommand.FoundCluster founding
                        && founding.settings().eagerFailover());
    }
}
