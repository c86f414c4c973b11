package io.quorate.deploy.harness;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A client of one node's PostgreSQL server, regardless of the server's role. This class is not thread-safe. */
public final class ServerProbe implements AutoCloseable {
    /** The ID that {@link #tryInsert} tries to insert. */
    public static final long ROW = -1;

    /**
     * The delay between connection attempts. The server forks for each attempt, so constant retries would slow down the
     * event that the test waits for.
     */
    static final Duration BETWEEN_ATTEMPTS = Duration.ofMillis(100);

    /** The time to wait for a new primary, which appears in the status shortly before it accepts connections. */
    private static final Duration ADMISSION = Duration.ofSeconds(10);

    private static final String CONNECTION_REJECTED = "28000";

    private final String url;
    private final String epochExpression;
    private @Nullable Connection connection;
    private long lastAttempt = System.nanoTime() - BETWEEN_ATTEMPTS.toNanos();

    public ServerProbe(String url) {
        this(url, "current_setting('quorate.epoch')");
    }

    /** Creates a probe with another SQL expression for the number that increases with every promotion. */
    public ServerProbe(String url, String epochExpression) {
        this.epochExpression = epochExpression;
        this.url = url;
    }

    /**
     * Returns true if the server responds that it is not in recovery, and false if it is in recovery or does not
     * respond.
     */
    public boolean isWritable() {
        try (Statement statement = connection().createStatement();
                ResultSet answer = statement.executeQuery("SELECT NOT pg_is_in_recovery()")) {
            return answer.next() && answer.getBoolean(1);
        } catch (SQLException e) {
            close();
            return false;
        }
    }

    /** Returns the epoch that the server reports, or empty if it is in recovery or does not respond. */
    OptionalLong writableEpoch() {
        try {
            String epoch = value("SELECT CASE WHEN NOT pg_is_in_recovery() THEN " + epochExpression + " END");
            return epoch == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(epoch));
        } catch (SQLException e) {
            return OptionalLong.empty();
        }
    }

    /** Runs a SELECT and returns its single value. */
    public @Nullable String value(String select) throws SQLException {
        try (Statement statement = connection().createStatement();
                ResultSet answer = statement.executeQuery(select)) {
            answer.next();
            return answer.getString(1);
        } catch (SQLException e) {
            close();
            throw e;
        }
    }

    /** Returns the values of the table's {@code id} column, retrying until the server accepts connections. */
    public Set<Long> ids(String table) throws SQLException {
        long end = System.nanoTime() + ADMISSION.toNanos();
        while (true) {
            try {
                return idsNow(table);
            } catch (SQLException e) {
                if (!CONNECTION_REJECTED.equals(e.getSQLState()) || System.nanoTime() - end >= 0) {
                    throw e;
                }
            }
        }
    }

    private Set<Long> idsNow(String table) throws SQLException {
        try (Statement statement = connection().createStatement();
                ResultSet rows = statement.executeQuery("SELECT id FROM " + table)) {
            Set<Long> ids = new HashSet<>();
            while (rows.next()) {
                ids.add(rows.getLong(1));
            }
            return ids;
        } catch (SQLException e) {
            close();
            throw e;
        }
    }

    /** Tries to insert a row and returns the server's error message, or "inserted" if there was no error. */
    public String tryInsert(String table) {
        try (Statement statement = connection().createStatement()) {
            statement.executeUpdate("INSERT INTO " + table + " VALUES (" + ROW + ")");
            return "inserted";
        } catch (SQLException e) {
            close();
            return String.valueOf(e.getMessage());
        }
    }

    private Connection connection() throws SQLException {
        Connection current = connection;
        if (current == null) {
            LockSupport.parkNanos(lastAttempt + BETWEEN_ATTEMPTS.toNanos() - System.nanoTime());
            lastAttempt = System.nanoTime();
            current = DriverManager.getConnection(url);
            connection = current;
        }
        return current;
    }

    @Override
    public void close() {
        Connection current = connection;
        connection = null;
        InsertLoad.closeQuietly(current);
    }
}
