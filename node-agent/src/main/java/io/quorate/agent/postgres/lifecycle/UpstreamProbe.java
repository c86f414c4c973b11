package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.agent.postgres.rewind.WalFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyPosition;
import io.quorate.agent.postgres.session.UpstreamRefusal;
import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Diagnoses replication by sending an upstream the requests that this standby's WAL receiver would send (PostgreSQL
 * manual, section 55.4): first for the history of its timeline, then for the segment in which this standby's WAL ends.
 * Any rejection applies to the WAL receiver too.
 */
public final class UpstreamProbe {
    /**
     * The SQLSTATE for a WAL segment that has been removed (errcode_for_file_access in walsender.c, WalSndSegmentOpen).
     */
    private static final String UNDEFINED_FILE = "58P01";

    private final ServerContext context;
    private final Upstream upstream;
    private final Deadline deadline;
    private Optional<WalPosition> incompleteRecord = Optional.empty();
    private boolean crossesSegments;

    public UpstreamProbe(ServerContext context, Upstream upstream, Deadline deadline) {
        this.context = context;
        this.upstream = upstream;
        this.deadline = deadline;
    }

    public UpstreamAnswer probe() throws IOException, SQLException, OperationFailed {
        SessionObservation observation;
        long segmentBytes;
        try (ServerSession own = context.sessions().open(deadline)) {
            observation = SessionObservation.of(own);
            segmentBytes = WalSegments.segmentSize(own);
        }
        // Read this position before the upstream's, so that the upstream certainly has everything that it has sent to
        // this standby.
        WalPosition end = position();
        boolean hasUnreplayedWal =
                observation.replayLsn().filter(end.lsn()::isAfter).isPresent();
        Optional<UpstreamAnswer> busy = whileBusy(observation, end);
        if (busy.isPresent() && !hasUnreplayedWal) {
            return busy.get();
        }
        try {
            return compare(observation, end, segmentBytes);
        } catch (SQLException refusal) {
            return busy.orElseGet(() -> answer(end, Verdict.NOT_KNOWN, UpstreamRefusal.describe(upstream, refusal)));
        }
    }

    /**
     * Queries the upstream, and returns where the record begins if the verdict is {@link Verdict#INCOMPLETE_RECORD}.
     */
    public Optional<WalPosition> blockingRecord() throws IOException, SQLException, OperationFailed {
        return probe().verdict() == Verdict.INCOMPLETE_RECORD ? incompleteRecord : Optional.empty();
    }

    /**
     * Returns true if the last query found a {@link CrossingRecord}, which the standby cannot get past with any WAL
     * from the upstream.
     */
    public boolean crossesSegments() {
        return crossesSegments;
    }

    /** Reads the history of the upstream's timeline. */
    TimelineHistory history() throws SQLException, OperationFailed {
        try (ServerSession session = open()) {
            return history(session, walEnd(session).timeline());
        }
    }

    /** Reads where the other server's WAL ends. That server may be a standby. */
    WalPosition walEnd() throws SQLException, OperationFailed {
        try (ServerSession session = open()) {
            return walEnd(session);
        }
    }

    private WalPosition walEnd(ServerSession session) throws SQLException, OperationFailed {
        String system = session.text("IDENTIFY_SYSTEM");
        if (!isOwnSystem(system)) {
            throw new OperationFailed(foreignSystem(system));
        }
        return StandbyPosition.of(session);
    }

    private boolean isOwnSystem(String system) {
        return DataDirectoryProbe.systemIdentifier(context.files())
                .map(Long::toUnsignedString)
                .equals(Optional.of(system));
    }

    private String foreignSystem(String system) {
        return upstream.address() + " is not a server of this cluster: its system identifier is " + system;
    }

