package io.quorate.agent.core.observation;

import java.time.Duration;

/**
 * Holds the {@code primary_crash} settings, which choose between a failover and a restart in place when the primary's PostgreSQL crashes and a
 * standby could take over. They affect availability only, so the nodes of a cluster need not agree on them.
 *
 * @param restartTimeout how long restarts in place may delay a failover
 * @param minFailoverInterval how long after a failover {@link Action#AUTO} avoids the next failover
 */
public record CrashPolicy(Action action, Duration restartTimeout, Duration minFailoverInterval) {
    public static final CrashPolicy DEFAULT =
            new CrashPolicy(Action.AUTO, Duration.ofMinutes(1), Duration.ofMinutes(2));

    /** Lists the values of {@code primary_crash.action}. */
    public enum Action {
        /** Fails over, unless that could lose commits, would leave no healthy standby, or would closely follow another failover. */
        AUTO,
        /** Tries a restart in place first. */
        RESTART,
        /** Fails over whenever a standby can take over. */
        FAILOVER
    }
}
