package io.quorate.agent.core.server;

import io.quorate.consensus.model.Epoch;
import java.time.Duration;

/**
 * The operations on the local server and on the primary that eager failover needs. Failures are returned as values, as
 * in {@link PostgresServer}.
 */
public interface SuspicionSteps {
    /**
     * Returns true if the primary's postmaster responds in time, which needs no disk, session or agent. This method
     * blocks, and may be called from any thread, even during an operation.
     */
    boolean isResponding(Upstream primary, Duration limit);

    /**
     * Durably promises to receive no WAL from this or an older epoch until its lease has been renewed more than the
     * given number of times. The WAL receiver keeps running until {@link PostgresServer#stopReceiver}. An existing
     * promise that binds for longer is kept. This method runs as an operation.
     */
    ActionResult<Void> promise(Epoch suspected, long renewals);

    /**
     * Refuses new clients and terminates existing sessions, while the server keeps running. A commit that was waiting
     * for standbys becomes visible without their acknowledgement. This method runs as an operation.
     */
    ActionResult<Void> refuseClients(Duration deadline);
}
