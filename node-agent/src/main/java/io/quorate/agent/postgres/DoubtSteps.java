package io.quorate.agent.postgres;

import io.quorate.consensus.model.Epoch;
import java.time.Duration;

/** What eager failover needs of a node's PostgreSQL, and of the primary's. Failures are values, as in {@link PostgresServer}. */
public interface DoubtSteps {
    /**
     * Whether the primary's postmaster answers in time. It needs no disk, no session and no agent for that. Blocks; any thread, also during an
     * operation.
     */
    boolean answers(Upstream primary, Duration limit);

    /**
     * Promises, durably, to receive nothing of this epoch or an older one until its lease has been renewed more often. The receiver goes on until
     * {@link PostgresServer#cutReceiver}. A promise that binds for longer stays. An operation.
     */
    ActionResult<Void> promise(Epoch doubted, long renewals);

    /**
     * Keeps new clients out, and ends the sessions of those that are in; the server goes on. A commit that waited for standbys is visible afterwards,
     * without their word. An operation.
     */
    ActionResult<Void> refuseClients(Duration deadline);
}
