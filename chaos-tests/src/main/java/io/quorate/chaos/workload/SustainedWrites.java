package io.quorate.chaos.workload;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites a table of about 100 MB on the current primary, at up to 4 MB of rows per second. This keeps many buffers dirty and makes every
 * checkpoint span several WAL segments. The rate is limited so that the WAL fits on the lab's disks. The writes are not part of the history.
 */
public final class SustainedWrites implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SustainedWrites.class);
    private static final int ROWS_PER_MEGABYTE = 2000;
    private static final int TABLE_MEGABYTES = 100;
    private static final Duration PAUSE = Duration.ofMillis(250);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(40);
    private static final String WRITE = "INSERT INTO bulk SELECT id, repeat(md5(random()::text), 15)"
            + " FROM generate_series(?::bigint, ?::bigint) id ON CONFLICT (id) DO UPDATE SET filler = excluded.filler";

    private final Route route;
    private final Properties properties = new Properties();
    private final AtomicLong megabytes = new AtomicLong();
    private final Thread thread = new Thread(this::run, "sustained-writes");
    private volatile boolean isClosed;

    private SustainedWrites(Route route, String password) {
        this.route = route;
        properties.setProperty("user", Route.ROLE);
        properties.setProperty("password", password);
        properties.setProperty("connectTimeout", "2");
        properties.setProperty("loginTimeout", "8");
        properties.setProperty("socketTimeout", "12");
    }

    public static SustainedWrites start(Route route, String password) {
        SustainedWrites writes = new SustainedWrites(route, password);
        writes.thread.start();
        return writes;
    }

    /** Returns the approximate size of the rows that have been committed. */
    public long megabytes() {
        return megabytes.get();
    }

    private void run() {
        while (!isClosed) {
            try (Connection connection = DriverManager.getConnection(route.url(), properties);
                    PreparedStatement statement = connection.prepareStatement(WRITE)) {
                while (!isClosed) {
                    long first = megabytes.get() % TABLE_MEGABYTES * ROWS_PER_MEGABYTE;
                    statement.setLong(1, first);
                    statement.setLong(2, first + ROWS_PER_MEGABYTE - 1);
                    statement.executeUpdate();
                    megabytes.incrementAndGet();
                    LockSupport.parkNanos(PAUSE.toNanos());
                }
            } catch (SQLException e) {
                LOG.atDebug().log("a bulk write failed and is retried: {}", e.getMessage());
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }

    /** Waits until the last write has finished. */
    @Override
    public void close() {
        isClosed = true;
        try {
            thread.join(STOP_TIMEOUT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (thread.isAlive()) {
            throw new IllegalStateException("the bulk writer has not stopped within " + STOP_TIMEOUT);
        }
    }
}
