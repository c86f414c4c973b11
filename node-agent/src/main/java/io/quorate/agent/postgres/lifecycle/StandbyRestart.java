package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts a standby behind the fence to open its TCP port or to remove sessions that do not terminate. PostgreSQL cannot interrupt a system
 * call or a call into another language, and killing one backend brings down all others. The standby keeps its received
 * WAL, which is flushed, and its promise, which is stored in a file.
 */
final class StandbyRestart {
    private static final Logger LOG = LoggerFactory.getLogger(StandbyRestart.class);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

    /** How long the replay from the last restartpoint may make no progress. */
    static final Duration REPLAY_STALL_TIMEOUT = Duration.ofMinutes(10);

    private final ServerContext context;

    StandbyRestart(ServerContext context) {
        this.context = context;
    }

    /**
     * Kills and restarts the standby.
     *
     * @param stuckSessions descriptions of the sessions that did not terminate
     * @param before a position that the standby's WAL had reached
     * @return the position at which its WAL ends after the restart
     */
    WalPosition run(List<String> stuckSessions, Optional<Lsn> before)
            throws IOException, OperationFailed, InterruptedException {
        LOG.atWarn()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("sessions", stuckSessions)
                .log(
                        "killing and restarting the standby, because {}",
                        stuckSessions.isEmpty() ? "it has no TCP port" : "these sessions did not terminate");
        if (!context.processes().killAll(KILL_TIMEOUT)) {
            throw new OperationFailed(
                    "could not kill the server after these sessions did not terminate: " + stuckSessions);
        }
        WalPosition now = new ServerStart(context).run(Deadline.in(REPLAY_STALL_TIMEOUT));
        if (before.filter(end -> end.isAfter(now.lsn())).isPresent()) {
            throw new OperationFailed("the server had WAL up to " + before.get() + ", but has reached only " + now.lsn()
                    + " after the restart; this node does not count in an election until it has replayed the rest");
        }
        return now;
    }
}
