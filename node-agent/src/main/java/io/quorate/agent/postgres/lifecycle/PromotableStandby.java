package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.progress.ServerWork;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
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
    static final Duration REPLAY_STALL_TIMEOUT = Duration.ofSeconds(10);

    private final ServerContext context;
    private List<String> stuckSessions = List.of();

    PromotableStandby(ServerContext context) {
        this.context = context;
    }

    /** Returns true if {@link #prepare} would only have to {@link #refuseClients}. */
    boolean isReadyExceptForClients(Deadline deadline) throws SQLException, OperationFailed {
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            SessionObservation observation = requirePromotable(session);
            return observation.receiver().isStopped() && observation.isLocalReplayFinished() && !lacksTcp(session);
        }
    }

    private static boolean lacksTcp(ServerSession session) throws SQLException {
        return session.text("SHOW listen_addresses").isEmpty();
    }

    /** Reloads the configuration and terminates the client sessions. Returns false if one is left; {@link #prepare} then restarts the server. */
    boolean refuseClients(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        stuckSessions = new ClientAdmission(context).refuse(session, deadline);
        return stuckSessions.isEmpty();
    }

    void prepare(BooleanSupplier isLeaseSafe, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Optional<Lsn> replayed;
        boolean lacksTcp;
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            replayed = requirePromotable(session).replayLsn();
            lacksTcp = lacksTcp(session);
            if (stuckSessions.isEmpty() && refuseClients(session, deadline)) {
                awaitReplay(session, isLeaseSafe);
            }
        }
        if (!stuckSessions.isEmpty() || lacksTcp) {
            var _ = new StandbyRestart(context).run(stuckSessions, replayed);
            try (ServerSession session = context.sessions().openQuickly(deadline.restarted())) {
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
        try (ServerWork work = ServerWork.of(context, "replay before promotion")) {
            awaitReplay(session, isLeaseSafe, work);
        }
    }

    private static void awaitReplay(ServerSession session, BooleanSupplier isLeaseSafe, ServerWork work)
            throws SQLException, OperationFailed, InterruptedException {
        AtomicReference<Lsn> last = new AtomicReference<>();
        Deadline stallTimeout =
                work.extend(Deadline.afterStall(REPLAY_STALL_TIMEOUT, () -> Optional.ofNullable(last.get())));
        // Intentionally delayed WAL is replayed immediately when a promotion is requested. Such a standby is promoted
        // only if an operator names it.
        for (SessionObservation observation = requirePromotable(session);
                !observation.isLocalReplayFinished() && !observation.isReplayDelayed();
                observation = requirePromotable(session)) {
            observation.replayLsn().ifPresent(last::set);
            if (stallTimeout.hasPassed()) {
                throw new OperationFailed("not promoted: WAL replay has been stalled at "
                        + observation.replayLsn().map(Lsn::toString).orElse("an unknown position") + " for "
                        + REPLAY_STALL_TIMEOUT.toSeconds() + " s");
            }
            if (!isLeaseSafe.getAsBoolean()) {
                throw new OperationFailed("not promoted: the lease is no longer safe");
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    static SessionObservation requirePromotable(ServerSession session) throws SQLException, OperationFailed {
        SessionObservation observation = SessionObservation.of(session);
        if (!observation.isInRecovery()) {
            throw new OperationFailed("the server has already left recovery");
        }
        if (observation.isReplayPaused()) {
            throw new OperationFailed("WAL replay is paused, so a promotion would shut down the server");
        }
        return observation;
    }
}
