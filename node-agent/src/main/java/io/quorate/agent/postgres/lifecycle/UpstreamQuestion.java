package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.observation.UpstreamAnswer;
import io.quorate.agent.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rewind.WalFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyPosition;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.session.UpstreamRefusal;
import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.postgresql.copy.CopyDual;

/**
 * Diagnoses replication by sending an upstream the requests that this standby's WAL receiver would send (PostgreSQL
 * manual, section 55.4): first for the history of its timeline, then for the segment in which this standby's WAL ends.
 * Any rejection applies to the WAL receiver too.
 */
public final class UpstreamQuestion {
    /**
     * The SQLSTATE for a WAL segment that has been removed (errcode_for_file_access in walsender.c, WalSndSegmentOpen).
     */
    private static final String UNDEFINED_FILE = "58P01";

    private final ServerContext on;
    private final Upstream upstream;
    private final Deadline deadline;
    private Optional<WalPosition> incompleteRecord = Optional.empty();
    private boolean crossesSegments;

    public UpstreamQuestion(ServerContext on, Upstream upstream, Deadline deadline) {
        this.on = on;
        this.upstream = upstream;
        this.deadline = deadline;
    }

    public UpstreamAnswer ask() throws IOException, SQLException, OperationFailed {
        SessionLook look;
        long segmentBytes;
        try (ServerSession own = on.sessions().open(deadline)) {
            look = SessionLook.of(own);
            segmentBytes = WalSegments.bytes(own);
        }
        // Read this position before the upstream's, so that the upstream certainly has everything that it has sent to
        // this standby.
        WalPosition end = position();
        boolean hasUnreplayedWal = look.replayLsn().filter(end.lsn()::isAfter).isPresent();
        Optional<UpstreamAnswer> busy = whileBusy(look, end);
        if (busy.isPresent() && !hasUnreplayedWal) {
            return busy.get();
        }
        try {
            return compare(look, end, segmentBytes);
        } catch (SQLException refusal) {
            return busy.orElseGet(() -> answer(end, Verdict.NOT_KNOWN, UpstreamRefusal.words(upstream, refusal)));
        }
    }

