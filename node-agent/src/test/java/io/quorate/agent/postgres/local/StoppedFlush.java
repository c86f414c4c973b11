package io.quorate.agent.postgres.local;

import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Simulates a frozen disk by suspending a backend while it holds the WAL write lock, so that no commit completes.
 *
 * <p>With {@code commit_delay}, a backend spends nearly all of its time asleep under that lock. A backend that is
 * suspended outside that lock is resumed and suspended again. The same applies if it holds another lock: the lock on
 * the list of transactions, for example, would block even reads.
 */
final class StoppedFlush implements AutoCloseable {
    private static final Duration COMMIT_LIMIT = Duration.ofSeconds(1);
    private static final Duration SESSION_TIMEOUT = COMMIT_LIMIT.multipliedBy(5);
    private static final int ATTEMPTS = 20;
    private static final String COMMIT = "SELECT pg_logical_emit_message(true, 'test', 'commit')";

    private final TestServer primary;
    private final ServerSession session;
    private final long backend;
    private final Thread thread;

    private StoppedFlush(TestServer primary) throws SQLException {
        this.primary = primary;
        this.session = primary.openSession();
        session.execute("SET commit_delay = 100000");
        session.execute("SET commit_siblings = 0");
        session.execute("SET statement_timeout = 0");
        this.backend = Long.parseLong(session.text("SELECT pg_backend_pid()::text"));
        this.thread = new Thread(this::commit, "committing");
        this.thread.setDaemon(true);
    }

    static StoppedFlush of(TestServer primary) throws SQLException {
        StoppedFlush flush = new StoppedFlush(primary);
        flush.thread.start();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            StandInServer.stop(flush.backend);
            if (!flush.doCommitsComplete() && flush.blocksOnlyCommits()) {
                return flush;
            }
            flush.resume();
        }
        flush.close();
        throw new AssertionError(
                "could not suspend the backend during a flush in " + ATTEMPTS + " attempts\n" + primary.endOfLog());
    }

    private void commit() {
        try {
            session.execute(
                    "DO $$ BEGIN LOOP PERFORM pg_logical_emit_message(true, 'test', 'busy'); COMMIT; END LOOP; END $$");
        } catch (SQLException ended) {
            // The test terminated the session, or the server stopped.
            session.close();
        }
    }

    private boolean doCommitsComplete() {
        try (ServerSession other = open()) {
            other.execute("SET statement_timeout = " + COMMIT_LIMIT.toMillis());
            other.execute(COMMIT);
            return true;
        } catch (SQLException late) {
            return false;
        }
    }

    /** Returns true if other sessions can still read and can see a commit that waits for the flush. */
    private boolean blocksOnlyCommits() {
        try (ServerSession reader = open()) {
            return Boolean.parseBoolean(
                    reader.text("SELECT (count(*) > 0)::text FROM pg_stat_activity WHERE wait_event = 'WALWrite'"));
        } catch (SQLException late) {
            return false;
        }
    }

    private ServerSession open() throws SQLException {
        ServerFiles files =
                new ServerFiles(primary.settings().data(), primary.settings().state());
        return new ServerSessions(primary.settings(), files, new Problems()).open(Deadline.in(SESSION_TIMEOUT));
    }

    void resume() {
        StandInServer.signal("-CONT", backend);
    }

    /** Resumes and terminates the backend, whatever state the server is in by now. */
    @Override
    public void close() {
        if (StandInServer.isLiving(backend)) {
            resume();
            primary.query("SELECT pg_terminate_backend(" + backend + ")::text");
        }
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
