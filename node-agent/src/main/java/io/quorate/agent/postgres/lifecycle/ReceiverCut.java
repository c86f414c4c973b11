package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Disconnects a running standby from its upstream by stopping the WAL receiver, and reports where its WAL ends. An
 * election may depend on that position.
 */
public final class ReceiverCut {
    private static final Duration POLL = Duration.ofMillis(20);

    /**
     * How long read-only queries may delay replay before they are terminated. They could otherwise delay it for
     * max_standby_streaming_delay, 30s by default, and writes would wait as long.
     */
    private static final Duration READERS_TIME = Duration.ofSeconds(1);

    private static final Duration LOOK = Duration.ofMillis(100);
    private static final Duration ONE_ANSWER = Duration.ofSeconds(2);

    private static final Duration QUICK_POLL = Duration.ofMillis(5);
    private static final String IS_RESTING = "SELECT EXISTS (SELECT FROM pg_stat_activity"
            + " WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')";

    private final ServerContext on;

    public ReceiverCut(ServerContext on) {
        this.on = on;
    }

    /**
     * Records the promise, stops the WAL receiver, and returns the end of the WAL. Client sessions are terminated if
     * replay does not finish soon; the next {@link UpstreamSwitch#follow} accepts connections again. A long or
     * intentionally delayed replay is not awaited if the end of the WAL is known without it.
     */
    public WalPosition run(Epoch promised, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<String> staying;
        Lsn end;
        try (ServerSession session = on.sessions().openQuickly(deadline)) {
            UpstreamSwitch.requireStandby(session);
            // Record the promise first, so that no WAL of an older epoch is received again even if a later step is
            // interrupted.
            on.live().promise().raise(promised);
            new ManagedFiles(on).cleanAutoConfig(on.files().data());
            on.live().cutUpstream();
            on.live().writeStandbys(SyncList.blocked());
            on.live().reload(session, deadline);
            awaitPostmaster(deadline);
            Optional<WalPosition> settled = awaitResting(session, deadline.atMost(READERS_TIME));
            if (settled.isPresent()) {
                return settled.get();
            }
            endReceiver(session);
            boolean isDelayed = UpstreamSwitch.requireStandby(session).isReplayDelayed();
            staying = isDelayed ? List.of() : new ClientAdmission(on).refuse(session, deadline);
            if (staying.isEmpty()) {
                return awaitEnd(session, deadline);
            }
            end = flushed(session, deadline);
        }
        return new FreshStandby(on).make(staying, Optional.of(end));
    }

    /**
     * Waits for the postmaster to respond. It handles one event at a time, so by then it has forwarded the reload to
     * the startup process.
     */
    private void awaitPostmaster(Deadline deadline) throws SQLException {
        try {
            on.sessions().probe(deadline);
        } catch (RefusedByServer answer) {
            // A failure to fork is a response too.
        }
    }

    /**
     * Waits for the usual final state. A startup process that sleeps between two attempts has no WAL receiver, has
     * requested none, and reads its configuration before the next attempt (WaitForWALToBecomeAvailable). A startup
     * process that waits for a stream may have requested a receiver that is not visible yet.
     *
     * @return empty if replay is delayed, or the startup process is not sleeping at the deadline
     */
    private Optional<WalPosition> awaitResting(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        while (!deadline.hasPassed()) {
            boolean isResting = session.isTrue(IS_RESTING);
            SessionLook look = UpstreamSwitch.requireStandby(session);
            if (look.isReplayDelayed()) {
                break;
            }
            if (isResting && isSettled(look) && look.replayLsn().isPresent()) {
                WalPosition end = position();
                // This position excludes WAL received on a timeline that replay has not reached yet.
                if (look.receivedLsn()
                        .filter(received -> received.isAfter(end.lsn()))
                        .isEmpty()) {
                    return Optional.of(end);
                }
            }
            Thread.sleep(QUICK_POLL.toMillis());
        }
        return Optional.empty();
    }

    /**
     * Returns a position that the WAL has certainly reached, because a WAL receiver flushes its data when it exits.
     * After a restart it may take a long time until that position is known again.
     */
    private Lsn flushed(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        while (!deadline.hasPassed()) {
            if (UpstreamSwitch.requireStandby(session).receiver().isCut()) {
                return position().lsn();
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed("the WAL receiver did not exit before the deadline");
    }

    /**
     * Waits until two consecutive checks show that no WAL receiver is running and the startup process is waiting. It
     * has then read the empty primary_conninfo (a signal wakes it, and it checks its configuration before it requests
     * another receiver), so no more WAL can arrive.
     *
     * @return empty if replay is delayed, or is still running at the deadline
     */
    private Optional<WalPosition> awaitSettled(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        Optional<Lsn> before = Optional.empty();
        SessionLook look = UpstreamSwitch.requireStandby(session);
        while (!look.isReplayDelayed() && !deadline.hasPassed()) {
            Optional<Lsn> now = isSettled(look) ? look.replayLsn() : Optional.empty();
            if (now.isPresent() && now.equals(before)) {
                return Optional.of(position());
            }
            before = now;
            Thread.sleep(POLL.toMillis());
            look = UpstreamSwitch.requireStandby(session);
        }
        return Optional.empty();
    }

    private static boolean isSettled(SessionLook look) {
        return look.receiver().isCut() && look.isLocalReplayFinished();
    }

    /**
     * Terminates the WAL receiver. The startup process would do so only when it needs more WAL, that is, after it has
     * replayed all local WAL.
     */
    private static void endReceiver(ServerSession session) throws SQLException {
        for (List<Optional<String>> row :
                session.rows("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walreceiver'")) {
            row.get(0).map(Long::valueOf).flatMap(ProcessHandle::of).ifPresent(ProcessHandle::destroy);
        }
    }

    /** Waits until the end of the WAL is known, on a server that is still replaying. */
    private WalPosition awaitEnd(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        while (!deadline.hasPassed()) {
            SessionLook look = UpstreamSwitch.requireStandby(session);
            Optional<WalPosition> end = look.receiver().isCut() ? received(look) : Optional.empty();
            if (end.isEmpty()) {
                end = awaitSettled(session, deadline.atMost(LOOK));
            }
            if (end.isPresent()) {
                return end.get();
            }
            if (look.receiver().isCut() && look.isReplayDelayed()) {
                throw new OperationFailed(
                        "WAL replay is delayed (recovery_min_apply_delay), and the amount of WAL left to replay is unknown because" + " the server was restarted; this node does not count in an election until it has replayed that WAL");
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed("the WAL receiver did not exit, or local WAL was not fully replayed, before the deadline");
    }

    /**
     * Returns the end of the received WAL, if that is the end of all WAL. A WAL receiver starts where the existing WAL
     * ends, flushes its data when it exits (walreceiver.c, WalRcvDie), and its last position remains available. The
     * server reports that position only if replay and receiver were on the same timeline (walsender.c,
     * GetStandbyFlushRecPtr). No more WAL can arrive: the startup process was signaled about the empty primary_conninfo
     * while it was busy, and applies it before it requests another receiver (WaitForWALToBecomeAvailable).
     */
    private Optional<WalPosition> received(SessionLook look) throws SQLException {
        WalPosition told = position();
        boolean isReceived = look.receivedLsn().equals(Optional.of(told.lsn()));
        boolean isAhead = look.replayLsn().filter(told.lsn()::isAfter).isPresent();
        return isReceived && isAhead ? Optional.of(told) : Optional.empty();
    }

    private WalPosition position() throws SQLException {
        return on.sessions().endOfStandby(Deadline.in(ONE_ANSWER));
    }
}
