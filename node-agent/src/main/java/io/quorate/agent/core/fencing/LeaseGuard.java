package io.quorate.agent.core.fencing;

import io.quorate.agent.core.observation.GuardView;
import java.time.Duration;
import java.util.Optional;

/**
 * The control loop's interface to the guard, which consists of two processes outside the JVM. Each of them kills
 * PostgreSQL at a deadline, whatever happens to the agent. The guard is alive while at least one process is. Only the
 * loop thread calls these methods, and all but {@link #ensureRunning} return within a few milliseconds.
 */
public interface LeaseGuard {

    /** Returns the current state of the guard. If the state cannot be determined, the guard counts as dead. */
    GuardView view();

    /**
     * Starts a guard if none is alive, and waits up to 3 s for its first round. Returns true if a guard is alive
     * afterwards.
     *
     * @param isReadOnly whether no PostgreSQL process on this node can write, so that a new guard need not kill the
     *     running server
     */
    boolean ensureRunning(boolean isReadOnly);

    /**
     * Restarts the missing guard process if exactly one is running. Call this several times a second. If none is
     * running, this does nothing, because a first guard could kill the server and the rule table must decide that.
     *
     * @return the state that {@link #view} would return, from the same check
     */
    GuardView restartMissing();

    /**
     * Sets the deadline, in boot time. The deadline is in effect when this method returns.
     *
     * @return false if the deadline could not be written, in which case the previous one still applies
     */
    boolean arm(Duration deadline);

    /** Notifies the guard that no lease is held. The server may run read-only, and must not be killed. */
    boolean markNoLease();

    /**
     * Notifies the guard that the cluster is paused. The lease cannot be taken away, and the server must not be killed.
     */
    boolean markPaused();

    /**
     * Instructs the guard to exit shortly, because there is no server to watch. The next {@link #ensureRunning} starts
     * a new one.
     */
    void dismiss();

    /** Returns the deadline of a live guard, or empty if it has none. */
    Optional<Duration> armedUntil();
}