    /**
     * Queries the upstream, and returns where the record begins if the verdict is {@link Verdict#INCOMPLETE_RECORD}.
     */
    public Optional<WalPosition> blockingRecord() throws IOException, SQLException, OperationFailed {
        return ask().verdict() == Verdict.INCOMPLETE_RECORD ? incompleteRecord : Optional.empty();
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
            String system = session.text("IDENTIFY_SYSTEM");
            if (!isOwnSystem(system)) {
                throw new OperationFailed(foreignSystem(system));
            }
            return history(session, StandbyPosition.of(session).timeline());
        }
    }

    private boolean isOwnSystem(String system) {
        return DataDirectoryLook.systemIdentifier(on.files())
                .map(Long::toUnsignedString)
                .equals(Optional.of(system));
    }

    private String foreignSystem(String system) {
        return upstream.host() + ":" + upstream.port() + " is not a server of this cluster: its system identifier is " + system;
    }

    /** Explains why a standby that is still replaying, or has paused, does not stream. */
    private Optional<UpstreamAnswer> whileBusy(SessionLook look, WalPosition end) {
        if (look.isReplayPaused()) {
            return Optional.of(
                    answer(end, Verdict.NOT_KNOWN, "WAL replay is paused on the standby; run SELECT pg_wal_replay_resume() there"));
        }
        return look.isLocalReplayFinished()
                ? Optional.empty()
                : Optional.of(answer(
                        end, Verdict.NOT_KNOWN, "the standby requests more WAL only after it has replayed its local WAL"));
    }

    private WalPosition position() throws SQLException {
        try (ServerSession own = on.sessions().openReplication(deadline)) {
            return StandbyPosition.of(own);
        }
    }

    private UpstreamAnswer compare(SessionLook look, WalPosition end, long segmentBytes)
            throws IOException, SQLException, OperationFailed {
        TimelineHistory theirs;
        WalPosition theirEnd;
        try (ServerSession session = open()) {
            String system = session.text("IDENTIFY_SYSTEM");
            if (!isOwnSystem(system)) {
                return answer(end, Verdict.NOT_KNOWN, foreignSystem(system));
            }
            theirEnd = StandbyPosition.of(session);
            theirs = history(session, theirEnd.timeline());
        }
        Optional<Divergence> divergence = Divergence.between(ours(end.timeline()), end, theirs, theirEnd.lsn());
        if (divergence.isPresent() && isOneIncompleteRecord(divergence.get(), look, theirs, segmentBytes)) {
            WalPosition fork = divergence.get().fork();
            incompleteRecord = Optional.of(fork);
            crossesSegments = new WalFiles(on.files().wal(), segmentBytes).isIncompleteAcrossSegments(fork, end);
            return crossesSegments || end.lsn().isAfter(theirEnd.lsn())
                    ? answer(end, Verdict.INCOMPLETE_RECORD, "the standby's WAL ends in an incomplete record at " + fork.lsn())
                    : askForWal(end, fork.lsn(), theirs, theirEnd, segmentBytes);
        }
        if (divergence.isPresent() || !theirs.includes(end.timeline())) {
            return diverged(end, divergence);
        }
        Optional<UpstreamAnswer> busy = whileBusy(look, end);
        return busy.isPresent() ? busy.get() : askForWal(end, end.lsn(), theirs, theirEnd, segmentBytes);
    }

    /**
     * Returns whether the WAL beyond the fork is the beginning of a single record, so that the standby can never replay past the fork. That
     * requires that no more of the old timeline can arrive.
     */
    private boolean isOneIncompleteRecord(
            Divergence divergence, SessionLook look, TimelineHistory theirs, long segmentBytes) throws IOException {
        WalPosition fork = divergence.fork();
        boolean isOldStreamClosed =
                look.receiver().isCut() || look.receiver().upstream().equals(Optional.of(upstream.node()));
        return isOldStreamClosed
                && !divergence.hasOwnTimeline()
                && !fork.timeline().equals(theirs.timeline())
                && look.replayLsn().filter(lsn -> !lsn.isAfter(fork.lsn())).isPresent()
                && new WalFiles(on.files().wal(), segmentBytes)
                        .isIncomplete(fork, divergence.end().lsn());
    }

    private UpstreamAnswer diverged(WalPosition end, Optional<Divergence> divergence) {
        return answer(
                end,
                Verdict.DIVERGED,
                "the standby's WAL ends at " + end.lsn() + " on timeline " + end.timeline() + ", which is not in the timeline history of " + upstream.node() + divergence.map(Divergence::fork).map(fork -> ": they diverged at " + fork.lsn() + " on timeline " + fork.timeline()).orElse(""));
    }

    /** Requests the segment that contains {@code next}, where the standby has to continue. */
    private UpstreamAnswer askForWal(
            WalPosition end, Lsn next, TimelineHistory theirs, WalPosition theirEnd, long segmentBytes)
            throws SQLException, OperationFailed {
        Lsn start = new Lsn(next.value() - Long.remainderUnsigned(next.value(), segmentBytes));
        String from = " PHYSICAL " + start + " TIMELINE " + theirs.timelineFrom(next);
        Optional<SQLException> removed =
                theirEnd.lsn().isAfter(start) ? refusalOfRemoved("START_REPLICATION" + from) : Optional.empty();
        return removed.isPresent()
                ? answer(end, Verdict.WAL_GONE, UpstreamRefusal.words(upstream, removed.get()))
                : answerWithSlot(end, from);
    }

    /**
     * Returns the upstream's error if the requested WAL has been removed. No replication slot is used, because slot
     * problems are diagnosed separately.
     */
    private Optional<SQLException> refusalOfRemoved(String command) throws SQLException, OperationFailed {
        try (ServerSession session = open()) {
            byte[] unused = session.stream(command).readFromCopy();
            return Optional.empty();
        } catch (SQLException refusal) {
            if (UNDEFINED_FILE.equals(refusal.getSQLState())) {
                return Optional.of(refusal);
            }
            throw refusal;
        }
    }

    private UpstreamAnswer answerWithSlot(WalPosition end, String from) throws OperationFailed {
        String slot = UpstreamConfig.slotOf(on.settings().node());
        try (ServerSession session = open()) {
            CopyDual unused = session.stream("START_REPLICATION SLOT " + slot + from);
            return answer(
                    end,
                    Verdict.READY,
                    upstream.node() + " is able to send the required WAL; the server log on this node, " + on.files().log() + ", shows why it is not received");
        } catch (SQLException refusal) {
            return answer(end, Verdict.FITS, UpstreamRefusal.words(upstream, refusal));
        }
    }

    private UpstreamAnswer answer(WalPosition end, Verdict verdict, String reason) {
        return new UpstreamAnswer(upstream.epoch(), end, verdict, reason);
    }

    private ServerSession open() throws SQLException, OperationFailed {
        return on.sessions().openUpstreamReplication(upstream, on.secrets().replicationPassword(), deadline);
    }

    /** Returns this standby's timeline history. If the history file is missing, only the ancestors are unknown. */
    private TimelineHistory ours(Timeline timeline) throws IOException {
        try {
            return timeline.number() == 1
                    ? TimelineHistory.first()
                    : on.history().read(timeline);
        } catch (NoSuchFileException e) {
            return new TimelineHistory(timeline, List.of());
        }
    }

    private static TimelineHistory history(ServerSession session, Timeline timeline) throws SQLException {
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
