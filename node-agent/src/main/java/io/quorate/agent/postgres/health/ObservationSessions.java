package io.quorate.agent.postgres.health;

import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.health.Activity.State;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.consensus.model.WalPosition;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the monitoring session and runs the health query in it. A late query continues in the background, and a later
 * call collects its response, because an overloaded server needs much longer to start a new backend than to respond in
 * an existing one. This class is thread-safe.
 */
public final class ObservationSessions {
    private static final Logger LOG = LoggerFactory.getLogger(ObservationSessions.class);

    /** The time after which a response counts as late. */
    static final Duration LATE = Duration.ofMillis(700);

    /** The limit for a first connection attempt. It is short because only a failed attempt shows that logins wait for a lock. */
    static final Duration FIRST_ATTEMPT = Duration.ofMillis(900);

    /** The time after which a late request may be abandoned. A first connection attempt has timed out by then. */
    private static final Duration ABANDON_AFTER = Duration.ofSeconds(2);

    private static final Duration BETWEEN_REFUSALS = Duration.ofSeconds(2);
    private static final long IDLE_THREAD_SECONDS = 2;

    private final ServerSessions sessions;
    private final Duration longestWait;
    private final ExecutorService threads = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            IDLE_THREAD_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            DaemonThreads.named("health-query"));
    private final ConnectionCheck connections;
    private long postmaster;
    private Optional<ServerSession> session = Optional.empty();
    private Optional<Pending> pending = Optional.empty();
    private boolean hasTimedOut;
    private boolean hasSessionHung;

    /**
     * Until this deadline, only short connection attempts are made. Long attempts would pile up on a server that shows
     * no progress.
     */
    private Deadline shortAttemptsUntil = Deadline.in(Duration.ZERO);

    private Optional<RefusedByServer> refusal = Optional.empty();
    private Deadline endOfRefusal = Deadline.in(Duration.ZERO);

    public ObservationSessions(ServerSessions sessions, ResponseTimeouts timeouts) {
        this.sessions = sessions;
        this.longestWait = timeouts.longestWait();
        this.connections = new ConnectionCheck(sessions, threads, longestWait);
    }

    /**
     * The response to a health query.
     *
     * @param generation the value that was passed to the call that sent the query
     */
    public record Answer(SessionObservation observation, Optional<WalPosition> position, long generation) {}

    private record Pending(
            HealthQuery query, BackgroundCall<HealthQuery.Result> call, long generation, boolean isNewSession) {}

    /**
     * Sends the health query unless one is outstanding, and waits for the response.
     *
     * @return empty if the response is late
     * @throws RefusedByServer if there is no session and the server refuses a new one
     * @throws SQLException if the query fails, or if other clients cannot connect
     */
    public synchronized Optional<Answer> poll(long seenPostmaster, long generation, Deadline deadline)
            throws SQLException, InterruptedException {
        if (seenPostmaster != postmaster) {
            close();
            postmaster = seenPostmaster;
        }
        discardEarlierFailure();
        Pending sent = pending.orElseGet(() -> send(generation));
        pending = Optional.of(sent);
        Optional<HealthQuery.Result> result = await(sent, deadline);
        if (result.isEmpty()) {
            connections.postpone();
            return Optional.empty();
        }
        pending = Optional.empty();
        hasTimedOut = false;
        hasSessionHung = false;
        refusal = Optional.empty();
        session = result.get().session();
        if (sent.isNewSession()) {
            connections.connected();
        } else {
            checkConnections(deadline);
        }
        return Optional.of(new Answer(result.get().observation(), result.get().position(), sent.generation()));
    }

    /**
     * Discards a query that has failed since the previous call, because it says nothing about the current state. A
     * rejection is kept, because it may have taken a long time to obtain.
     */
    private void discardEarlierFailure() throws RefusedByServer, InterruptedException {
        if (pending.filter(sent -> sent.call().hasFailed()).isPresent()) {
            try {
                await(pending.orElseThrow(), Deadline.in(Duration.ZERO));
            } catch (RefusedByServer refused) {
                throw refused;
            } catch (SQLException e) {
                LOG.atDebug().log("a late health query failed and is sent again: {}", e.getMessage());
            }
        }
    }

    private Pending send(long generation) {
        Optional<ServerSession> kept = session;
        session = Optional.empty();
        Optional<RefusedByServer> recent = refusal.filter(any -> !endOfRefusal.hasPassed());
        boolean allowsLongAttempt = hasTimedOut && shortAttemptsUntil.hasPassed();
        // Half of the limit leaves time to replace a session that hangs on a server that works.
        HealthQuery query =
                new HealthQuery(sessions, longestWait.dividedBy(2), allowsLongAttempt ? longestWait : FIRST_ATTEMPT);
        return new Pending(
                query, new BackgroundCall<>(threads, () -> query.run(kept, recent)), generation, kept.isEmpty());
    }

    private Optional<HealthQuery.Result> await(Pending sent, Deadline deadline)
            throws SQLException, InterruptedException {
        try {
            Optional<HealthQuery.Result> result = sent.call().await(deadline);
            if (result.isEmpty() && sent.query().isBackendStopped()) {
                abandonQuery();
            }
            return result;
        } catch (SQLException e) {
            pending = Optional.empty();
            hasTimedOut = isTimeout(e, sent.call());
            hasSessionHung |= ServerSession.isTimeout(e);
            if (sent.query().refusal().isPresent()) {
                refusal = sent.query().refusal();
                endOfRefusal = Deadline.in(BETWEEN_REFUSALS);
            }
            if (hasTimedOut) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * Returns true if the failure is a timeout. This includes the login timeout of the JDBC driver, which has no
     * SQLSTATE of its own.
     */
    static boolean isTimeout(SQLException failure, BackgroundCall<?> call) {
        boolean isConnectionFailure =
                failure.getSQLState() == null || failure.getSQLState().startsWith("08");
        return failure instanceof SQLTimeoutException
                || ServerSession.isTimeout(failure)
                || (isConnectionFailure && call.elapsed().compareTo(LATE) >= 0);
    }

    private void checkConnections(Deadline deadline) throws SQLException, InterruptedException {
        try {
            Optional<ServerSession> replacement = connections.check(postmaster, deadline);
            if (replacement.isPresent()) {
                closeSession();
                session = replacement;
            }
        } catch (SQLException e) {
            closeSession();
            throw e;
        }
    }

    /** Returns how long the postmaster has kept a new connection waiting, or empty if the connection is not late. */
    public synchronized Optional<Duration> connectionDelay() {
        return connections.delay();
    }

    /** Returns true if an established session has failed to respond, and no session has responded since. */
    public synchronized boolean hasSessionHung() {
        return hasSessionHung;
    }

    /** Records that the server has refused a session for a reason that shows a working backend. */
    public synchronized void backendAnswered() {
        hasSessionHung = false;
    }

    /** Stops waiting for a server that shows no progress. The next call starts again with a new session. */
    public synchronized void abandonLateRequests() {
        shortAttemptsUntil = Deadline.in(ABANDON_AFTER);
        if (pending.filter(sent -> sent.call().elapsed().compareTo(ABANDON_AFTER) >= 0)
                .isPresent()) {
            abandonQuery();
        }
        if (connections
                .delay()
                .filter(delay -> delay.compareTo(ABANDON_AFTER) >= 0)
                .isPresent()) {
            connections.abandon();
            closeSession();
        }
    }

    private void abandonQuery() {
        pending.ifPresent(sent -> {
            // A stopped postmaster explains the delay, so the session does not count as hung once the postmaster
            // resumes.
            hasSessionHung |= sent.query().abort() && ActivitySampler.stateOf(postmaster) == State.ALIVE;
            sent.call().abandon(result -> result.session().ifPresent(ServerSession::close));
        });
        pending = Optional.empty();
        hasTimedOut = false;
    }

    private void closeSession() {
        session.ifPresent(ServerSession::close);
        session = Optional.empty();
    }

    /** Closes all sessions, because the server has exited or the agent is stopping. Idle threads exit by themselves. */
    public synchronized void close() {
        abandonQuery();
        connections.abandon();
        closeSession();
        sessions.closeSpareSessions();
        refusal = Optional.empty();
        hasSessionHung = false;
    }
}
