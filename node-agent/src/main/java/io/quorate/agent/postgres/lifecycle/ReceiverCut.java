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

/** Cuts a running standby off its upstream, and tells where its WAL ends: a choice may rest on that. */
public final class ReceiverCut {
    private static final Duration POLL = Duration.ofMillis(20);

    /** A reader may hold the replay up for max_standby_streaming_delay, half a minute by default: writes would wait as long. */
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
     * Clients' sessions are ended where the replay does not end soon: the next {@link UpstreamSwitch#follow} lets them in again. One that
     * takes long, or is delayed on purpose, is not waited for, if the end of the WAL is known without it.
     */
    public WalPosition run(Epoch promised, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<String> staying;
        Lsn end;
        try (ServerSession session = on.sessions().openQuickly(deadline)) {
            UpstreamSwitch.requireStandby(session);
            // The promise first: whatever is cut short after it, nothing older is received again.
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

    /** It does one thing at a time: when it answers, it has told the startup process of the reload, too. */
    private void awaitPostmaster(Deadline deadline) throws SQLException {
        try {
            on.sessions().probe(deadline);
        } catch (RefusedByServer answer) {
            // That it can make no process is an answer as well.
        }
    }

    /**
     * The usual end. A startup process that rests between two attempts has no receiver, has asked for none, and reads its settings before the next
     * attempt (WaitForWALToBecomeAvailable). One that waits for a stream may have asked for a receiver that does not show yet.
     *
     * @return empty when the replay is delayed, or does not rest at the deadline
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
                // What was received on a timeline that the replay has yet to enter is no part of that position.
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

    /** How far the WAL goes for sure: a receiver flushes what it has when it ends. After a start it may take long until that is known again. */
    private Lsn flushed(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        while (!deadline.hasPassed()) {
            if (UpstreamSwitch.requireStandby(session).receiver().isCut()) {
                return position().lsn();
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed("the receiver was not gone within the deadline");
    }

    /**
     * Two looks in a row must show that no receiver runs and that the startup process waits: it has then read the emptied
     * setting (a signal wakes it, and it looks at its settings before it asks for a receiver again), and nothing can arrive.
     *
     * @return empty when the replay is delayed, or goes on at the deadline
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

    /** The startup process ends it when it needs more WAL, and so not before it has replayed what there is. */
    private static void endReceiver(ServerSession session) throws SQLException {
        for (List<Optional<String>> row :
                session.rows("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walreceiver'")) {
            row.get(0).map(Long::valueOf).flatMap(ProcessHandle::of).ifPresent(ProcessHandle::destroy);
        }
    }

    /** Of a server whose replay goes on. */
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
                        "the replay is delayed (recovery_min_apply_delay), and how much WAL is still to"
                                + " come is not known after a start: no election counts with this node until it has replayed that");
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed("the receiver was not gone, or not all local WAL replayed, within the deadline");
    }

    /**
     * The end of what was received, where that is the end of all: a receiver begins where the WAL ends that was here before, flushes what it
     * has when it ends (walreceiver.c, WalRcvDie), and its last word outlives it. The server tells it only if replay and receiver were on the
     * same timeline (walsender.c, GetStandbyFlushRecPtr). Nothing more arrives: the startup process was told of the emptied setting while it
     * was busy, and takes it over before it asks for another receiver (WaitForWALToBecomeAvailable).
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
