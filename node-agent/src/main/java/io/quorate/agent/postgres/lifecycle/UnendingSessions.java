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
 * Sessions that would not end if they were told to. PostgreSQL names what a process of its own waits for, and wakes it up from that. One that sleeps
 * while there is no such name is in somebody else's call: it reads a pipe, or runs a function in another language. Only what burns the
 * processor there is not found.
 */
public final class UnendingSessions {
    /** Reads and writes of files sleep as well, for moments. */
    private static final Duration LONGEST_SLEEP = Duration.ofSeconds(1);

    private static final Duration POLL = Duration.ofMillis(20);

    /**
     * Whoever runs statements of users. PostgreSQL's own processes, and those of extensions, take naps without a name, from which a signal wakes
     * them: the checkpointer of version 13 between two writes, pg_cron's launcher while a job runs.
     */
    private static final String WITHOUT_A_NAME = "SELECT " + SessionText.COLUMNS + " FROM pg_stat_activity"
            + " WHERE wait_event IS NULL AND pid <> pg_backend_pid()"
            + " AND backend_type IN ('client backend', 'parallel worker', 'autovacuum worker')";

    private final ServerContext on;

    public UnendingSessions(ServerContext on) {
        this.on = on;
    }

    /** Takes no longer than a look, unless there is a suspicion. */
    public List<String> find(Deadline deadline) throws SQLException, InterruptedException {
        try (ServerSession session = on.sessions().open(deadline)) {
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
        for (List<Optional<String>> row : session.rows(WITHOUT_A_NAME)) {
            row.get(0)
                    .map(Long::valueOf)
                    .filter(UnendingSessions::isAsleep)
                    .ifPresent(pid -> found.put(pid, SessionText.of(row)));
        }
        return found;
    }

    /** One that waits for a program of its own ends with that: the signal goes to both. */
    private static boolean isAsleep(long pid) {
        boolean sleeps = ProcessStatus.of(pid).filter(ProcessStatus::isAsleep).isPresent();
        return sleeps
                && ProcessHandle.of(pid)
                        .filter(process -> process.children().findAny().isEmpty())
                        .isPresent();
    }
}
