package io.quorate.common.status;

import io.quorate.proto.v1.ServerFigures;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The reasons to abandon a {@link RollingRestartPlan}, for both {@code clusterctl restart} and a scheduled restart. Each
 * method returns empty if the restart may continue.
 */
public final class RestartChecks {
    private RestartChecks() {}

    /** Checks, before a step, that the nodes still have the roles on which the order of the steps is based. */
    public static Optional<String> changedEpoch(long planned, long current) {
        return current > planned
                ? Optional.of("a failover or another switchover happened during the operation")
                : Optional.empty();
    }

    /**
     * Checks that a restarted server uses the new settings. A server that cannot start with them falls back to earlier
     * ones, and the remaining nodes would do the same.
     */
    public static Optional<String> earlierSettings(String node, ServerFigures server) {
        return server.getSettingsRefusal().isEmpty()
                ? Optional.empty()
                : Optional.of(node + " was restarted with the earlier settings version " + server.getSettingsVersion()
                        + ": " + server.getSettingsRefusal());
    }

    /** Checks that the restarted primary uses the lowered parameters, without which no standby can lower them. */
    public static Optional<String> higherValues(String primary, Collection<String> lowered, PendingSettings pending) {
        return pending.isLoweredWith(primary, Set.copyOf(lowered))
                ? Optional.of(primary + " was restarted, but PostgreSQL did not start with the lower values of "
                        + String.join(", ", new TreeSet<>(lowered)) + ": see its server log for the reason")
                : Optional.empty();
    }
}
