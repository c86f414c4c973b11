package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyPosition;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.WalPosition;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The information that only a running standby can provide, queried before it is stopped for a rewind or a clone.
 *
 * @param end the position up to which it had received or replayed WAL, which may be later than the one in its control
 *     file; empty if it did not respond
 */
record ServerSnapshot(RelationNames names, Optional<WalPosition> end) {
    private static final Logger LOG = LoggerFactory.getLogger(ServerSnapshot.class);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);
    static final ServerSnapshot NOTHING = new ServerSnapshot(RelationNames.NONE, Optional.empty());

    /** Queries the server. The snapshot is empty if the server is not running or does not respond. */
    static ServerSnapshot of(ServerContext context, Deadline deadline) {
        if (context.processes().postmaster().isEmpty()) {
            return NOTHING;
        }
        try (ServerSession session = context.sessions().openReplication(deadline.atMost(QUERY_TIMEOUT))) {
            return new ServerSnapshot(RelationNames.of(context, deadline), Optional.of(StandbyPosition.of(session)));
        } catch (SQLException e) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .log("could not query the server before stopping it: {}", FailureText.of(e));
            return NOTHING;
        }
    }

    /**
     * Returns the end of the WAL from the control file, or the one seen before the stop if that is later on the same
     * timeline.
     */
    WalPosition endOr(WalPosition recorded) {
        return end.filter(seen -> seen.timeline().equals(recorded.timeline())
                        && seen.lsn().isAfter(recorded.lsn()))
                .orElse(recorded);
    }
}
