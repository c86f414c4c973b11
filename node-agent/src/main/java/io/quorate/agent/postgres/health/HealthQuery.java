package io.quorate.agent.postgres.health;

import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.health.Activity.State;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.StandbyPosition;
import io.quorate.consensus.model.WalPosition;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Queries the state of the server once. It owns the monitoring session while it runs, and closes the session if it fails. */
final class HealthQuery {
    /**
     * Limits lock waits, because a backend that waits for a locked system catalog makes no progress. A new connection
     * then shows whether logins are blocked as well.
     */
    private static final String LOCK_TIMEOUT = "SET lock_timeout = '500ms'";

    private final ServerSessions sessions;
    private final Duration statementLimit;
    private final Duration connectLimit;
    private volatile Optional<ServerSession> inUse = Optional.empty();
    private volatile Optional<RefusedByServer> refusal = Optional.empty();

    HealthQuery(ServerSessions sessions, Duration statementLimit, Duration connectLimit) {
        this.sessions = sessions;
        this.statementLimit = statementLimit;
        this.connectLimit = connectLimit;
    }

    /**
     * The result of one health query.
     *
     * @param session the monitoring session, or empty if it could not be kept open
     */
    record Result(SessionObservation observation, Optional<WalPosition> position, Optional<ServerSession> session) {}

    /** Replaces the timeouts that a session was opened with by those of a monitoring session. */
    static ServerSession prepare(ServerSession session, Duration statementLimit) throws SQLException {
        if (session.mayBeKept()) {
            try {
                session.setTimeouts(Deadline.in(statementLimit), true);
                session.execute(LOCK_TIMEOUT);
            } catch (SQLException e) {
                session.close();
                throw e;
            }
        }
        return session;
    }

    /**
     * Runs the query in the given session, or in a new one.
     *
     * @param recentRefusal a recent rejection, which is rethrown without a login because each rejected login adds lines
     *     to the server log
     */
    Result run(Optional<ServerSession> kept, Optional<RefusedByServer> recentRefusal) throws SQLException {
        ServerSession session = kept.isPresent() ? kept.get() : open(recentRefusal);
        if (!session.mayBeKept()) {
            SessionObservation observation;
            try (session) {
                observation = query(session);
            }
            return new Result(observation, position(observation), Optional.empty());
        }
        try {
            SessionObservation look = query(session);
            return new Result(look, position(look), Optional.of(session));
        } catch (SQLException | RuntimeException e) {
            session.close();
            throw e;
        }
    }

    private SessionObservation query(ServerSession session) throws SQLException {
        inUse = Optional.of(session);
        try {
            return SessionObservation.of(session);
        } finally {
            inUse = Optional.empty();
        }
    }

    private ServerSession open(Optional<RefusedByServer> recentRefusal) throws SQLException {
        if (recentRefusal.isPresent()) {
            sessions.probe(Deadline.in(connectLimit));
            throw recentRefusal.get();
        }
        try {
            return prepare(sessions.open(Deadline.in(connectLimit)), statementLimit);
        } catch (RefusedByServer refused) {
            refusal = Optional.of(refused);
            throw refused;
        }
    }

    private Optional<WalPosition> position(SessionObservation observation) throws SQLException {
        if (!observation.isInRecovery()) {
            sessions.closeKeptReplication();
            return observation.primaryPosition();
        }
        try (ServerSession replication = sessions.keptReplication(Deadline.in(connectLimit))) {
            replication.setTimeouts(Deadline.in(statementLimit), false);
            inUse = Optional.of(replication);
            try {
                return Optional.of(StandbyPosition.of(replication));
            } finally {
                inUse = Optional.empty();
            }
        }
    }

    /** Returns the server's reason if it refused a new session. */
    Optional<RefusedByServer> refusal() {
        return refusal;
    }

    /**
     * Returns true if the backend that must respond was stopped by a signal. Waiting for it is pointless, however busy
     * the server is.
     */
    boolean isBackendStopped() {
        return inUse.flatMap(ServerSession::backendPid)
                .filter(pid -> ActivitySampler.stateOf(pid) == State.STOPPED)
                .isPresent();
    }

    /** Closes the session that the query waits for. Returns false if the query has no session yet. */
    boolean abort() {
        Optional<ServerSession> session = inUse;
        session.ifPresent(ServerSession::abort);
        return session.isPresent();
    }
}
