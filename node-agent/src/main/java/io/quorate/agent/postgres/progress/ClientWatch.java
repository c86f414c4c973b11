package io.quorate.agent.postgres.progress;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.CommitsBlocked;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Abandons the checkpoint before a stop when clients can no longer write. While that operation runs, the control loop neither changes
 * {@code synchronous_standby_names} nor replaces a server that hangs. Not thread-safe.
 */
final class ClientWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ClientWatch.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration LONGEST_OUTAGE = Duration.ofSeconds(5);

    /** Identifies each commit that waits for synchronous standbys. */
    private static final String WAITING_COMMITS =
            "SELECT concat(pid, ' ', backend_xid, ' ', query_start) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

    private final ServerContext context;
    private Deadline nextCheck = Deadline.in(INTERVAL);
    private Deadline stoppedPostmaster = Deadline.in(LONGEST_OUTAGE);
    private Map<String, Deadline> waitingCommits = Map.of();

    ClientWatch(ServerContext context) {
        this.context = context;
    }

    /** Fails if clients have been unable to write for too long. The check runs at most once a second. */
    void requireClientsCanWrite() throws OperationFailed {
        if (!nextCheck.hasPassed()) {
            return;
        }
        if (context.processes()
                .postmaster()
                .flatMap(ProcessStatus::of)
                .filter(ProcessStatus::isStopped)
                .isEmpty()) {
            stoppedPostmaster = Deadline.in(LONGEST_OUTAGE);
            checkCommits();
        } else if (stoppedPostmaster.hasPassed()) {
            throw new OperationFailed("abandoned because the postmaster is stopped");
        }
        nextCheck = Deadline.in(INTERVAL);
    }

    private void checkCommits() throws OperationFailed {
        Map<String, Deadline> current = new HashMap<>();
        try (ServerSession session = context.sessions().openQuickly(Deadline.in(LONGEST_OUTAGE))) {
            session.rows(WAITING_COMMITS).stream()
                    .flatMap(row -> row.get(0).stream())
                    .forEach(commit ->
                            current.put(commit, waitingCommits.getOrDefault(commit, Deadline.in(LONGEST_OUTAGE))));
        } catch (SQLException e) {
            // An overloaded server responds late. The commits that were seen before keep their deadlines for the next
            // check.
            LOG.atInfo().log("could not check whether commits wait for standbys: {}", e.getMessage());
            return;
        }
        waitingCommits = current;
        if (current.values().stream().anyMatch(Deadline::hasPassed)) {
            throw new CommitsBlocked();
        }
    }
}
