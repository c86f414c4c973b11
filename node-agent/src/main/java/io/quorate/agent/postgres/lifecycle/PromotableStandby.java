package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.progress.ServerWork;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * Brings a standby to where its promotion takes moments: nobody who was let in to read is there any more, who could write after it, and all
 * WAL is replayed. Until then the server has been asked for nothing, and whatever fails leaves it as it is: one that was asked to promote has
 * to be ended when it does not come to it, and would begin its replay anew.
 */
final class PromotableStandby {
    private static final Duration POLL = Duration.ofMillis(10);

    /** A replay that moves on has as long as it takes: nobody else gets through that WAL sooner. */
    static final Duration LONGEST_STANDSTILL = Duration.ofSeconds(10);

    private final ServerContext on;

    PromotableStandby(ServerContext on) {
        this.on = on;
    }

    void make(BooleanSupplier isLeaseSafe, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<String> staying;
        Optional<Lsn> replayed;
        try (ServerSession session = on.sessions().openQuickly(deadline)) {
            replayed = promotable(session).replayLsn();
            staying = new ClientAdmission(on).refuse(session, deadline);
            if (staying.isEmpty()) {
                awaitReplay(session, isLeaseSafe);
            }
        }
        if (!staying.isEmpty()) {
            WalPosition unused = new FreshStandby(on).make(staying, replayed);
            try (ServerSession session = on.sessions().openQuickly(deadline.restarted())) {
                awaitReplay(session, isLeaseSafe);
            }
        }
    }

    /** The replay position does not move during one long record, such as CREATE DATABASE, so the work of the startup process counts too. */
    private void awaitReplay(ServerSession session, BooleanSupplier isLeaseSafe)
            throws SQLException, OperationFailed, InterruptedException {
        try (ServerWork work = ServerWork.of(on, "replay before promotion")) {
            awaitReplay(session, isLeaseSafe, work);
        }
    }

    private static void awaitReplay(ServerSession session, BooleanSupplier isLeaseSafe, ServerWork work)
            throws SQLException, OperationFailed, InterruptedException {
        AtomicReference<Lsn> last = new AtomicReference<>();
        Deadline patience = work.extend(Deadline.afterStall(LONGEST_STANDSTILL, () -> Optional.ofNullable(last.get())));
        // What is delayed on purpose is replayed at once when a promotion is asked for: such a standby is promoted only
        // where somebody names it.
        for (SessionLook look = promotable(session);
                !look.isLocalReplayFinished() && !look.isReplayDelayed();
                look = promotable(session)) {
            look.replayLsn().ifPresent(last::set);
            if (patience.hasPassed()) {
                throw new OperationFailed("not promoted: the replay has stood still at "
                        + look.replayLsn().map(Lsn::toString).orElse("an unknown place") + " for "
                        + LONGEST_STANDSTILL.toSeconds()
                        + " s");
            }
            if (!isLeaseSafe.getAsBoolean()) {
                throw new OperationFailed("not promoted: the lease is no longer safe");
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    static SessionLook promotable(ServerSession session) throws SQLException, OperationFailed {
        SessionLook look = SessionLook.of(session);
        if (!look.isInRecovery()) {
            throw new OperationFailed("the server has left recovery already");
        }
        if (look.isReplayPaused()) {
            throw new OperationFailed("the server's replay is paused: a promotion would stop it");
        }
        return look;
    }
}
