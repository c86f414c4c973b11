package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lowers the standing fence for a single promotion, while the lease is safe. */
final class FencePassage {
    private static final Logger LOG = LoggerFactory.getLogger(FencePassage.class);
    private static final long POLL_MILLIS = 5;

    /**
     * The interval between reloads during a promotion. A promotion requested just as the WAL receiver exits sleeps
     * through a retry interval unless a reload wakes it.
     */
    private static final Duration NUDGE_INTERVAL = Duration.ofMillis(30);

    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

    private final ServerContext context;

    FencePassage(ServerContext context) {
        this.context = context;
    }

    /** A server that is being promoted. */
    interface PromotionTarget {
        /** Fails if this server has exited, even if another one runs in its place. */
        void requireRunning() throws SQLException, OperationFailed;

        void requestPromotion() throws SQLException, OperationFailed, InterruptedException;

        boolean isInRecovery() throws SQLException, OperationFailed;

        /** Wakes the startup process, so that it notices the promotion request sooner. */
        void nudge() throws SQLException;

        /** Returns the replayed LSN, or empty if it cannot be queried. */
        Optional<Lsn> replayed() throws SQLException;

        /** Returns the server's state after it has left recovery. */
        SessionObservation observe() throws SQLException;
    }

    /**
     * Fails unless the guards know the server's processes. At the lease deadline they kill the processes that they
     * know, even if the data directory's path no longer exists.
     */
    void requireGuarded() throws OperationFailed {
        if (context.processes().postmaster().isEmpty() || !context.processes().isKnownToGuards()) {
            throw new OperationFailed(
                    "the server stays read-only: could not register the server's processes with the guards; check that the lease directory is writable");
        }
    }

    /**
     * Promotes the server. The fence is restored afterwards, whatever the outcome. If the promotion was requested but
     * did not complete as specified, the server is killed.
     */
    void run(
            PromotionTarget server,
            Timeline timeline,
            List<Timeline> placeholders,
            BooleanSupplier isLeaseSafe,
            Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean isRequested = false;
        boolean isDone = false;
        try {
            lowerFence(server);
            if (!isLeaseSafe.getAsBoolean()) {
                throw new OperationFailed("not promoted: the lease is no longer safe");
            }
            isRequested = true;
            server.requestPromotion();
            awaitEndOfRecovery(server, deadline);
            requireTimeline(server.observe(), timeline);
            context.fence().restore();
            new StartLocking(context).unlock();
            isDone = true;
        } finally {
            if (!isDone) {
                giveUp(isRequested, placeholders);
            }
        }
    }

    /** Lowers the fence only if the server has outlived the setting of the lock, so that no other server can have passed that lock. */
    private void lowerFence(PromotionTarget server) throws IOException, SQLException, OperationFailed {
        int version = DataDirectoryProbe.majorVersion(context.files().data())
                .orElseThrow(() -> new OperationFailed("not promoted: could not read PG_VERSION"));
        context.fence().lockForPromotion();
        server.requireRunning();
        context.fence().lower(MajorVersions.promotionRemovesRecoverySignal(version));
    }

    /**
     * Cleans up after a failed promotion. A server that was asked to promote may do so at any later moment, so it is
     * killed even if the fence cannot be restored.
     */
    private void giveUp(boolean isRequested, List<Timeline> placeholders) throws IOException {
        try {
            context.fence().restore();
        } finally {
            if (isRequested) {
                killServer();
            } else {
                context.history().remove(placeholders);
            }
        }
        new StartLocking(context).unlock();
    }

    /**
     * Waits for the end of recovery. The wait continues
     * while replay advances, for example through delayed WAL, because a killed server would have to replay it again.
     */
    private void awaitEndOfRecovery(PromotionTarget server, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        Deadline nudge = Deadline.in(NUDGE_INTERVAL);
        Deadline end = deadline;
        Optional<Lsn> replayed = server.replayed();

        while (server.isInRecovery()) {
            if (end.hasPassed()) {
                Optional<Lsn> now = server.replayed();
                if (now.equals(replayed)) {
                    throw new OperationFailed("the promotion did not finish before the deadline");
                }
                replayed = now;
                end = Deadline.in(PromotableStandby.REPLAY_STALL_TIMEOUT);
            }
            if (nudge.hasPassed()) {
                server.nudge();
                nudge = Deadline.in(NUDGE_INTERVAL);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static void requireTimeline(SessionObservation observe, Timeline timeline) throws OperationFailed {
        Timeline taken = observe.primaryPosition()
                .map(WalPosition::timeline)
                .orElseThrow(() -> new OperationFailed("the promoted server did not report its timeline"));
        if (!taken.equals(timeline)) {
            throw new OperationFailed("the promotion selected timeline " + taken + " instead of " + timeline
                    + ", so the server is killed");
        }
    }

    void killServer() {
        if (!context.processes().killAll(KILL_TIMEOUT)) {
            LOG.atError()
                    .addKeyValue("node", context.settings().node())
                    .log("could not kill the server after it failed to become primary");
        }
    }
}
