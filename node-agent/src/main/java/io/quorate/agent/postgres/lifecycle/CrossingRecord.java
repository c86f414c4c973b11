package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rewind.WalFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamRefusal;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes an incomplete WAL record that begins at a fork of the upstream's history and continues in the next segment.
 *
 * <p>PostgreSQL requests the rest of such a record from the new timeline, and so never fetches the segment in which that timeline begins. Its WAL
 * receiver then acknowledges commits that the standby does not hold. The WAL files decide, because a standby that was restarted does not report the
 * record as received.
 */
public final class CrossingRecord {
    private static final Logger LOG = LoggerFactory.getLogger(CrossingRecord.class);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration STOP_STALL = Duration.ofSeconds(30);

    private final ServerContext context;
    private final WalFiles wal;
    private final List<WalPosition> records = new ArrayList<>();

    private CrossingRecord(ServerContext context, WalFiles wal) {
        this.context = context;
        this.wal = wal;
    }

    /**
     * Examines a running standby. The upstream is contacted only if unreplayed WAL may reach the end of a segment.
     *
     * @param end the position that the standby reports
     * @throws OperationFailed if the upstream's history is needed and cannot be read
     */
    static CrossingRecord find(
            ServerContext context, ServerSession own, Upstream upstream, WalPosition end, Deadline deadline)
            throws IOException, SQLException, OperationFailed {
        Lsn replayed = Lsn.parse(own.text("SELECT COALESCE(pg_last_wal_replay_lsn(), '0/0')::text"));
        CrossingRecord found =
                new CrossingRecord(context, new WalFiles(context.files().wal(), WalSegments.segmentSize(own)));
        if (!found.wal.hasFilledSegmentFrom(new WalPosition(end.timeline(), replayed))) {
            return found;
        }
        for (TimelineHistory.Fork fork : historyOf(context, upstream, deadline).forks()) {
            WalPosition start = new WalPosition(fork.timeline(), fork.lsn());
            boolean isAhead = !end.timeline().isAfter(fork.timeline()) && !replayed.isAfter(fork.lsn());
            if (isAhead && found.wal.isIncompleteAcrossSegments(start, end)) {
                found.records.add(start);
            }
        }
        return found;
    }

    /**
     * Checks a former primary that is about to be promoted again in the same epoch. Its standbys would switch to the
     * new timeline without their agents, and they can hold such a record only if this server does.
     *
     * @throws OperationFailed if the WAL ends in an incomplete record that crosses a segment boundary, or if that
     *     cannot be determined
     */
    public static void requireNone(ServerContext context, BooleanSupplier isLeaseSafe, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        new PromotableStandby(context).prepare(isLeaseSafe, deadline);
        Deadline afterReplay = deadline.restarted();
        try (ServerSession session = context.sessions().openQuickly(afterReplay)) {
            SessionObservation observation = PromotableStandby.requirePromotable(session);
            WalPosition end = context.sessions().standbyWalEnd(afterReplay);
            WalPosition replayed =
                    new WalPosition(end.timeline(), observation.replayLsn().orElse(end.lsn()));
            WalFiles wal = new WalFiles(context.files().wal(), WalSegments.segmentSize(session));
            if (observation.isReplayDelayed() ? wal.hasFilledSegmentFrom(replayed) : wal.crossesSegmentEnd(replayed)) {
                throw new OperationFailed("not promoted in the same epoch: the WAL after " + replayed.lsn()
                        + " may end in an incomplete record that crosses a segment boundary."
                        + " The standbys will discard that record after a new election");
            }
        }
    }

    private static TimelineHistory historyOf(ServerContext context, Upstream upstream, Deadline deadline)
            throws OperationFailed {
        try {
            return new UpstreamProbe(context, upstream, deadline.atMost(QUERY_TIMEOUT)).history();
        } catch (SQLException refusal) {
            throw new OperationFailed("could not read the timeline history of " + upstream.node() + ": "
                    + UpstreamRefusal.describe(upstream, refusal));
        }
    }

    boolean exists() {
        return !records.isEmpty();
    }

    /** Stops the standby, removes the record, and starts the standby again without an upstream. */
    void discard() throws IOException, OperationFailed, InterruptedException {
        new ServerStop(context).run(Deadline.in(STOP_STALL));
        for (WalPosition record : records) {
            context.incarnation().flushedWal().limitTo(record);
            wal.discardFrom(record);
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("lsn", record.lsn())
                    .log("stopped the standby and discarded an incomplete WAL record that crosses a segment boundary");
        }
        var _ = new ServerStart(context).run(Deadline.in(StandbyRestart.REPLAY_STALL_TIMEOUT));
    }
}
