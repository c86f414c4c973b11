package io.quorate.agent.postgres.catchup;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.fetch.ArchiveReader;
import io.quorate.agent.postgres.fetch.SegmentUnavailable;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Fetches the segments that one primary has removed, a little ahead of the replay of one running standby. Only
 * {@link #close} and {@link #isReplayed} may be called from a second thread.
 */
final class CatchUpRun {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration SLOW_POLL = Duration.ofSeconds(1);

    private final ServerContext context;
    private final Upstream upstream;
    private final Optional<Long> postmaster;
    private final WalPosition start;
    private final FetchedWal fetched;
    private SourceWal primary;
    private long next;
    private Optional<Lsn> repeatedAt = Optional.empty();
    private boolean isClosed;

    /**
     * Prepares the catch-up of a standby that has replayed all its local WAL.
     *
     * @param end the position that the standby reports, which may include a part of a record
     */
    CatchUpRun(ServerContext context, Upstream upstream, WalPosition end, Deadline deadline)
            throws SQLException, OperationFailed {
        this.context = context;
        this.upstream = upstream;
        this.postmaster = context.processes().postmaster();
        this.start =
                new WalPosition(end.timeline(), observe(deadline).replayLsn().orElse(end.lsn()));
        this.primary = listPrimary(deadline);
        this.fetched = new FetchedWal(context.files().wal(), primary.history(), primary.segmentBytes());
        this.next = primary.segmentOf(start.lsn());
    }

    /**
     * Returns when the standby has replayed the fetched WAL and the primary has the rest.
     *
     * @throws SegmentUnavailable if the standby cannot catch up from the archive
     */
    void run(Consumer<String> progress) throws IOException, SQLException, OperationFailed, InterruptedException {
        ArchiveReader reader = new ArchiveReader(context, primary.segmentBytes(), progress);
        // The primary has refused to send the first segment, whatever its pg_wal contains.
        fetch(reader, List.of(primary.nameOf(next)));
        while (true) {
            SessionObservation standby = observe(Deadline.in(QUERY_TIMEOUT));
            Lsn replayed = standby.replayLsn().orElse(start.lsn());
            FetchedWal.Replay replay = fetched.replay(standby);
            if (replay == FetchedWal.Replay.STUCK) {
                repeatFrom(replayed);
            }
            next = Math.max(next, primary.segmentOf(replayed));
            if (!primary.hasRemoved(next)) {
                primary = listPrimary(Deadline.in(QUERY_TIMEOUT));
            }
            // One record can be longer than the distance by which fetching runs ahead.
            List<String> names = primary.removedAhead(
                    replay == FetchedWal.Replay.FINISHED ? next : primary.segmentOf(replayed), next);
            if (!names.isEmpty()) {
                fetch(reader, names);
            } else if (replay == FetchedWal.Replay.FINISHED) {
                return;
            } else {
                progress.accept("replaying WAL from the archive at " + replayed);
                Thread.sleep((standby.isReplayDelayed() || standby.isReplayPaused() ? SLOW_POLL : POLL).toMillis());
            }
        }
    }

    /** Ensures that this run adds no more WAL. It waits for a rename in progress, but never for the archive. */
    synchronized void close() {
        isClosed = true;
    }

    /** Returns true if the fetched WAL can no longer advance the position of the standby. */
    boolean isReplayed(Deadline deadline) throws IOException, SQLException {
        return !isSameServer() || fetched.replay(observe(deadline)) != FetchedWal.Replay.IN_PROGRESS;
    }

    /** Returns the end of the segment that is needed next. A standby beyond it has got its WAL in another way. */
    Lsn endOfNextSegment() {
        return new Lsn((next + 1) * primary.segmentBytes());
    }

    /** Fetches the segments a second time, because a restartpoint may have recycled an old segment over one of them. */
    private void repeatFrom(Lsn replayed) throws SegmentUnavailable {
        next = primary.segmentOf(replayed);
        if (repeatedAt.equals(Optional.of(replayed))) {
            throw new SegmentUnavailable(
                    primary.nameOf(next),
                    "PostgreSQL cannot replay the record at " + replayed + "; see the server log");
        }
        repeatedAt = Optional.of(replayed);
    }

    private void fetch(ArchiveReader reader, List<String> names)
            throws IOException, OperationFailed, InterruptedException {
        reader.fetch(names, (name, file) -> {
            requireSameBeginning(name, file);
            install(reader, name, file);
            next++;
        });
    }

    /** Protects the standby's own WAL, which may hold acknowledged commits, from being replaced with different WAL. */
    private void requireSameBeginning(String name, Path file) throws IOException, SegmentUnavailable {
        Path own = context.files().wal().resolve(name);
        if (name.equals(WalSegments.name(start.timeline(), start.lsn(), primary.segmentBytes())) && Files.exists(own)) {
            long difference = Files.mismatch(own, file);
            if (difference >= 0 && difference < start.lsn().value() % primary.segmentBytes()) {
                throw new SegmentUnavailable(name, "it differs from this standby's own copy at byte " + difference);
            }
        }
    }

    /** Checks the promise and adds the segment in one step, which {@link #close} cannot interrupt. */
    private synchronized void install(ArchiveReader reader, String name, Path file)
            throws IOException, OperationFailed {
        if (isClosed || !isSameServer()) {
            throw new OperationFailed("the standby no longer follows " + upstream.node());
        }
        context.live().promise().requireAllowed(upstream);
        context.slotMarks()
                .recordLostFeedback(
                        upstream.epoch(), context.shared().recorded().settings().slots());
        fetched.add(name, primary.history());
        reader.install(name, file);
    }

    private boolean isSameServer() {
        return postmaster.isPresent() && postmaster.equals(context.processes().postmaster());
    }

    private SessionObservation observe(Deadline deadline) throws SQLException {
        try (ServerSession session = context.sessions().open(deadline)) {
            return SessionObservation.of(session);
        }
    }

    private SourceWal listPrimary(Deadline deadline) throws SQLException, OperationFailed {
        try (ServerSession session =
                context.sessions().openUpstream(upstream, context.secrets().replicationPassword(), deadline)) {
            return new SourceWal(context, session);
        }
    }
}
