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
 * Prepares a standby so that its promotion takes only moments: all read-only client sessions are terminated, because
 * they could write after the promotion, and all WAL is replayed. No promotion has been requested yet, so a failure
 * leaves the server as it is. In contrast, a server that does not complete a requested promotion must be killed, and
 * would have to replay its WAL again.
 */
final class PromotableStandby {
    private static final Duration POLL = Duration.ofMillis(10);

    /**
     * How long replay may make no progress. Replay that advances has no time limit, because no other node would replay
     * that WAL sooner.
     */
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

    /**
     * Waits until all local WAL is replayed. The replay position does not move during one long record, such as CREATE
     * DATABASE, so the work of the startup process also counts as progress.
     */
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
        // Intentionally delayed WAL is replayed immediately when a promotion is requested. Such a standby is promoted
        // only if an operator names it.
        for (SessionLook look = promotable(session);
                !look.isLocalReplayFinished() && !look.isReplayDelayed();
                look = promotable(session)) {
            look.replayLsn().ifPresent(last::set);
            if (patience.hasPassed()) {
                throw new OperationFailed("not promoted: WAL replay has been stalled at " + look.replayLsn().map(Lsn::toString).orElse("an unknown position") + " for " + LONGEST_STANDSTILL.toSeconds() + " s");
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
            throw new OperationFailed("the server has already left recovery");
        }
        if (look.isReplayPaused()) {
            throw new OperationFailed("WAL replay is paused, so a promotion would shut down the server");
        }
        return look;
    }
}
