package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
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
public final class WalReceiverStop {
    private static final Duration POLL = Duration.ofMillis(20);

    /**
     * How long read-only queries may delay replay before they are terminated. They could otherwise delay it for
     * max_standby_streaming_delay, 30s by default, and writes would wait as long.
     */
    private static final Duration READER_GRACE_PERIOD = Duration.ofSeconds(1);

    private static final Duration SETTLE_TIMEOUT = Duration.ofMillis(100);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration QUICK_POLL = Duration.ofMillis(5);
    static final String IS_SLEEPING = "SELECT EXISTS (SELECT FROM pg_stat_activity"
            + " WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')";

    private final ServerContext context;

    public WalReceiverStop(ServerContext context) {
        this.context = context;
    }

    /**
     * Records the promise, stops the WAL receiver, and returns the end of the WAL. Client sessions are terminated if
     * replay does not finish soon; the next {@link UpstreamSwitch#follow} accepts connections again. A long or
     * intentionally delayed replay is not awaited if the end of the WAL is known without it.
     */
    public WalPosition run(Epoch promised, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<String> stuckSessions;
        Lsn end;
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            UpstreamSwitch.requireStandby(session);
            // Record the promise first, so that no WAL of an older epoch is received again even if a later step is
            // interrupted.
            context.live().promise().raise(promised);
            new ManagedFiles(context).cleanAutoConfig(context.files().data());
            context.live().clearUpstream();
            // If this node is promoted next, it must acknowledge no commit until it has its own synchronous standbys.
            context.live().writeStandbys(SyncList.blocked());
            context.live().reload(session, deadline);
            awaitPostmaster(deadline);
            Optional<WalPosition> settled = awaitSleeping(session, deadline.atMost(READER_GRACE_PERIOD));
            if (settled.isPresent()) {
                return settled.get();
            }
            terminateReceiver(session);
            boolean isDelayed = UpstreamSwitch.requireStandby(session).isReplayDelayed();
            stuckSessions = isDelayed ? List.of() : new ClientAdmission(context).refuse(session, deadline);
            if (stuckSessions.isEmpty()) {
                return awaitEnd(session, deadline);
            }
            end = flushed(session, deadline);
        }
        return new StandbyRestart(context).run(stuckSessions, Optional.of(end));
    }

    /**
     * Waits for the postmaster to respond. It handles one event at a time, so by then it has forwarded the reload to
     * the startup process.
     */
    private void awaitPostmaster(Deadline deadline) throws SQLException {
        try {
            context.sessions().probe(deadline);
        } catch (RefusedByServer answer) {
            // A failure to fork is a response too.
        }
    }

    /**
     * Waits until the startup process sleeps before its next attempt to get WAL. A startup process that sleeps between two attempts has no WAL receiver, has
     * requested none, and reads its configuration before the next attempt (WaitForWALToBecomeAvailable). A startup
     * process that waits for a stream may have requested a receiver that is not visible yet.
     *
     * @return empty if replay is delayed, or the startup process is not sleeping at the deadline
     */
    private Optional<WalPosition> awaitSleeping(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        while (!deadline.hasPassed()) {
            boolean isSleeping = session.isTrue(IS_SLEEPING);
            SessionObservation observation = UpstreamSwitch.requireStandby(session);
            if (observation.isReplayDelayed()) {
                break;
            }
            if (isSleeping && isSettled(observation) && observation.replayLsn().isPresent()) {
                WalPosition end = position();
                // This position excludes WAL received on a timeline that replay has not reached yet.
                if (observation
                        .receivedLsn()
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
            if (UpstreamSwitch.requireStandby(session).receiver().isStopped()) {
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
        SessionObservation observation = UpstreamSwitch.requireStandby(session);
        while (!observation.isReplayDelayed() && !deadline.hasPassed()) {
            Optional<Lsn> now = isSettled(observation) ? observation.replayLsn() : Optional.empty();
            if (now.isPresent() && now.equals(before)) {
                return Optional.of(position());
            }
            before = now;
            Thread.sleep(POLL.toMillis());
            observation = UpstreamSwitch.requireStandby(session);
        }
        return Optional.empty();
    }

    private static boolean isSettled(SessionObservation observation) {
        return observation.receiver().isStopped() && observation.isLocalReplayFinished();
    }

    /**
     * Terminates the WAL receiver. The startup process would do so only when it needs more WAL, that is, after it has
     * replayed all local WAL.
     */
    private static void terminateReceiver(ServerSession session) throws SQLException {
        for (List<Optional<String>> row :
                session.rows("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walreceiver'")) {
            row.get(0).map(Long::valueOf).flatMap(ProcessHandle::of).ifPresent(ProcessHandle::destroy);
        }
    }

    /** Waits until the end of the WAL is known, on a server that is still replaying. */
    private WalPosition awaitEnd(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        while (!deadline.hasPassed()) {
            SessionObservation observation = UpstreamSwitch.requireStandby(session);
            Optional<WalPosition> end = observation.receiver().isStopped() ? received(observation) : Optional.empty();
            if (end.isEmpty()) {
                end = awaitSettled(session, deadline.atMost(SETTLE_TIMEOUT));
            }
            if (end.isPresent()) {
                return end.get();
            }
            if (observation.receiver().isStopped() && observation.isReplayDelayed()) {
                throw new OperationFailed(
                        "WAL replay is delayed (recovery_min_apply_delay), and the amount of WAL left to replay is unknown because"
                                + " the server was restarted; this node does not count in an election until it has replayed that WAL");
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed(
                "the WAL receiver did not exit, or local WAL was not fully replayed, before the deadline");
    }

    /**
     * Returns the end of the received WAL, if that is the end of all WAL. A WAL receiver starts where the existing WAL
     * ends, flushes its data when it exits (walreceiver.c, WalRcvDie), and its last position remains available. The
     * server reports that position only if replay and receiver were on the same timeline (walsender.c,
     * GetStandbyFlushRecPtr). No more WAL can arrive: the startup process was signaled about the empty primary_conninfo
     * while it was busy, and applies it before it requests another receiver (WaitForWALToBecomeAvailable).
     */
    private Optional<WalPosition> received(SessionObservation observation) throws SQLException {
        WalPosition reported = position();
        boolean isReceived = observation.receivedLsn().equals(Optional.of(reported.lsn()));
        boolean isAhead =
                observation.replayLsn().filter(reported.lsn()::isAfter).isPresent();
        return isReceived && isAhead ? Optional.of(reported) : Optional.empty();
    }

    private WalPosition position() throws SQLException {
        return context.sessions().standbyWalEnd(Deadline.in(QUERY_TIMEOUT));
    }
}
