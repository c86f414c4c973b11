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
final class Reserve {
    /** How long to wait for another borrower to return the session. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** The age at which the session is replaced, so that it picks up the current settings. */
    private static final Duration LIFETIME = Duration.ofSeconds(30);

    private final boolean takesStatements;
    private final BlockingQueue<ServerSession> idle = new ArrayBlockingQueue<>(1);
    private volatile boolean isLent;
    private volatile Deadline end = Deadline.in(Duration.ZERO);

    /**
     * Creates an empty holder.
     *
     * @param takesStatements true if the session accepts SQL, and not only replication commands
     */
    Reserve(boolean takesStatements) {
        this.takesStatements = takesStatements;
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
            kept.get().setLimit(deadline, takesStatements);
            return Optional.of(lend(kept.get()));
        } catch (SQLException e) {
            lose(kept.get());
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
            kept.requireAnswer(deadline, takesStatements);
            return Optional.of(lend(kept));
        } catch (SQLException goneOrSilent) {
            lose(kept);
            return Optional.empty();
        }
    }

    /** Returns a view of the session that becomes the spare session when the borrower closes it. */
    ServerSession lend(ServerSession own) {
        isLent = true;
        return own.lentBy(this::takeBack);
    }

    boolean isDue() {
        return end.hasPassed();
    }

    void replace(ServerSession fresh) {
        clear();
        end = Deadline.in(LIFETIME);
        put(fresh);
    }

    void clear() {
        end = Deadline.in(Duration.ZERO);
        Optional.ofNullable(idle.poll()).ifPresent(ServerSession::close);
    }

    private void takeBack(ServerSession own) {
        isLent = false;
        if (own.isGone()) {
            lose(own);
        } else {
            put(own);
        }
    }

    private void lose(ServerSession session) {
        end = Deadline.in(Duration.ZERO);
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
        long patience = Math.min(PATIENCE.toMillis(), deadline.remaining().toMillis() / 2);
        try {
            return Optional.ofNullable(idle.poll(patience, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }
}
