package io.quorate.chaos.workload;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.InfrastructureException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits once a second on one connection without a timeout, to measure whether a saturated server still commits. The
 * clients of the workload cannot measure that, because after one timeout they are unable to log in again.
 */
public final class CommittingSession implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CommittingSession.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Connection connection;
    private long lastCommitNanos = System.nanoTime();
    private long longestGapNanos;

    private CommittingSession(Connection connection) {
        this.connection = connection;
    }

    public static CommittingSession start(Host host, String password) {
        try {
            CommittingSession session = new CommittingSession(
                    DriverManager.getConnection(ComputingSessions.url(host), Route.ROLE, password));
            // The first statement loads the catalog caches, which is slow once the server is saturated.
            session.commit();
            Thread thread = new Thread(session::loop, "committing");
            thread.setDaemon(true);
            thread.start();
            return session;
        } catch (SQLException e) {
            throw new InfrastructureException("could not start the committing session on " + host.name(), e);
        }
    }

    /** Returns the longest time without a commit, including the time since the last one. */
    public synchronized Duration longestGap() {
        return Duration.ofNanos(Math.max(longestGapNanos, System.nanoTime() - lastCommitNanos));
    }

    private void loop() {
        try {
            while (!connection.isClosed()) {
                commit();
                LockSupport.parkNanos(INTERVAL.toNanos());
            }
        } catch (SQLException e) {
            LOG.atInfo().log("the committing session ended: {}", e.getMessage());
        }
    }

    private void commit() throws SQLException {
        new Sql(connection).emitMessage();
        synchronized (this) {
            longestGapNanos = longestGap().toNanos();
            lastCommitNanos = System.nanoTime();
        }
    }

    @Override
    public void close() {
        Session.abort(connection);
    }
}
