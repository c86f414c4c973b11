package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Promotes a server with lower values of {@code max_connections} and related parameters than the previous primary had.
 * Every start begins in recovery, where PostgreSQL requires values at least as high unless hot standby is off. The
 * server is therefore restarted without hot standby, and promoted with pg_ctl. Its first WAL record announces the lower
 * values to the standbys, which can then start with them too.
 *
 * <p>This is done only when it costs almost nothing, such as after a restart in place, when the WAL ends with the
 * shutdown checkpoint. It must never delay a failover.
 */
final class LoweredPromotion {
    private static final Logger LOG = LoggerFactory.getLogger(LoweredPromotion.class);

    /**
     * The amount of WAL, in bytes, that counts as nothing to replay. A checkpoint record is smaller even with a page
     * header inside it; more WAL than this has changed data pages.
     */
    private static final long NOTHING_TO_REPLAY = 512;

    /**
     * Tests for logical slots in a version that does not start with them in recovery without hot standby: 16.9, 17.5, 18
     * and later ({@code RestoreSlotFromDisk} in slot.c). {@link PrimaryStart} lowers the values in spite of them.
     */
    private static final String HAS_BLOCKING_SLOTS = "SELECT EXISTS (SELECT FROM pg_replication_slots,"
            + " CAST(current_setting('server_version_num') AS int) AS number"
            + " WHERE slot_type = 'logical' AND (number >= 170005 OR number BETWEEN 160009 AND 169999))";

    private final ServerContext context;
    private final CommitWaits waits;
    private final FencePassage passage;

    LoweredPromotion(ServerContext context, CommitWaits waits) {
        this.context = context;
        this.waits = waits;
        this.passage = new FencePassage(context);
    }

    /**
     * Returns true if the server runs with higher values than those configured, and a restart would have nothing to
     * replay.
     */
    boolean isDue(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException {
        if (!new RequiredMinimums(context).areRaised()) {
            return false;
        }
        try (ServerSession session = context.sessions().open(deadline)) {
            SessionObservation look = PromotableStandby.requirePromotable(session);
            if (session.isTrue(HAS_BLOCKING_SLOTS)) {
                context.problems()
                        .report(
                                "minimums",
                                ProblemCode.SLOTS_EXCEED_SETTINGS,
                                List.of(
                                        "lowered parameters are not in effect, because with logical replication slots"
                                                + " that needs a restart of the primary in place; run 'clusterctl restart --pending'"));
                return false;
            }
            Lsn redo = context.programs()
                    .controlData(context.files().data(), deadline)
                    .redo();
            return look.replayLsn()
                    .filter(replayed -> replayed.bytesSince(redo) <= NOTHING_TO_REPLAY)
                    .isPresent();
        }
    }

    /**
     * Restarts the server with the lower values and promotes it. Returns false if PostgreSQL does not start with them;
     * it then runs as before, and can be promoted normally.
     */
    boolean run(Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Epoch before = EpochSetting.lastIn(context.files().epoch());
        new ServerStop(context).run(deadline);
        boolean isPromoted = false;
        try {
            if (!start(epoch, deadline)) {
                context.live().writeEpoch(before);
                new ServerStart(context).run(deadline);
                return false;
            }
            promote(timeline, epoch, set, isLeaseSafe, deadline);
            isPromoted = true;
            return true;
        } finally {
            if (!isPromoted && new RequiredMinimums(context).areWaived()) {
                // Without hot standby the server accepts no connections, so it could not be monitored.
                passage.killServer();
                context.live().writeEpoch(before);
            }
        }
    }

    private boolean start(Epoch epoch, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            new ServerStart(context).runWithoutHotStandby(epoch, deadline);
            return true;
        } catch (OperationFailed e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log("PostgreSQL did not start with the lowered parameters; keeping the previous values");
            passage.killServer();
            return false;
        }
    }

    /**
     * Promotes the server, and then applies the synchronous standbys. Until then commits block, because every start
     * uses a list that no standby matches.
     */
    private void promote(Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        passage.requireGuarded();
        List<Timeline> placeholders = context.history().reserve(timeline);
        try (PgCtlTarget server = new PgCtlTarget(context, deadline)) {
            passage.run(server, timeline, placeholders, isLeaseSafe, deadline);
            var _ = waits.apply(server.session(), epoch, set, deadline);
        }
    }

    /** A server that accepts no connections until it has left recovery, and is therefore promoted with pg_ctl. */
    private static final class PgCtlTarget implements FencePassage.PromotionTarget, AutoCloseable {
        private static final String CANNOT_CONNECT_NOW = "57P03";

        private final ServerContext context;
        private final Deadline deadline;
        private final Optional<Long> postmaster;
        private Optional<ServerSession> session = Optional.empty();

        PgCtlTarget(ServerContext context, Deadline deadline) {
            this.context = context;
            this.deadline = deadline;
            this.postmaster = context.processes().postmaster();
        }

        @Override
        public void requireRunning() throws OperationFailed {
            if (!StartPhase.isStandbyWithoutHotStandby(context.files())
                    || !context.processes().postmaster().equals(postmaster)) {
                throw new OperationFailed("not promoted: PostgreSQL has exited");
            }
        }

        @Override
        public void requestPromotion() throws OperationFailed, InterruptedException {
            var _ = context.programs()
                    .output(
                            "pg_ctl",
                            List.of("promote", "-D", context.files().data().toString(), "-W"),
                            deadline);
        }

        @Override
        public boolean isInRecovery() throws SQLException {
            try {
                session = Optional.of(context.sessions().open(deadline));
                return false;
            } catch (SQLException e) {
                if (CANNOT_CONNECT_NOW.equals(e.getSQLState())) {
                    return true;
                }
                throw e;
            }
        }

        /** Does nothing, because this server is not waiting for WAL from an upstream. */
        @Override
        public void nudge() {}

        @Override
        public Optional<Lsn> replayed() {
            return Optional.empty();
        }

        @Override
        public SessionObservation observe() throws SQLException {
            return SessionObservation.of(session());
        }

        ServerSession session() throws SQLException {
            return session.orElseThrow(() -> new SQLException("the server is still in recovery"));
        }

        @Override
        public void close() {
            session.ifPresent(ServerSession::close);
        }
    }
}
