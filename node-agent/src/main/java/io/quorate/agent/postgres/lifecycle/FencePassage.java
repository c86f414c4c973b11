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

/** Lets one promotion through the standing fence, while the lease is safe. */
final class FencePassage {
    private static final Logger LOG = LoggerFactory.getLogger(FencePassage.class);
    private static final long POLL_MILLIS = 2;

    /** A promotion that is asked for just when the receiver dies sleeps through a retry interval, unless a reload wakes it. */
    private static final Duration NUDGE_INTERVAL = Duration.ofMillis(30);

    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    private final ServerContext on;

    FencePassage(ServerContext on) {
        this.on = on;
    }

    /** A server that is asked to leave recovery. */
    interface Leaving {
        void ask() throws SQLException, OperationFailed, InterruptedException;

        boolean isInRecovery() throws SQLException, OperationFailed;

        /** Has it look around sooner than it would. */
        void nudge() throws SQLException;

        /** How far it is; empty when that cannot be asked. */
        Optional<Lsn> replayed() throws SQLException;

        /** When it has left it. */
        SessionLook look() throws SQLException;
    }

    /** At the deadline the guards end whom they know, also when the directory's name has gone. */
    void requireGuarded() throws OperationFailed {
        if (on.processes().postmaster().isEmpty() || !on.processes().isKnownToGuards()) {
            throw new OperationFailed(
                    "not promoted: the guards cannot be told which server to end; is the lease directory writable?");
        }
    }

    /** Afterwards the fence stands again, whatever has come of it. A server that was asked and did not do as it was told is ended. */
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

    /** A server that was asked to promote may do so at any later moment: it is ended, also if the fence cannot be restored. */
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
     * The fence is raised as soon as the promotion has passed it. A server that still replays, as it does what was delayed, is not given up:
     * ended, it would begin that anew.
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
                    throw new OperationFailed("the promotion has not ended within the deadline");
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
                .orElseThrow(() -> new OperationFailed("the promoted server does not tell its timeline"));
        if (!taken.equals(timeline)) {
            throw new OperationFailed(
                    "the promotion took timeline " + taken + " instead of " + timeline + ": the server is ended");
        }
    }

    void endServer() {
        if (!on.processes().endAll(END_LIMIT)) {
            LOG.atError().addKeyValue("node", on.settings().node()).log("a server whose promotion failed does not end");
        }
    }
}
