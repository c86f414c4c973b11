package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Logins that were let in by lines of pg_hba that have been changed since: a session shows in pg_stat_activity when its client has proven who
 * it is, for which it may take a minute (authentication_timeout). From version 18 on it shows before that, too, as one that is starting.
 */
final class LoginsInProgress {
    /** Of an entry of pg_stat_activity: whoever it is has proven that. */
    static final String IS_SESSION = "state IS DISTINCT FROM 'starting'";

    private static final Duration POLL = Duration.ofMillis(10);

    /** Time for a login to end by itself: those of the agents take milliseconds. */
    private static final Duration GRACE = Duration.ofMillis(300);

    /** Children of the postmaster that no view shows either; they ignore SIGTERM. */
    private static final Pattern OTHERS =
            Pattern.compile(": (logger|stats collector|archiver( (last was|failed on|archiving) .*)?) *$");

    private final ServerContext on;

    LoginsInProgress(ServerContext on) {
        this.on = on;
    }

    /**
     * Returns when each of those that there are now is a session that shows, or has ended.
     *
     * @return those that do neither, for people: whoever asks for the password may wait for another system
     */
    List<String> awaitOrEnd(ServerSession session, Deadline deadline) throws SQLException, InterruptedException {
        Set<Long> unseen = new HashSet<>(on.processes().all());
        on.processes().postmaster().ifPresent(unseen::remove);
        unseen.removeIf(LoginsInProgress::isOther);
        Deadline patience = Deadline.in(GRACE);
        Deadline end = deadline.atMost(GRACE.plus(ClientAdmission.LONGEST_GOODBYE));
        while (true) {
            for (var row : session.rows("SELECT pid FROM pg_stat_activity WHERE " + IS_SESSION)) {
                row.get(0).map(Long::valueOf).ifPresent(unseen::remove);
            }
            unseen.removeIf(pid -> !on.processes().isAlive(pid));
            if (unseen.isEmpty() || end.hasPassed()) {
                return unseen.stream()
                        .map(pid -> "process " + pid + ", a login in progress")
                        .toList();
            }
            if (patience.hasPassed()) {
                unseen.forEach(LoginsInProgress::terminate);
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    private static boolean isOther(long pid) {
        return OTHERS.matcher(String.join(" ", ProcessStatus.argumentsOf(pid))).find();
    }

    private static void terminate(long pid) {
        Optional<ProcessHandle> handle = ProcessHandle.of(pid);
        handle.ifPresent(ProcessHandle::destroy);
    }
}