    /** Explains why a standby that is still replaying, or has paused, does not stream. */
    private Optional<UpstreamAnswer> whileBusy(SessionObservation observation, WalPosition end) {
        if (observation.isReplayPaused()) {
            return Optional.of(answer(
                    end,
                    Verdict.NOT_KNOWN,
                    "WAL replay is paused on the standby; run SELECT pg_wal_replay_resume() there"));
        }
        return observation.isLocalReplayFinished()
                ? Optional.empty()
                : Optional.of(answer(
                        end,
                        Verdict.NOT_KNOWN,
                        "the standby requests more WAL only after it has replayed its local WAL"));
    }

    private WalPosition position() throws SQLException {
        try (ServerSession own = context.sessions().openReplication(deadline)) {
            return StandbyPosition.of(own);
        }
    }

    private UpstreamAnswer compare(SessionObservation observation, WalPosition end, long segmentBytes)
            throws IOException, SQLException, OperationFailed {
        TimelineHistory upstreamHistory;
        WalPosition upstreamEnd;
        try (ServerSession session = open()) {
            String system = session.text("IDENTIFY_SYSTEM");
            if (!isOwnSystem(system)) {
                return answer(end, Verdict.NOT_KNOWN, foreignSystem(system));
            }
            upstreamEnd = StandbyPosition.of(session);
            upstreamHistory = history(session, upstreamEnd.timeline());
        }
        Optional<String> conflict = context.historyConflict(upstreamHistory);
        if (conflict.isPresent()) {
            return answer(end, Verdict.DIVERGED, conflict.get());
        }
        if (isStandbyOfSource()
                && end.timeline().equals(upstreamEnd.timeline())
                && end.lsn().isAfter(upstreamEnd.lsn())) {
            return answer(
                    end, Verdict.NOT_KNOWN, "the source's standby " + upstream.address() + " is behind this node");
        }
        Optional<Divergence> divergence =
                Divergence.between(localHistory(end.timeline()), end, upstreamHistory, upstreamEnd.lsn());
        if (divergence.isPresent()
                && isOneIncompleteRecord(divergence.get(), observation, upstreamHistory, segmentBytes)) {
            WalPosition fork = divergence.get().fork();
            incompleteRecord = Optional.of(fork);
            crossesSegments = new WalFiles(context.files().wal(), segmentBytes).isIncompleteAcrossSegments(fork, end);
            return crossesSegments || end.lsn().isAfter(upstreamEnd.lsn())
                    ? answer(
                            end,
                            Verdict.INCOMPLETE_RECORD,
                            "the standby's WAL ends in an incomplete record at " + fork.lsn())
                    : requestWal(end, fork.lsn(), upstreamHistory, upstreamEnd, segmentBytes);
        }
        if (divergence.isPresent() || !upstreamHistory.includes(end.timeline())) {
            return diverged(end, divergence);
        }
        Optional<UpstreamAnswer> busy = whileBusy(observation, end);
        return busy.isPresent() ? busy.get() : requestWal(end, end.lsn(), upstreamHistory, upstreamEnd, segmentBytes);
    }

    /**
     * Returns whether the WAL beyond the fork is the beginning of a single record, so that the standby can never replay past the fork. That
     * requires that no more of the old timeline can arrive.
     */
    private boolean isOneIncompleteRecord(
            Divergence divergence, SessionObservation observation, TimelineHistory upstreamHistory, long segmentBytes)
            throws IOException {
        WalPosition fork = divergence.fork();
        boolean isOldStreamClosed = observation.receiver().isStopped()
                || observation.receiver().upstream().equals(Optional.of(upstream.node()));
        return isOldStreamClosed
                && !divergence.hasOwnTimeline()
                && !fork.timeline().equals(upstreamHistory.timeline())
                && observation
                        .replayLsn()
                        .filter(lsn -> !lsn.isAfter(fork.lsn()))
                        .isPresent()
                && new WalFiles(context.files().wal(), segmentBytes)
                        .isIncomplete(fork, divergence.end().lsn());
    }

    private boolean isStandbyOfSource() {
        return upstream.isSource()
                && context.cluster()
                        .get()
                        .flatMap(ClusterState::sourceServer)
                        .filter(server -> !server.isPrimary())
                        .isPresent();
    }

