package io.quorate.agent.postgres.session;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.InputLimit;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.postgresql.PGConnection;
import org.postgresql.PGStatement;
import org.postgresql.copy.CopyDual;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wraps one database session with a PostgreSQL server. This class is not thread-safe. */
public final class ServerSession implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerSession.class);

    /**
     * The minimum network timeout. It exceeds any expected response time on a busy machine, so that one slow statement
     * does not break a long-lived session.
     */
    private static final Duration MIN_NETWORK_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration POLL = Duration.ofMillis(100);
    private static final int BATCH_ROWS = 1000;
    private static final String STATEMENT_TIMEOUT = "57014";
    private static final String PROGRAM_LIMIT_EXCEEDED = "54000";

    private final Connection connection;
    private final boolean mayBeKept;
    private final Optional<Runnable> lender;

    /**
     * Wraps an open connection.
     *
     * @param mayBeKept true if the session may stay open after use, because it does not block anything
     */
    public ServerSession(Connection connection, boolean mayBeKept) {
        this(connection, mayBeKept, Optional.empty());
    }

    private ServerSession(Connection connection, boolean mayBeKept, Optional<Runnable> lender) {
        this.connection = connection;
        this.mayBeKept = mayBeKept;
        this.lender = lender;
    }

    /** Opens a connection. The driver reports an interrupt with an unchecked exception, which would count as a bug. */
    static Connection connect(String url, Properties properties) throws SQLException {
        try {
            return DriverManager.getConnection(url, properties);
        } catch (RuntimeException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw new SQLException("interrupted while connecting", e);
            }
            throw e;
        }
    }

    /**
     * Returns a borrowed view of this session. Calling {@link #close} on the view returns the session to the owner
     * instead of closing it.
     */
    public ServerSession lentBy(Consumer<ServerSession> owner) {
        return new ServerSession(connection, false, Optional.of(() -> owner.accept(this)));
    }

    /** Returns true if the caller may keep the session open. Otherwise the session must be closed after use. */
    public boolean mayBeKept() {
        return mayBeKept;
    }

    /** Sets the timeouts for the following statements, for a session that was opened with a different deadline. */
    public void setTimeouts(Deadline deadline, boolean takesStatements) throws SQLException {
        setNetworkTimeout(deadline);
        setStatementTimeout(deadline, takesStatements);
    }

    private void setNetworkTimeout(Deadline deadline) throws SQLException {
        Duration remaining = Duration.ofSeconds(deadline.remainingSeconds());
        Duration limit = remaining.compareTo(MIN_NETWORK_TIMEOUT) < 0 ? MIN_NETWORK_TIMEOUT : remaining;
        connection.setNetworkTimeout(Runnable::run, (int) Math.min(Integer.MAX_VALUE, limit.toMillis()));
    }

    private void setStatementTimeout(Deadline deadline, boolean takesStatements) throws SQLException {
        if (takesStatements) {
            execute("SET statement_timeout = "
                    + Math.max(1, deadline.remaining().toMillis()));
        }
    }

    /** Sets the timeouts like {@link #setTimeouts}, but fails quickly if the backend of this session is not responding. */
    public void requireResponsive(Deadline deadline, boolean takesStatements) throws SQLException {
        setNetworkTimeout(deadline.atMost(MIN_NETWORK_TIMEOUT));
        setStatementTimeout(deadline, takesStatements);
        setNetworkTimeout(deadline);
    }

    /** Returns true if the exception means that the server did not respond in time. */
    public static boolean isTimeout(SQLException e) {
        return STATEMENT_TIMEOUT.equals(e.getSQLState()) || e.getCause() instanceof SocketTimeoutException;
    }

    /** Returns the process ID of the backend, or nothing if the connection is closed. May be called from any thread. */
    public Optional<Long> backendPid() {
        try {
            return Optional.of((long) connection.unwrap(PGConnection.class).getBackendPID());
        } catch (SQLException closed) {
            return Optional.empty();
        }
    }

    /** Closes the socket, so that a running statement fails. May be called from any thread; the owner still closes the session. */
    public void abort() {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException e) {
            LOG.atDebug().log("could not abort a session: {}", e.getMessage());
        }
    }

    /** Returns the major version that the server announced at the login. */
    public int majorVersion() throws SQLException {
        return connection.getMetaData().getDatabaseMajorVersion();
    }

    public boolean isClosed() {
        try {
            return connection.isClosed();
        } catch (SQLException e) {
            return true;
        }
    }

    /** Runs a statement and ignores its result. It takes no parameters, so that any SQL command can be used. */
    public void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Runs a small statement that needs a transaction ID. Returns false if the server assigns none, to avoid wraparound. */
    public boolean tryWithTransactionId(String sql) throws SQLException {
        try {
            execute(sql);
            return true;
        } catch (SQLException e) {
            if (isTransactionIdRefused(e)) {
                return false;
            }
            throw e;
        }
    }

    /** Recognizes the wraparound limit, given the failure of a statement that is too small to exceed any other limit. */
    public static boolean isTransactionIdRefused(SQLException e) {
        return PROGRAM_LIMIT_EXCEEDED.equals(e.getSQLState());
    }

    /** Makes the WAL writer flush all WAL within three times {@code wal_writer_delay}. It needs no transaction ID, and does not wait. */
    public void requestWalFlush() throws SQLException {
        execute("SELECT pg_logical_emit_message(false, 'quorate', 'flush')");
    }

    /**
     * Runs a statement that may take as long as the deadline is extended, such as CHECKPOINT. Unlike {@link #execute} it can be interrupted.
     * The connection is closed if the deadline passes or the thread is interrupted. The statement runs on the thread {@code long-statement}.
     */
    public void executeLong(String sql, Deadline deadline, Poll whileWaiting)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        connection.setNetworkTimeout(Runnable::run, 0);
        FutureTask<Boolean> statement = new FutureTask<>(() -> {
            execute("SET statement_timeout = 0");
            execute(sql);
            return true;
        });
        Thread thread = DaemonThreads.create("long-statement", statement);
        thread.start();
        try {
            while (!hasFinished(statement)) {
                if (deadline.hasPassed()) {
                    throw new OperationFailed(sql + " did not finish " + deadline.describe());
                }
                whileWaiting.run();
            }
        } finally {
            if (!statement.isDone()) {
                connection.abort(Runnable::run);
            }
        }
        setTimeouts(deadline.restarted(), true);
    }

    /** Runs every 100 ms while a long statement executes. An exception abandons the statement. */
    @FunctionalInterface
    public interface Poll {
        void run() throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    private static boolean hasFinished(FutureTask<Boolean> statement) throws SQLException, InterruptedException {
        try {
            return statement.get(POLL.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException stillRunning) {
            return false;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SQLException failure) {
                throw failure;
            }
            throw new IllegalStateException("the JDBC driver failed unexpectedly", e);
        }
    }

    /**
     * Runs a query and returns all rows, with each value in PostgreSQL's text format. SQL NULL is returned as an empty
     * Optional. A result above {@link InputLimit#RESULT_ROWS} or {@link InputLimit#RESULT_BYTES} is an error.
     */
    public List<List<Optional<String>>> rows(String sql, String... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(statement, parameters);
            statement.setMaxRows(InputLimit.RESULT_ROWS.value() + 1);
            try (ResultSet result = statement.executeQuery()) {
                List<List<Optional<String>>> rows = read(result);
                if (rows.size() > InputLimit.RESULT_ROWS.value()) {
                    throw new SQLException(InputLimit.RESULT_ROWS.exceededBy("the result of \"" + sql + "\""));
                }
                return rows;
            }
        }
    }

    /**
     * Passes the rows of a query to the visitor until it returns false, and holds only one batch in memory. Use it if
     * the number of rows depends on the size of the catalog. The server keeps the result in a cursor outside any
     * transaction, so the visitor may run other statements in this session, even ones that fail. Calls cannot be nested.
     */
    public void visitRows(String sql, RowVisitor visitor, String... parameters) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement("DECLARE quorate_rows NO SCROLL CURSOR WITH HOLD FOR " + sql)) {
            bind(statement, parameters);
            statement.execute();
        }
        Cursor cursor = () -> execute("CLOSE quorate_rows");
        try (cursor) {
            List<List<Optional<String>>> batch;
            do {
                // A prepared FETCH would keep the columns of an earlier cursor.
                try (Statement statement = connection.createStatement();
                        ResultSet result = statement.executeQuery("FETCH " + BATCH_ROWS + " FROM quorate_rows")) {
                    batch = read(result);
                }
                for (List<Optional<String>> row : batch) {
                    if (!visitor.visit(row)) {
                        return;
                    }
                }
            } while (batch.size() == BATCH_ROWS);
        }
    }

    /** Receives one row, and returns false to skip the remaining ones. */
    @FunctionalInterface
    public interface RowVisitor {
        boolean visit(List<Optional<String>> row) throws SQLException;
    }

    private interface Cursor extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }

    private static void bind(PreparedStatement statement, String... parameters) throws SQLException {
        for (int i = 0; i < parameters.length; i++) {
            statement.setString(i + 1, parameters[i]);
        }
    }

    /** Runs a query that must return exactly one row, and returns that row. */
    public List<Optional<String>> row(String sql, String... parameters) throws SQLException {
        List<List<Optional<String>>> rows = rows(sql, parameters);
        if (rows.size() != 1) {
            throw new SQLException("expected one row, got " + rows.size() + ": " + sql);
        }
        return rows.get(0);
    }

    /** Runs a query that must return exactly one row, and returns its first value, which must not be NULL. */
    public String text(String sql, String... parameters) throws SQLException {
        return row(sql, parameters).get(0).orElseThrow(() -> new SQLException("expected a value, got null: " + sql));
    }

    /** Runs a query that returns one {@code bytea} value, which is transferred in binary. NULL is returned as empty. */
    public Optional<byte[]> bytes(String sql, String... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            // This value makes the driver request binary results from the first execution on.
            statement.unwrap(PGStatement.class).setPrepareThreshold(-1);
            bind(statement, parameters);
            try (ResultSet result = statement.executeQuery()) {
                if (!result.next()) {
                    throw new SQLException("expected one row, got 0: " + sql);
                }
                return Optional.ofNullable(result.getBytes(1));
            }
        }
    }

    /** Returns the bytes of a small file in the data directory as ISO 8859-1 text, which is empty if the file does not exist. */
    public String rawFile(String name) throws SQLException {
        return bytes("SELECT pg_read_binary_file(?, 0, (pg_stat_file(?, true)).size, true)", name, name)
                .map(content -> new String(content, StandardCharsets.ISO_8859_1))
                .orElse("");
    }

    public boolean isTrue(String sql, String... parameters) throws SQLException {
        return text(sql, parameters).equals("t");
    }

    /**
     * Starts streaming WAL on a replication session. Afterwards the session can only be closed.
     *
     * @param command the START_REPLICATION command
     * @return the WAL stream; reading from it fails if the server no longer has the requested WAL
     */
    public CopyDual stream(String command) throws SQLException {
        return connection.unwrap(PGConnection.class).getCopyAPI().copyDual(command);
    }

    /** Runs the work in one transaction, so that {@code SET LOCAL} applies to all of it. */
    public void inTransaction(Work work) throws SQLException, OperationFailed {
        connection.setAutoCommit(false);
        try {
            work.run();
            connection.commit();
        } finally {
            // Rolls back what was not committed: pgjdbc commits on this switch, but a failed transaction can only roll
            // back.
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }

    /** Executes the statements of one transaction. */
    @FunctionalInterface
    public interface Work {
        void run() throws SQLException, OperationFailed;
    }

    /**
     * Closes the session, or returns a borrowed session to its owner. A broken connection is ignored, because all
     * statements have already completed.
     */
    @Override
    public void close() {
        if (lender.isPresent()) {
            lender.get().run();
            return;
        }
        try {
            connection.close();
        } catch (SQLException e) {
            LOG.atDebug().log("the session was already disconnected when it was closed: {}", e.getMessage());
        }
    }

    private static List<List<Optional<String>>> read(ResultSet result) throws SQLException {
        int columns = result.getMetaData().getColumnCount();
        List<List<Optional<String>>> rows = new ArrayList<>();
        while (result.next()) {
            List<Optional<String>> row = new ArrayList<>(columns);
            for (int i = 1; i <= columns; i++) {
                row.add(Optional.ofNullable(result.getString(i)));
            }
            rows.add(row);
        }
        return rows;
    }
}
