package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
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
    private static final long POLL_MILLIS = 2;

    /**
     * The interval between reloads during a promotion. A promotion requested just as the WAL receiver exits sleeps
     * through a retry interval unless a reload wakes it.
     */
    private static final Duration NUDGE_INTERVAL = Duration.ofMillis(30);

    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    private final ServerContext on;

    FencePassage(ServerContext on) {
        this.on = on;
    }

    /** A server that is being promoted. */
    interface Leaving {
        void ask() throws SQLException, OperationFailed, InterruptedException;

        boolean isInRecovery() throws SQLException, OperationFailed;

        /** Wakes the startup process, so that it notices the promotion request sooner. */
        void nudge() throws SQLException;

        /** Returns the replayed LSN, or empty if it cannot be queried. */
        Optional<Lsn> replayed() throws SQLException;

        /** Returns the server's state after it has left recovery. */
        SessionLook look() throws SQLException;
    }

    /**
     * Fails unless the guards know the server's processes. At the lease deadline they kill the processes that they
     * know, even if the data directory's path no longer exists.
     */
    void requireGuarded() throws OperationFailed {
        if (on.processes().postmaster().isEmpty() || !on.processes().isKnownToGuards()) {
            throw new OperationFailed(
                    "not promoted: could not register the server's processes with the guards; check that the lease directory is writable");
        }
    }

    /**
     * Promotes the server. The fence is restored afterwards, whatever the outcome. If the promotion was requested but
     * did not complete as specified, the server is killed.
     */
    void run(
            Leaving server,
            Timeline timeline,
            List<Timeline> placeholders,
            BooleanSupplier isLeaseSafe,
            Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean isCalled = false;
        boolean isDone = false;
        try {
            on.fence().lower();
            if (!isLeaseSafe.getAsBoolean()) {
                throw new OperationFailed("not promoted: the lease is no longer safe");
            }
            isCalled = true;
            server.ask();
            awaitEndOfRecovery(server, deadline);
            requireTimeline(server.look(), timeline);
            on.fence().restore();
            isDone = true;
        } finally {
            if (!isDone) {
                giveUp(isCalled, placeholders);
            }
        }
    }

    /**
     * Cleans up after a failed promotion. A server that was asked to promote may do so at any later moment, so it is
     * killed even if the fence cannot be restored.
     */
    private void giveUp(boolean isCalled, List<Timeline> placeholders) throws IOException {
        try {
            on.fence().restore();
        } finally {
            if (isCalled) {
                endServer();
            } else {
                on.history().remove(placeholders);
            }
        }
    }

    /**
     * Waits for the end of recovery, and raises the fence as soon as the promotion has passed it. The wait continues
     * while replay advances, for example through delayed WAL, because a killed server would have to replay it again.
     */
    private void awaitEndOfRecovery(Leaving server, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Deadline nudge = Deadline.in(NUDGE_INTERVAL);
        Deadline end = deadline;
        Optional<Lsn> replayed = server.replayed();
        boolean isRaised = false;
        while (server.isInRecovery()) {
            if (end.hasPassed()) {
                Optional<Lsn> now = server.replayed();
                if (now.equals(replayed)) {
                    throw new OperationFailed("the promotion did not finish before the deadline");
                }
                replayed = now;
                end = Deadline.in(PromotableStandby.LONGEST_STANDSTILL);
            }
            if (!isRaised && on.fence().isPassed()) {
                on.fence().raise();
                isRaised = true;
            }
            if (nudge.hasPassed()) {
                server.nudge();
                nudge = Deadline.in(NUDGE_INTERVAL);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static void requireTimeline(SessionLook look, Timeline timeline) throws OperationFailed {
        Timeline taken = look.primaryPosition()
                .map(WalPosition::timeline)
                .orElseThrow(() -> new OperationFailed("the promoted server did not report its timeline"));
        if (!taken.equals(timeline)) {
            throw new OperationFailed(
                    "the promotion selected timeline " + taken + " instead of " + timeline + ", so the server is killed");
        }
    }

    void endServer() {
        if (!on.processes().endAll(END_LIMIT)) {
            LOG.atError().addKeyValue("node", on.settings().node()).log("could not kill the server after its promotion failed");
        }
    }
}
