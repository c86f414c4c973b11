package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.datadir.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * One session that stays open: for when no new one can begin, since a server goes on with those that it has let in, and for who has no time to
 * wait for one. One borrower at a time; whoever closes it gives it back. Thread-safe.
 */
final class Reserve {
    /** Another borrower may be about to give it back. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** Then it is replaced by a new one, in which what is set now holds. */
    private static final Duration LIFETIME = Duration.ofSeconds(30);

    private final boolean takesStatements;
    private final BlockingQueue<ServerSession> idle = new ArrayBlockingQueue<>(1);
    private volatile boolean isLent;
    private volatile Deadline end = Deadline.in(Duration.ZERO);

    /** @param takesStatements SQL, and not only replication commands */
    Reserve(boolean takesStatements) {
        this.takesStatements = takesStatements;
    }

    /**
     * Empty when there is none, when somebody has it, and when its server has gone.
     *
     * @throws SQLException when it does not answer: then the server is silent, whatever it says at the door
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

    /** For who can open another one: empty also when somebody has it, and when it does not answer soon. */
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

    /** Takes it in when the borrower closes it. */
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
