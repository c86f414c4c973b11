package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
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

    private final ServerContext on;
    private final CommitWaits waits;
    private final FencePassage passage;

    LoweredPromotion(ServerContext on, CommitWaits waits) {
        this.on = on;
        this.waits = waits;
        this.passage = new FencePassage(on);
    }

    /**
     * Returns true if the server runs with higher values than those configured, and a restart would have nothing to
     * replay.
     */
    boolean isDue(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException {
        if (!new RequiredMinimums(on).areRaised()) {
            return false;
        }
        try (ServerSession session = on.sessions().open(deadline)) {
            SessionLook look = PromotableStandby.promotable(session);
            List<String> slots = LogicalSlotsPresent.in(session);
            if (!slots.isEmpty()) {
                on.problems()
                        .report(
                                "minimums",
                                ProblemCode.SLOTS_EXCEED_SETTINGS,
                                List.of(LogicalSlotsPresent.remedy(slots)));
                return false;
            }
            Lsn redo = on.programs().controlData(on.files().data(), deadline).redo();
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
        Epoch before = EpochSetting.lastIn(on.files().epoch());
        new ServerStop(on).run(deadline);
        boolean isPromoted = false;
        try {
            if (!start(epoch, deadline)) {
                on.live().writeEpoch(before);
                new ServerStart(on).run(deadline);
                return false;
            }
            promote(timeline, epoch, set, isLeaseSafe, deadline);
            isPromoted = true;
            return true;
        } finally {
            if (!isPromoted && new RequiredMinimums(on).areWaived()) {
                // Without hot standby the server accepts no connections, so it could not be monitored.
                passage.endServer();
                on.live().writeEpoch(before);
            }
        }
    }

    private boolean start(Epoch epoch, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            new ServerStart(on).runUnseen(epoch, deadline);
            return true;
        } catch (OperationFailed e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log("PostgreSQL did not start with the lowered parameters; keeping the previous values");
            passage.endServer();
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
        List<Timeline> placeholders = on.history().reserve(timeline);
        try (FromOutside server = new FromOutside(on, deadline)) {
            passage.run(server, timeline, placeholders, isLeaseSafe, deadline);
            Lsn unused = waits.apply(server.session(), epoch, set, deadline);
        }
    }

    /** A server that accepts no connections until it has left recovery, and is therefore promoted with pg_ctl. */
    private static final class FromOutside implements FencePassage.Leaving, AutoCloseable {
        private static final String CANNOT_CONNECT_NOW = "57P03";

        private final ServerContext on;
        private final Deadline deadline;
        private Optional<ServerSession> session = Optional.empty();

        FromOutside(ServerContext on, Deadline deadline) {
            this.on = on;
            this.deadline = deadline;
        }

        @Override
        public void ask() throws OperationFailed, InterruptedException {
            String unused = on.programs()
                    .output("pg_ctl", List.of("promote", "-D", on.files().data().toString(), "-W"), deadline);
        }

        @Override
        public boolean isInRecovery() throws SQLException {
            try {
                session = Optional.of(on.sessions().open(deadline));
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
        public SessionLook look() throws SQLException {
            return SessionLook.of(session());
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
