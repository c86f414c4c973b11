package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds sessions that would not exit if they were terminated. PostgreSQL reports a wait event for each of its own
 * waits, and can interrupt those. A process that sleeps without a wait event is inside foreign code: it reads a pipe,
 * or runs a function in another language. Only foreign code that keeps using the CPU is not detected.
 */
public final class UninterruptibleSessions {
    /** How long a process must sleep to count as stuck. File reads and writes also sleep, but only briefly. */
    private static final Duration LONGEST_SLEEP = Duration.ofSeconds(1);

    private static final Duration POLL = Duration.ofMillis(20);

    /**
     * Selects the processes without a wait event that run user statements. PostgreSQL's own processes and those of
     * extensions also sleep without a wait event, but a signal wakes them: for example the checkpointer of PostgreSQL
     * 13 between two writes, or pg_cron's launcher while a job runs.
     */
    private static final String WITHOUT_WAIT_EVENT = "SELECT " + SessionText.COLUMNS + " FROM pg_stat_activity"
            + " WHERE wait_event IS NULL AND pid <> pg_backend_pid()"
            + " AND backend_type IN ('client backend', 'parallel worker', 'autovacuum worker')";

    private final ServerContext context;

    public UninterruptibleSessions(ServerContext context) {
        this.context = context;
    }

    /** Returns descriptions of the stuck sessions. Takes only one query unless a session is suspected. */
    public List<String> find(Deadline deadline) throws SQLException, InterruptedException {
        try (ServerSession session = context.sessions().open(deadline)) {
            Map<Long, String> asleep = asleep(session);
            Deadline end = deadline.atMost(LONGEST_SLEEP);
            while (!asleep.isEmpty() && !end.hasPassed()) {
                Thread.sleep(POLL.toMillis());
                asleep.keySet().removeIf(pid -> !isAsleep(pid));
            }
            if (!asleep.isEmpty()) {
                asleep.keySet().retainAll(asleep(session).keySet());
            }
            return List.copyOf(asleep.values());
        }
    }

    private static Map<Long, String> asleep(ServerSession session) throws SQLException {
        Map<Long, String> found = new TreeMap<>();
        for (List<Optional<String>> row : session.rows(WITHOUT_WAIT_EVENT)) {
            row.get(0)
                    .map(Long::valueOf)
                    .filter(UninterruptibleSessions::isAsleep)
                    .ifPresent(pid -> found.put(pid, SessionText.of(row)));
        }
        return found;
    }

    /**
     * Returns true if the process is asleep and has no children. A process that waits for its own child exits with it,
     * because the signal goes to both.
     */
    private static boolean isAsleep(long pid) {
        boolean sleeps = ProcessStatus.of(pid).filter(ProcessStatus::isAsleep).isPresent();
        return sleeps
                && ProcessHandle.of(pid)
                        .filter(process -> process.children().findAny().isEmpty())
                        .isPresent();
    }
}
