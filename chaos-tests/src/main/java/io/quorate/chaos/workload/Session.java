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
 * One client's connection, made when it is needed and thrown away after every failure; but whoever wants this one server goes on when a
 * standby has refused to write. For one thread.
 */
final class Session implements AutoCloseable {
    /** Longer than a failover takes: a client that gives up earlier learns less. */
    private static final int ANSWER_SECONDS = 12;

    /** An overloaded server accepts no new connection, so the client that looks for a late fence keeps its connection for as long as it can. */
    private static final int LOCAL_COMMIT_MILLISECONDS = 30_000;

    /** So that a client soon turns to another host. */
    private static final int CONNECT_SECONDS = 2;

    private static final int PATIENT_SECONDS = 20;
    /** Of a write, and of SERIALIZABLE. */
    private static final Set<String> REFUSALS_OF_STANDBYS = Set.of("25006", "0A000");

    private final Route route;
    private final String password;
    private final int connectSeconds;
    private @Nullable Connection connection;
    /** Until it has said otherwise: a session outlives a promotion, and no other change of what its server is. */
    private boolean mayBeStandby = true;

    /**
     * What came of an operation.
     *
     * @param found the operation with what was read; of use only with {@link Outcome#OK}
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

    /** For when all hosts are well, and a busy machine is no reason to know less. */
    static Session patient(Route route, String password) {
        return new Session(route, password, PATIENT_SECONDS);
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
            // Who reads is asked first: a standby that is promoted meanwhile has read as a standby.
            Optional<Stamp> reader = operation.isWrite() ? Optional.empty() : Optional.of(sql.stamp());
            Operation found = operation.accept(sql);
            Stamp stamp = reader.isPresent() ? reader.get() : sql.stamp();
            boolean isWrite = found.isWrite();
            if (Shape.isEagerAsked() && !isWrite && stamp.isPrimary()) {
                // A primary that has been replaced may answer for some seconds more, and cannot commit this.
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

    /** What takes one snapshot runs SERIALIZABLE. A standby refuses that; what only reads is content with less there. */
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
        boolean isRefusal = REFUSALS_OF_STANDBYS.contains(String.valueOf(error.getSQLState()));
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
            // Whoever asks throws the connection away.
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
            properties.setProperty("socketTimeout", String.valueOf(ANSWER_SECONDS));
            Connection made = DriverManager.getConnection(route.url(), properties);
            made.setAutoCommit(false);
            connection = made;
            mayBeStandby = true;
        }
        return connection;
    }

    /** Nothing has spoken against the connection since the last operation. */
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
            // abort, not close: that would wait for a server that does not answer.
            old.abort(Runnable::run);
        } catch (SQLException e) {
            // It is not used any more, whatever became of it.
            return;
        }
    }
}
