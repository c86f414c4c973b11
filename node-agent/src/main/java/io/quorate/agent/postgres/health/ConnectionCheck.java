package io.quorate.agent.postgres.health;

import io.quorate.agent.os.RunningTime;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.health.Activity.State;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;

/**
 * Checks that the postmaster accepts connections, because an existing backend continues to answer when its postmaster hangs. The postmaster is
 * probed every 2 s, and the monitoring session is replaced every 30 s. Each check costs a process, so an overloaded server is only probed, at
 * longer intervals. At most one check is outstanding. Not thread-safe.
 */
final class ConnectionCheck {
    private static final Duration SESSION_LIFETIME = Duration.ofSeconds(30);
    private static final Duration BETWEEN_PROBES = Duration.ofSeconds(2);

    /** How long a server counts as overloaded after a late response, and how often it is probed during that time. */
    private static final Duration OVERLOAD_INTERVAL = Duration.ofSeconds(30);

    private final ServerSessions sessions;
    private final Executor threads;
    private final Duration longestWait;
    private Optional<BackgroundCall<Optional<ServerSession>>> pending = Optional.empty();
    private OptionalLong waitingSince = OptionalLong.empty();
    private boolean isLogin;
    private long lastCheck = RunningTime.nanoTime() - OVERLOAD_INTERVAL.toNanos();
    private Deadline endOfSession = Deadline.in(Duration.ZERO);
    private Deadline endOfOverload = Deadline.in(Duration.ZERO);

    ConnectionCheck(ServerSessions sessions, Executor threads, Duration longestWait) {
        this.sessions = sessions;
        this.threads = threads;
        this.longestWait = longestWait;
    }

    /**
     * Starts a check if one is due and waits for it until the deadline, or collects the result of an earlier check without waiting.
     *
     * @return a session that replaces the monitoring session
     * @throws SQLException if the connection failed for another reason than a timeout or a refusal
     */
    Optional<ServerSession> check(long postmaster, Deadline deadline) throws SQLException, InterruptedException {
        boolean isNew = pending.isEmpty();
        if (isNew && waitingSince.isEmpty() && !isDue(postmaster)) {
            return Optional.empty();
        }
        BackgroundCall<Optional<ServerSession>> call = pending.orElseGet(this::start);
        pending = Optional.of(call);
        try {
            Optional<Optional<ServerSession>> result = call.await(isNew ? deadline : Deadline.in(Duration.ZERO));
            if (result.isPresent()) {
                finished();
            } else if (delay().isPresent()) {
                postpone();
            }
            return result.orElse(Optional.empty());
        } catch (RefusedByServer alive) {
            // A rejection shows that the postmaster is alive. ServerSessions has already reported it.
            finished();
            return Optional.empty();
        } catch (SQLException e) {
            pending = Optional.empty();
            if (ObservationSessions.isTimeout(e, call)) {
                return Optional.empty();
            }
            finished();
            throw e;
        }
    }

    private boolean isDue(long postmaster) {
        long elapsed = RunningTime.nanoTime() - lastCheck;
        if (endOfOverload.hasPassed()) {
            return endOfSession.hasPassed() || elapsed >= BETWEEN_PROBES.toNanos();
        }
        return elapsed >= OVERLOAD_INTERVAL.toNanos() || ActivitySampler.stateOf(postmaster) != State.ALIVE;
    }

    private BackgroundCall<Optional<ServerSession>> start() {
        boolean isRetry = waitingSince.isPresent();
        if (!isRetry) {
            waitingSince = OptionalLong.of(RunningTime.nanoTime());
            isLogin = endOfSession.hasPassed() && endOfOverload.hasPassed();
        }
        if (!isLogin) {
            return new BackgroundCall<>(threads, () -> {
                sessions.probe(Deadline.in(longestWait));
                return Optional.empty();
            });
        }
        endOfSession = Deadline.in(SESSION_LIFETIME);
        Deadline limit = Deadline.in(isRetry ? longestWait : ObservationSessions.FIRST_ATTEMPT);
        return new BackgroundCall<>(threads, () -> login(limit));
    }

    private Optional<ServerSession> login(Deadline limit) throws SQLException {
        return Optional.of(HealthQuery.prepare(sessions.openNew(limit), longestWait.dividedBy(2)));
    }

    private void finished() {
        pending = Optional.empty();
        waitingSince = OptionalLong.empty();
        lastCheck = RunningTime.nanoTime();
    }

    /** Returns how long the current check has been waiting, or empty if it is not late. */
    Optional<Duration> delay() {
        return waitingSince.stream()
                .mapToObj(since -> Duration.ofNanos(RunningTime.nanoTime() - since))
                .filter(waited -> waited.compareTo(ObservationSessions.LATE) >= 0)
                .findFirst();
    }

    /** Records that the server is overloaded. */
    void postpone() {
        endOfOverload = Deadline.in(OVERLOAD_INTERVAL);
    }

    /** Records that a new monitoring session was opened, which makes an outstanding check unnecessary. */
    void connected() {
        abandon();
        endOfSession = Deadline.in(SESSION_LIFETIME);
    }

    void abandon() {
        pending.ifPresent(call -> call.abandon(session -> session.ifPresent(ServerSession::close)));
        finished();
    }
}
