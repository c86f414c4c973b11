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
 * Handles logins that were accepted by pg_hba.conf rules that have since changed. A session appears in pg_stat_activity
 * only after its client has authenticated, which may take a minute (authentication_timeout). Since PostgreSQL 18 it
 * appears earlier, in the state "starting".
 */
final class LoginsInProgress {
    /** An SQL condition that selects the rows of pg_stat_activity whose client has authenticated. */
    static final String IS_SESSION = "state IS DISTINCT FROM 'starting'";

    private static final Duration POLL = Duration.ofMillis(5);

    /** The time that a login is given to finish by itself. The agents' logins take milliseconds. */
    private static final Duration GRACE = Duration.ofMillis(300);

    /** Matches the other children of the postmaster that no view shows. They ignore SIGTERM. */
    private static final Pattern OTHERS =
            Pattern.compile(": (logger|stats collector|archiver( (last was|failed on|archiving) .*)?) *$");

    private final ServerContext context;

    LoginsInProgress(ServerContext context) {
        this.context = context;
    }

    /**
     * Waits until each current login has become a visible session or has exited, and terminates slow ones.
     *
     * @return descriptions of the logins that did neither, for example because authentication is waiting for an
     *     external system
     */
    List<String> awaitOrTerminate(ServerSession session, Deadline deadline) throws SQLException, InterruptedException {
        Set<Long> unseen = new HashSet<>(context.processes().all());
        context.processes().postmaster().ifPresent(unseen::remove);
        unseen.removeIf(LoginsInProgress::isOther);
        Deadline gracePeriod = Deadline.in(GRACE);
        Deadline end = deadline.atMost(GRACE.plus(ClientAdmission.TERMINATION_TIMEOUT));
        while (true) {
            for (var row : session.rows("SELECT pid FROM pg_stat_activity WHERE " + IS_SESSION)) {
                row.get(0).map(Long::valueOf).ifPresent(unseen::remove);
            }
            unseen.removeIf(pid -> !context.processes().isAlive(pid));
            if (unseen.isEmpty() || end.hasPassed()) {
                return unseen.stream()
                        .map(pid -> "process " + pid + ", a login in progress")
                        .toList();
            }
            if (gracePeriod.hasPassed()) {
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
