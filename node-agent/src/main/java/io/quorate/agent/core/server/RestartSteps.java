package io.quorate.agent.core.server;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Provides the operations that start a primary without recovery after a clean shutdown, so that it keeps its unlogged
 * tables. The rules of {@link PostgresServer} apply to them.
 *
 * <p>The <em>start lock</em> makes every start fail except the one that {@link #startAsPrimary} makes. It survives a
 * power failure. Every other operation that finds it first restores the fence and then removes the lock.
 */
public interface RestartSteps {
    /**
     * Sets the start lock, and then stops the primary like {@link PostgresServer#stopFast}. The fence stays in place.
     * Without the lock, a start by hand in the meantime would enter recovery and empty the unlogged tables.
     */
    ActionResult<WalPosition> stopForRestart(Duration deadline);

    /**
     * Starts a primary that was shut down cleanly, on the same timeline. It rejects clients and blocks commits.
     *
     * <ol>
     * <li>It sets the start lock if necessary, and waits for processes that may have read the configuration earlier.
     * <li>It checks that the control file shows a primary's shutdown checkpoint at or after {@code served}.
     * <li>It creates the postmaster's process, which waits, and registers that process with the guards.
     * <li>It removes the fence, checks the lease, and lets the process continue.
     * <li>It restores the fence and removes the start lock.
     * </ol>
     *
     * After a failure, the server is down and can be started with {@link PostgresServer#startFenced}.
     *
     * @param served a WAL position that the server reported as primary since its last start; an earlier shutdown
     *     checkpoint shows that the data was replaced by an older copy
     * @param isLeaseSafe checked after the fence is removed; false aborts the attempt
     */
    ActionResult<Void> startAsPrimary(WalPosition served, BooleanSupplier isLeaseSafe, Duration deadline);

    /**
     * Sets the start lock if the server was shut down cleanly as a primary, has not been started since, and has unlogged
     * relations.
     *
     * @return the end of the shutdown checkpoint; empty in every other case, in which recovery loses nothing more
     */
    ActionResult<Optional<WalPosition>> lockCleanShutdown(Duration deadline);

    /**
     * Claims and selects the data directory as {@link PostgresServer#startFenced} does, and then works like
     * {@link #lockCleanShutdown}. Returns empty if the data cannot be read, so that a fenced start diagnoses it.
     */
    ActionResult<Optional<WalPosition>> holdCleanShutdown(Duration deadline);

    /**
     * Stores a promise like {@link PostgresServer#stopReceiver}, without starting the server. Fails unless the WAL still
     * ends with the shutdown checkpoint at {@code end}.
     */
    ActionResult<Void> promiseWhileDown(Epoch promised, WalPosition end, Duration deadline);

    /**
     * Begins the given timeline after the shutdown checkpoint that ends at {@code end}, and then starts the server like
     * {@link #startAsPrimary}, in the given epoch. If PostgreSQL does not start, the data stays on its old timeline.
     */
    ActionResult<Promoted> promoteWithoutRecovery(
            WalPosition end, Timeline timeline, Epoch epoch, BooleanSupplier isLeaseSafe, Duration deadline);
}
