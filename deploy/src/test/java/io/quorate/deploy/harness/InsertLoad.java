package io.quorate.deploy.harness;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * An application that inserts rows with unique IDs, one at a time. Depending on its URL, it writes to whichever server
 * is writable or always to the same one. It records which rows were acknowledged, when, and in which epoch.
 */
public final class InsertLoad implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(5);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final AtomicInteger TABLES = new AtomicInteger();

    private final String url;
    private final String table;
    private final String epochQuery;
    private final Duration betweenAttempts;
    private final Acknowledgements acknowledgements = new Acknowledgements();
    private final AtomicInteger sessions = new AtomicInteger();
    private final Thread thread = new Thread(this::insertUntilClosed, "insert-load");

    private volatile boolean isClosed;
    private @Nullable Connection connection;
    private long epoch;
    private long lastId;
    private volatile String lastFailure = "none";

    private InsertLoad(String url, String table, Duration betweenAttempts, String epochQuery) {
        this.epochQuery = epochQuery;
        this.url = url;
        this.betweenAttempts = betweenAttempts;
        this.table = table;
    }

    /** Creates a table and starts inserting. */
    public static InsertLoad start(String url) throws SQLException {
        return start(url, "load_" + TABLES.incrementAndGet());
    }

    /**
     * Creates the given table and starts inserting.
     *
     * @param table a table that no other client uses
     */
    public static InsertLoad start(String url, String table) throws SQLException {
        return start(url, table, ServerProbe.BETWEEN_ATTEMPTS);
    }

    /**
     * Creates the given table and starts inserting.
     *
     * @param betweenAttempts the delay between connection attempts
     */
    public static InsertLoad start(String url, String table, Duration betweenAttempts) throws SQLException {
        return start(url, table, betweenAttempts, "SELECT current_setting('quorate.epoch')::bigint");
    }

    /**
     * Creates the given table and starts inserting.
     *
     * @param epochQuery a query for a number that increases with every promotion
     */
    public static InsertLoad start(String url, String table, Duration betweenAttempts, String epochQuery)
            throws SQLException {
        InsertLoad load = new InsertLoad(url, table, betweenAttempts, epochQuery);
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute("DROP TABLE IF EXISTS " + load.table);
            statement.execute("CREATE TABLE " + load.table + " (id bigint PRIMARY KEY)");
        }
        load.insert();
        load.acknowledgements.resetGaps();
        load.thread.start();
        return load;
    }

    public String table() {
        return table;
    }

    public Acknowledgements acknowledgements() {
        return acknowledgements;
    }

    public int count() {
        return acknowledgements.count();
    }

    /** Returns the number of times the load has connected. */
    public int sessions() {
        return sessions.get();
    }

    /** Returns the last error, for the message of a failed assertion. */
    public String lastFailure() {
        return lastFailure;
    }

    /** Stops the load after the INSERT in progress has succeeded or failed. */
    @Override
    public void close() {
        isClosed = true;
        try {
            thread.join(STOP_TIMEOUT.toMillis());
            if (thread.isAlive()) {
                throw new AssertionError("an INSERT has been under way for " + STOP_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        closeQuietly(connection);
    }

    private void insertUntilClosed() {
        while (!isClosed) {
            attempt();
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    private void attempt() {
        try {
            insert();
        } catch (SQLException e) {
            closeQuietly(connection);
            connection = null;
            lastFailure = String.valueOf(e.getMessage());
            LockSupport.parkNanos(betweenAttempts.toNanos());
        }
    }

    /** Inserts one row. An ID is never reused, even if the outcome of its INSERT is unknown. */
    private void insert() throws SQLException {
        Connection current = connection;
        if (current == null) {
            current = DriverManager.getConnection(url);
            connection = current;
            sessions.incrementAndGet();
            epoch = epochOf(current);
        }
        long id = ++lastId;
        long begun = System.nanoTime();
        try (PreparedStatement statement = current.prepareStatement("INSERT INTO " + table + " VALUES (?)")) {
            statement.setLong(1, id);
            statement.executeUpdate();
            // PostgreSQL reports "canceling the wait for synchronous replication" as a warning on a successful commit
            // that may not be replicated.
            if (statement.getWarnings() != null) {
                throw statement.getWarnings();
            }
        }
        acknowledgements.add(new Answer(id, epoch, begun, System.nanoTime()));
    }

    /** Returns the epoch of the session. It is read only once, because a session does not outlive its epoch. */
    private long epochOf(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet answer = statement.executeQuery(epochQuery)) {
            answer.next();
            return answer.getLong(1);
        }
    }

    public static void closeQuietly(@Nullable Connection connection) {
        if (connection == null) {
            return;
        }
        try {
            connection.close();
        } catch (SQLException e) {
            // The connection is being closed because its server is gone.
        }
    }
}
