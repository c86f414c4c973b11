package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.datadir.Deadline;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Keeps the agent's periodic tasks from adding to an overload. A login that times out still costs the server a process and a connection slot
 * until the backend notices. So while the server is slow, a login with a short time limit is not repeated for some time after it has timed
 * out. Thread-safe.
 */
final class LoginBackoff {
    /** How long a reported overload lasts. The health check confirms an overload about once a second. */
    private static final Duration OVERLOAD = Duration.ofSeconds(3);

    private static final Duration BACKOFF = Duration.ofSeconds(30);

    /** The JDBC driver waits for at least a second. A login that fails sooner has not timed out. */
    private static final Duration SHORTEST_TIMEOUT = Duration.ofMillis(900);

    /** The longest time limit to which the backoff applies. A caller that can wait longer always attempts the login. */
    private static final int LONGEST_LIMIT_SECONDS = 15;

    private final LongSupplier nanoTime;
    private long overloadEnds;
    private long backoffEnds;
    private int failedLimitSeconds;

    LoginBackoff(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.overloadEnds = nanoTime.getAsLong();
        this.backoffEnds = overloadEnds;
    }

    /** Opens a session. */
    @FunctionalInterface
    interface Login<T> {
        T run() throws SQLException;
    }

    synchronized void overloaded() {
        overloadEnds = nanoTime.getAsLong() + OVERLOAD.toNanos();
    }

    /**
     * Runs a login, unless the backoff applies.
     *
     * @throws SQLTimeoutException without an attempt, if a login with at least this much time has recently timed out
     */
    <T> T attempt(Deadline deadline, Login<T> login) throws SQLException {
        int limit = deadline.remainingSeconds();
        if (shouldSkip(limit)) {
            throw new SQLTimeoutException(
                    "could not connect: PostgreSQL is overloaded, and a recent connection attempt timed out", "08001");
        }
        long start = nanoTime.getAsLong();
        try {
            return login.run();
        } catch (SQLException e) {
            boolean hasWaited = nanoTime.getAsLong() - start >= SHORTEST_TIMEOUT.toNanos();
            if (hasWaited && !(e instanceof RefusedByServer) && limit <= LONGEST_LIMIT_SECONDS) {
                timedOut(limit);
            }
            throw e;
        }
    }

    private synchronized boolean shouldSkip(int limit) {
        long now = nanoTime.getAsLong();
        return overloadEnds - now > 0 && backoffEnds - now > 0 && limit <= failedLimitSeconds;
    }

    private synchronized void timedOut(int limit) {
        long now = nanoTime.getAsLong();
        failedLimitSeconds = backoffEnds - now > 0 ? Math.max(failedLimitSeconds, limit) : limit;
        backoffEnds = now + BACKOFF.toNanos();
    }
}
