package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.ServerError;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.agent.postgres.progress.Checkpoints;
import io.quorate.agent.postgres.progress.ServerWork;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.SlotTakeover;
import io.quorate.agent.postgres.wal.PartialSegment;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Promotes the server onto a reserved timeline, lowering the fence for it, while the lease is safe. */
public final class PromotionRun {
    private static final Logger LOG = LoggerFactory.getLogger(PromotionRun.class);
    private static final Duration CHECKPOINT_STALL = Duration.ofMinutes(10);

    /**
     * The delay before the checkpoint that follows a promotion. During that time standbys attach and clients connect,
     * and both need the same disk.
     */
    private static final Duration CHECKPOINT_DELAY = Duration.ofMillis(600);

    private static final int MAX_LOG_BYTES = 64 << 10;

    private final ServerContext context;
    private final CommitWaits waits;
    private final Checkpoints checkpoints;
    private final FencePassage passage;

    public PromotionRun(ServerContext context, CommitWaits waits, Checkpoints checkpoints) {
        this.checkpoints = checkpoints;
        this.context = context;
        this.waits = waits;
        this.passage = new FencePassage(context);
    }

    /**
     * Promotes the server, and returns the new timeline with its fork point.
     *
     * @param limit how long each step of the promotion may make no progress
     */
    public Promoted run(Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration limit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ServerLog log = new ServerLog(context.files(), context.settings().log());
        ServerLog.Mark before = log.mark();
        try (SlotTakeover slots = new SlotTakeover(context);
                ServerWork work = ServerWork.of(context, "promotion")) {
            restartIfSegmentIncomplete(Deadline.in(limit));
            PromotableStandby standby = new PromotableStandby(context);
            // Usually no WAL is left to replay, and a single reload rejects the clients and sets the synchronous
            // standbys.
            boolean isReady =
                    !new RequiredMinimums(context).areRaised() && standby.isReadyExceptForClients(Deadline.in(limit));
            Deadline deadline = work.extend(Deadline.in(limit));
            if (!isReady || !promote(timeline, epoch, set, isLeaseSafe, standby::refuseClients, deadline)) {
                standby.prepare(isLeaseSafe, Deadline.in(limit));
                deadline = work.extend(Deadline.in(limit));
                LoweredPromotion lowered = new LoweredPromotion(context, waits);
                if (!lowered.isDue(deadline) || !lowered.run(timeline, epoch, set, isLeaseSafe, deadline)) {
                    promote(timeline, epoch, set, isLeaseSafe, waits::reload, deadline);
                }
            }
            slots.run(epoch, deadline);
        } catch (SQLException lost) {
            // The session error shows only that the server has exited. The server log has the cause.
            Optional<String> why;
            try {
                why = ServerError.promotionError(log.since(before, MAX_LOG_BYTES));
            } catch (IOException unreadable) {
                lost.addSuppressed(unreadable);
                throw lost;
            }
            if (why.isPresent()) {
                throw new OperationFailed("PostgreSQL exited during the promotion: " + why.get(), lost);
            }
            throw lost;
        }
        startCheckpoint();
        TimelineHistory.Fork parent = context.history().read(timeline).parent();
        return new Promoted(timeline, parent.timeline(), parent.lsn());
    }

    /** Promotes a server that has replayed its WAL. Returns false, without a promotion, only if the reload does. */
    private boolean promote(
            Timeline timeline,
            Epoch epoch,
            SyncSet set,
            BooleanSupplier isLeaseSafe,
            CommitWaits.Reload reload,
            Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        passage.requireGuarded();
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            SessionObservation look = PromotableStandby.requirePromotable(session);
            // This node may have missed the setup of the backups, and must not discard the WAL that they need.
            if (new ManagedFiles(context).withdrawArchivePlaceholder()) {
                context.live().reload(session, deadline);
            }
            boolean isPromoted = false;
            try {
                if (!waits.prepare(session, epoch, set, reload, deadline)) {
                    return false;
                }
                // A client may have paused replay until a moment ago.
                PromotableStandby.requirePromotable(session);
                // A promotion waits for this worker, which may be waiting for a primary that no longer responds.
                session.execute(
                        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'slotsync worker'");
                List<Timeline> placeholders = context.history().reserve(timeline);
                passage.run(new SqlTarget(session), timeline, placeholders, isLeaseSafe, deadline);
                isPromoted = true;
                return true;
            } finally {
                if (!isPromoted) {
                    withdraw(session, look.epoch(), deadline);
                }
            }
        }
    }

