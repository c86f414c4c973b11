package io.quorate.chaos.workload;

import io.quorate.chaos.history.Operation;
import io.quorate.chaos.history.Outcome;
import io.quorate.chaos.history.Stamp;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.outcome.Classification;
import io.quorate.chaos.outcome.OutcomeClassifier;
import io.quorate.chaos.outcome.Phase;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One client's connection, which is opened on demand and discarded after every failure. As an exception, a connection
 * to one specific server is kept when a standby rejects a write. Not thread-safe.
 */
final class Session implements AutoCloseable {
    /**
     * The response timeout. It is longer than a failover, because a client that gives up earlier learns less about the
     * outcome.
     */
    private static final int RESPONSE_TIMEOUT_SECONDS = 12;

    /**
     * The timeout for a local commit. An overloaded server accepts no new connections, so the client that checks for
     * late fencing keeps its connection as long as it can.
     */
    private static final int LOCAL_COMMIT_MILLISECONDS = 30_000;

    /** The connection timeout, which is short so that a client soon tries another host. */
    private static final int CONNECT_SECONDS = 2;

    private static final int LONG_CONNECT_SECONDS = 20;
    /** The SQLSTATEs with which a standby rejects a write and SERIALIZABLE. */
    private static final Set<String> STANDBY_ERRORS = Set.of("25006", "0A000");

    private final Route route;
    private final String password;
    private final int connectSeconds;
    private @Nullable Connection connection;
    /**
     * True until the server has reported that it is not in recovery. A session survives a promotion, but no other
     * change of its server's role.
     */
    private boolean mayBeStandby = true;

    /**
     * The result of an operation.
     *
     * @param found the operation with the values that it read; meaningful only for {@link Outcome#OK}
     */
    record Result(Classification classification, Operation found, Optional<Stamp> stamp) {}

    Session(Route route, String password) {
        this(route, password, CONNECT_SECONDS);
    }

    private Session(Route route, String password, int connectSeconds) {
        this.route = route;
        this.password = password;
        this.connectSeconds = connectSeconds;
    }

    /**
     * Returns a session with a long connection timeout, for use when all hosts are healthy and a busy machine must not
     * cause a failure.
     */
    static Session withLongTimeout(Route route, String password) {
        return new Session(route, password, LONG_CONNECT_SECONDS);
    }

    Result execute(Operation operation) {
        return operation instanceof Operation.LocalCommit ? commitLocally(operation) : runTransaction(operation);
    }

    private Result commitLocally(Operation operation) {
        Phase phase = Phase.CONNECTING;
        try {
            Connection open = open();
            open.setNetworkTimeout(Runnable::run, LOCAL_COMMIT_MILLISECONDS);
            Sql sql = new Sql(open);
            phase = Phase.COMMIT_SENT;
            Stamp stamp = sql.commitLocally();
            return new Result(OutcomeClassifier.ofSuccess(true, sql.warnings()), operation, Optional.of(stamp));
        } catch (SQLException e) {
            return failed(operation, phase, e);
        }
    }

    private Result runTransaction(Operation operation) {
        Phase phase = Phase.CONNECTING;
        try {
            Connection open = open();
            phase = Phase.BEFORE_FIRST_STATEMENT;
            Sql sql = new Sql(open);
            open.setTransactionIsolation(isolation(operation, open, sql));
            phase = Phase.IN_TRANSACTION;
            // Take the stamp of a read first: a standby that is promoted in the meantime has still read as a standby.
            Optional<Stamp> reader = operation.isWrite() ? Optional.empty() : Optional.of(sql.stamp());
            Operation found = operation.accept(sql);
            Stamp stamp = reader.isPresent() ? reader.get() : sql.stamp();
            boolean isWrite = found.isWrite();
            if (Shape.isEagerRequested() && !isWrite && stamp.isPrimary()) {
                // A replaced primary may keep responding for a few seconds, but cannot commit this message.
                sql.emitMessage();
            }
            phase = Phase.COMMIT_SENT;
            open.commit();
            Classification classification = OutcomeClassifier.ofSuccess(isWrite, sql.warnings());
            return new Result(classification, found, Optional.of(stamp));
        } catch (Sql.Failure e) {
            return failed(operation, phase, e.sql());
        } catch (SQLException e) {
            return failed(operation, phase, e);
        }
    }

    /**
     * Returns the isolation level for the operation. Operations that need a single snapshot run SERIALIZABLE. A standby
     * rejects that level, so reads use REPEATABLE READ there.
     */
    private int isolation(Operation operation, Connection open, Sql sql) throws SQLException {
        if (operation instanceof Operation.SetAdd
                || operation instanceof Operation.SetRead
                || operation instanceof Operation.Probe) {
            return Connection.TRANSACTION_READ_COMMITTED;
        }
        if (operation.isWrite()) {
            return Connection.TRANSACTION_SERIALIZABLE;
        }
        if (mayBeStandby) {
            open.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            mayBeStandby = sql.isInRecovery();
        }
        return mayBeStandby ? Connection.TRANSACTION_REPEATABLE_READ : Connection.TRANSACTION_SERIALIZABLE;
    }

    private Result failed(Operation operation, Phase phase, SQLException error) {
        boolean isRefusal = STANDBY_ERRORS.contains(String.valueOf(error.getSQLState()));
        if (route.host().isEmpty() || !isRefusal || !isRolledBack()) {
            close();
        }
        boolean changesRows = operation.isWrite() || operation instanceof Operation.LocalCommit;
        return new Result(OutcomeClassifier.ofError(changesRows, phase, error, null), operation, Optional.empty());
    }

    private boolean isRolledBack() {
        try {
            if (connection != null) {
                connection.rollback();
            }
            return true;
        } catch (SQLException e) {
            // The caller discards the connection.
            return false;
        }
    }

    private Connection open() throws SQLException {
        if (connection == null) {
            Properties properties = new Properties();
            properties.setProperty("user", Route.ROLE);
            properties.setProperty("password", password);
            properties.setProperty("connectTimeout", String.valueOf(connectSeconds));
            properties.setProperty("loginTimeout", String.valueOf(2 * connectSeconds));
            properties.setProperty("socketTimeout", String.valueOf(RESPONSE_TIMEOUT_SECONDS));
            Connection made = DriverManager.getConnection(route.url(), properties);
            made.setAutoCommit(false);
            connection = made;
            mayBeStandby = true;
        }
        return connection;
    }

    /** Returns true if the connection is still open after the last operation. */
    boolean isOpen() {
        return connection != null;
    }

    @Override
    public void close() {
        Connection old = connection;
        connection = null;
        if (old != null) {
            abort(old);
        }
    }

    static void abort(Connection old) {
        try {
            // Abort instead of closing, because close would wait for an unresponsive server.
            old.abort(Runnable::run);
        } catch (SQLException e) {
            // The connection is no longer used, so the failure does not matter.
            return;
        }
    }
}