    private UpstreamAnswer diverged(WalPosition end, Optional<Divergence> divergence) {
        return new UpstreamAnswer(
                upstream.epoch(),
                end,
                Verdict.DIVERGED,
                "the standby's WAL ends at " + end.lsn() + " on timeline " + end.timeline()
                        + ", which is not in the timeline history of " + upstream.node()
                        + divergence
                                .map(Divergence::fork)
                                .map(fork -> ": they diverged at " + fork.lsn() + " on timeline " + fork.timeline())
                                .orElse("")
                        + (isStandbyOfSource()
                                ? "; a rewind needs the source's primary, so run 'clusterctl reinit'"
                                : ""),
                divergence.map(found -> found.fork().lsn()));
    }

    /** Requests the segment that contains {@code next}, where the standby has to continue. */
    private UpstreamAnswer requestWal(
            WalPosition end, Lsn next, TimelineHistory upstreamHistory, WalPosition upstreamEnd, long segmentBytes)
            throws SQLException, OperationFailed {
        Lsn start = new Lsn(next.value() - Long.remainderUnsigned(next.value(), segmentBytes));
        String from = " PHYSICAL " + start + " TIMELINE " + upstreamHistory.timelineFrom(next);
        Optional<SQLException> removed =
                upstreamEnd.lsn().isAfter(start) ? removedWalError("START_REPLICATION" + from) : Optional.empty();
        return removed.isPresent()
                ? answer(end, Verdict.WAL_GONE, UpstreamRefusal.describe(upstream, removed.get()))
                : answerWithSlot(end, from);
    }

    /**
     * Returns the upstream's error if the requested WAL has been removed. No replication slot is used, because slot
     * problems are diagnosed separately.
     */
    private Optional<SQLException> removedWalError(String command) throws SQLException, OperationFailed {
        try (ServerSession session = open()) {
            var _ = session.stream(command).readFromCopy();
            return Optional.empty();
        } catch (SQLException refusal) {
            if (UNDEFINED_FILE.equals(refusal.getSQLState())) {
                return Optional.of(refusal);
            }
            throw refusal;
        }
    }

    private UpstreamAnswer answerWithSlot(WalPosition end, String from) throws OperationFailed {
        String slot = upstream.isSource() ? "" : " SLOT " + context.ownSlot();
        try (ServerSession session = open()) {
            var _ = session.stream("START_REPLICATION" + slot + from);
            return answer(
                    end,
                    Verdict.READY,
                    upstream.node() + " is able to send the required WAL; the server log on this node, "
                            + new ServerLog(context.files(), context.settings().log()).location()
                            + ", shows why it is not received");
        } catch (SQLException refusal) {
            return answer(end, Verdict.FITS, UpstreamRefusal.describe(upstream, refusal));
        }
    }

    private UpstreamAnswer answer(WalPosition end, Verdict verdict, String reason) {
        return new UpstreamAnswer(upstream.epoch(), end, verdict, reason);
    }

    private ServerSession open() throws SQLException, OperationFailed {
        return context.sessions()
                .openUpstreamReplication(upstream, context.secrets().replicationPassword(), deadline);
    }

    /** Returns this standby's timeline history. If the history file is missing, only the ancestors are unknown. */
    private TimelineHistory localHistory(Timeline timeline) throws IOException {
        try {
            return timeline.number() == 1
                    ? TimelineHistory.first()
                    : context.history().read(timeline);
        } catch (NoSuchFileException e) {
            return new TimelineHistory(timeline, List.of());
        }
    }

    /** Reads the history of a timeline through a replication session. */
    public static TimelineHistory history(ServerSession session, Timeline timeline) throws SQLException {
        boolean isFirst = timeline.number() == 1;
        return isFirst
                ? TimelineHistory.first()
                : TimelineHistory.parse(
                        timeline,
                        session.row("TIMELINE_HISTORY " + timeline.number())
                                .get(1)
                                .orElse(""));
    }
}