    private record SqlTarget(ServerSession session) implements FencePassage.PromotionTarget {
        @Override
        public void requireRunning() throws SQLException {
            session.execute("SELECT 1");
        }

        @Override
        public void requestPromotion() throws SQLException {
            session.execute("SELECT pg_promote(false)");
        }

        @Override
        public boolean isInRecovery() throws SQLException {
            return session.isTrue("SELECT pg_is_in_recovery()");
        }

        /**
         * Reloads the configuration only if the startup process is sleeping, because a reload makes every process read
         * the files.
         */
        @Override
        public void nudge() throws SQLException {
            session.execute("SELECT pg_reload_conf() FROM pg_stat_activity"
                    + " WHERE backend_type = 'startup' AND wait_event LIKE 'Recovery%'");
        }

        /** Returns the replayed LSN, or empty if the server has left recovery in the meantime. */
        @Override
        public Optional<Lsn> replayed() throws SQLException {
            return SessionObservation.of(session).replayLsn();
        }

        @Override
        public SessionObservation observe() throws SQLException {
            return SessionObservation.of(session);
        }
    }

    /**
     * Restarts the server if an incomplete segment hides the end of its WAL. At the end of recovery PostgreSQL reads
     * the last record again, from the newest timeline's file; see {@link PartialSegment}.
     */
    private void restartIfSegmentIncomplete(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Optional<Path> segment = incompleteSegment();
        if (segment.isEmpty()) {
            return;
        }
        try (ServerSession session = context.sessions().open(deadline)) {
            var _ = PromotableStandby.requirePromotable(session);
        }
        LOG.atInfo()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("file", segment.get())
                .log(
                        "the WAL receiver was stopped in the first segment of a new timeline; restarting the server without that segment before the promotion");
        new ServerStop(context).run(deadline);
        new ServerStart(context).run(Deadline.in(StandbyRestart.REPLAY_STALL_TIMEOUT));
    }

    /**
     * Returns the incomplete first segment of the newest timeline, if any. If that cannot be determined, the promotion
     * proceeds and PostgreSQL decides.
     */
    private Optional<Path> incompleteSegment() {
        try {
            return new PartialSegment(context.files().data(), context.history()).unfinished();
        } catch (IOException | IllegalArgumentException | DirectoryIteratorException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .setCause(e)
                    .log("could not determine whether the first WAL segment of the newest timeline is complete");
            return Optional.empty();
        }
    }

    /**
     * Blocks commits again after a failed promotion. A failure here is only logged, so that the original failure is
     * reported. The next operation on this server sets the list again anyway.
     */
    private void withdraw(ServerSession session, Epoch before, Deadline deadline) throws IOException {
        try {
            waits.withdraw(session, before, deadline);
        } catch (SQLException | OperationFailed e) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log(
                            "could not reload synchronous_standby_names after a failed promotion; the server may have exited");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Starts a checkpoint in the background. Until the first checkpoint has completed, pg_control names the old
     * timeline, and a rewind against this server would not detect the divergence. Rewinds wait for the checkpoint, but
     * writes need not.
     */
    private void startCheckpoint() {
        Thread checkpoint = new Thread(this::checkpoint, "checkpoint-after-promotion");
        checkpoint.setDaemon(true);
        checkpoint.start();
    }

    private void checkpoint() {
        LockSupport.parkNanos(CHECKPOINT_DELAY.toNanos());
        try {
            checkpoints.runAfterPromotion(Deadline.in(CHECKPOINT_STALL));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | SQLException | OperationFailed e) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", FailureText.of(e))
                    .log(
                            "could not run a checkpoint after the promotion; rewinds against this node wait for the next one");
        }
    }
}
