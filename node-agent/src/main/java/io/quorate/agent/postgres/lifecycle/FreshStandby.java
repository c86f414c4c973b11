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
 * Starts a standby's server again behind the fence, to be rid of sessions that do not end: PostgreSQL cannot interrupt a call into the system or
 * into another language, and a single process cannot be killed without all others. The standby keeps what it has received, because that is
 * flushed, and what it has promised, because that stands in a file.
 */
final class FreshStandby {
    private static final Logger LOG = LoggerFactory.getLogger(FreshStandby.class);
    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    /** How long the replay from the last restartpoint may make no progress. */
    static final Duration REPLAY = Duration.ofMinutes(10);

    private final ServerContext on;

    FreshStandby(ServerContext on) {
        this.on = on;
    }

    /**
     * @param staying the sessions, for people
     * @param before how far its WAL went at least
     * @return where its WAL ends
     */
    WalPosition make(List<String> staying, Optional<Lsn> before)
            throws IOException, OperationFailed, InterruptedException {
        LOG.atWarn()
                .addKeyValue("node", on.settings().node())
                .addKeyValue("sessions", staying)
                .log("the standby's server is ended and started again: these sessions were told to end and do not");
        if (!on.processes().endAll(END_LIMIT)) {
            throw new OperationFailed("the server does not end, and neither do these sessions: " + staying);
        }
        WalPosition now = new ServerStart(on).run(Deadline.in(REPLAY));
        if (before.filter(end -> end.isAfter(now.lsn())).isPresent()) {
            throw new OperationFailed(
                    "the server had WAL up to " + before.get() + ", and after a new start has come to " + now.lsn()
                            + " only: no election counts with this node until it has replayed the rest");
        }
        return now;
    }
}
