package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.datadir.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Keeps one session open, for when no new session can be opened (a server continues to serve existing sessions) and for
 * callers that have no time to open one. It has one borrower at a time, who returns it by closing it. This class is
 * thread-safe.
 */
final class SpareSession {
    /** How long to wait for another borrower to return the session. */
    private static final Duration BORROW_TIMEOUT = Duration.ofSeconds(2);

    /** The age at which the session is replaced, so that it picks up the current settings. */
    private static final Duration LIFETIME = Duration.ofMinutes(10);

    private final boolean acceptsSql;
    private final BlockingQueue<ServerSession> idle = new ArrayBlockingQueue<>(1);
    private volatile boolean isLent;
    private volatile Deadline expiry = Deadline.in(Duration.ZERO);

    /**
     * Creates an empty holder.
     *
     * @param acceptsSql true if the session accepts SQL, and not only replication commands
     */
    SpareSession(boolean acceptsSql) {
        this.acceptsSql = acceptsSql;
    }

    /**
     * Borrows the session. Returns empty if there is none, if it is in use, or if its server has exited.
     *
     * @throws SQLException if the session does not respond; the server is then unresponsive, even if it answers
     *     connection attempts
     */
    Optional<ServerSession> borrow(Deadline deadline) throws SQLException {
        Optional<ServerSession> kept = take(deadline);
        if (kept.isEmpty()) {
            return kept;
        }
        try {
            kept.get().setTimeouts(deadline, acceptsSql);
            return Optional.of(lend(kept.get()));
        } catch (SQLException e) {
            discard(kept.get());
            if (ServerSession.isTimeout(e)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /**
     * Borrows the session for a caller that can open another one. Also returns empty if the session is in use or does
     * not respond quickly.
     */
    Optional<ServerSession> borrowIfIdle(Deadline deadline) {
        ServerSession kept = idle.poll();
        if (kept == null) {
            return Optional.empty();
        }
        try {
            kept.requireResponsive(deadline, acceptsSql);
            return Optional.of(lend(kept));
        } catch (SQLException goneOrSilent) {
            discard(kept);
            return Optional.empty();
        }
    }

    /** Returns a view of the session that becomes the spare session when the borrower closes it. */
    ServerSession lend(ServerSession own) {
        isLent = true;
        return own.lentBy(this::onReturn);
    }

    boolean needsReplacement() {
        return expiry.hasPassed();
    }

    void replace(ServerSession fresh) {
        clear();
        expiry = Deadline.in(LIFETIME);
        put(fresh);
    }

    void clear() {
        expiry = Deadline.in(Duration.ZERO);
        Optional.ofNullable(idle.poll()).ifPresent(ServerSession::close);
    }

    private void onReturn(ServerSession own) {
        isLent = false;
        if (own.isClosed()) {
            discard(own);
        } else {
            put(own);
        }
    }

    private void discard(ServerSession session) {
        expiry = Deadline.in(Duration.ZERO);
        session.close();
    }

    private void put(ServerSession session) {
        if (!idle.offer(session)) {
            session.close();
        }
    }

    private Optional<ServerSession> take(Deadline deadline) {
        Optional<ServerSession> kept = Optional.ofNullable(idle.poll());
        if (kept.isPresent() || !isLent) {
            return kept;
        }
        long timeoutMillis =
                Math.min(BORROW_TIMEOUT.toMillis(), deadline.remaining().toMillis() / 2);
        try {
            return Optional.ofNullable(idle.poll(timeoutMillis, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }
}
