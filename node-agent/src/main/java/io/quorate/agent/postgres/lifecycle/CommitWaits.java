package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.progress.Checkpoints;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.SyncSet;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies synchronous_standby_names and confirms that it is in effect. Only the operations thread uses this class.
 *
 * <p>A commit is acknowledged by the WAL sender that receives a standby's reply, according to the list that this WAL
 * sender has read at a time of its own. Whether commits wait at all is a flag in shared memory, which the checkpointer
 * also sets asynchronously. The confirmation therefore has three steps, all timed by the server's clock:
 * <ol>
 * <li>A new connection shows the list. Its backend is a child of the postmaster, so the postmaster has read the list
 * and has signaled all older processes to read it too.
 * <li>Every WAL sender with an epoch suffix that had started by then has exited. A WAL sender that was just starting
 * reads the list before it processes a reply from its standby, because it was signaled before that moment. A WAL
 * sender takes only two things from the list: the count, and whether it is listed itself. It can therefore stay if both are
 * the same as in the list that was confirmed last, which spares commits the round trips of a new connection.
 * <li>If the list was empty before, a checkpoint requested after that has completed. The checkpointer reads the
 * configuration before it begins a checkpoint.
 * </ol>
 * Every commit that an older list has acknowledged is then already in the WAL. {@code pg_stat_replication.sync_state}
 * shows none of this.
 */
public final class CommitWaits {
    private static final Duration POLL = Duration.ofMillis(5);
    private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The timeout for a new connection. An overloaded server can need a minute to start a backend, and a login gets
     * half of this limit.
     */
    private static final Duration CONNECTION_TIMEOUT = Duration.ofMinutes(2);

    private static final String STATE_QUERY = "SELECT current_setting('synchronous_standby_names'), current_setting('"
            + EpochSetting.NAME + "', true), clock_timestamp()::text, pg_postmaster_start_time()::text";

    private static final String TERMINATE_OLDER_SENDERS =
            "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity"
                    + " WHERE backend_type = 'walsender' AND application_name ~* '" + StandbyName.PATTERN
                    + "' AND backend_start <= ?::timestamptz AND application_name ~* ?";

    private static final String ALL_SENDERS = ".*";

    private final ServerContext context;
    private Optional<Confirmation> confirmed = Optional.empty();

    public CommitWaits(ServerContext context) {
        this.context = context;
    }

    /**
     * Applies the list on the primary of the given epoch. If this object has already confirmed the same list, it only
     * reads the WAL position.
     *
     * @return the end of the WAL after the confirmation; every commit that may have been acknowledged under an older
     *     list precedes it
     */
    public Lsn apply(ServerSession session, Epoch epoch, SyncSet set, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        SessionState before = SessionState.in(session);
        if (session.isTrue("SELECT pg_is_in_recovery()")) {
            throw new OperationFailed(
                    "the server is in recovery; its synchronous standbys are set when it is promoted");
        }
        if (!before.epoch().equals(epoch)) {
            throw new OperationFailed("the server is primary in epoch " + before.epoch() + ", not in epoch " + epoch);
        }
        Confirmation wanted = new Confirmation(
                before.serverStart(), epoch, set, context.cluster().moves());
        if (!before.list().equals(wanted.list()) || !confirmed.equals(Optional.of(wanted))) {
            applyAndConfirm(session, before, wanted, this::reload, deadline);
        }
        return Lsn.parse(session.text("SELECT pg_current_wal_insert_lsn()::text"));
    }

    /**
     * Applies and confirms the list before a promotion, while the server is in recovery. Nothing is committed before
     * the promotion, and every WAL sender that may have read an older list is terminated here, so the first commit of
     * the epoch uses only this list. The flag that makes commits wait has been set since the server started, because
     * every start uses a list that blocks commits. A checkpoint (here a restartpoint) is needed only after an attempt
     * with an empty list, or after a start from files that this agent did not prepare.
     *
     * @param reload reloads the configuration, and can thereby apply the caller's changes too
     * @return true if the list is confirmed
     */
    boolean prepare(ServerSession session, Epoch epoch, SyncSet set, Reload reload, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        SessionState before = SessionState.in(session);
        context.live().writeEpoch(epoch);
        Confirmation wanted = new Confirmation(
                before.serverStart(), epoch, set, context.cluster().moves());
        applyAndConfirm(session, before, wanted, reload, deadline);
        return confirmed.isPresent();
    }

    /** Reloads the configuration, and waits until the session has read it. Returns false to leave the list unconfirmed. */
    @FunctionalInterface
    interface Reload {
        boolean run(ServerSession session, Deadline deadline)
                throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    /** Implements a {@link Reload} without other changes. */
    boolean reload(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        context.live().reload(session, deadline);
        return true;
    }

    /** Restores the previous epoch and the blocking list after a promotion attempt that changed nothing. */
    void withdraw(ServerSession session, Epoch before, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        confirmed = Optional.empty();
        context.live().writeEpoch(before);
        context.live().writeStandbys(SyncList.blocked());
        context.live().reload(session, deadline);
    }

    private void applyAndConfirm(
            ServerSession session, SessionState before, Confirmation wanted, Reload reload, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        String affected = confirmed
                .filter(last -> last.list().equals(before.list()))
                .map(wanted::affectedSince)
                .orElse(ALL_SENDERS);
        confirmed = Optional.empty();
        // A value set with ALTER SYSTEM would take precedence.
        new ManagedFiles(context).cleanAutoConfig(context.files().data());
        boolean isWaitingOn = context.live().isWaitingOn() && !before.list().isEmpty();
        context.live().writeStandbys(wanted.list(), isWaitingOn);
        context.live().writeStandbySlots(wanted.epoch());
        if (!reload.run(session, deadline)) {
            return;
        }
        String moment = awaitNewConnection(wanted, deadline);
        terminateOlderSenders(session, moment, affected, deadline);
        if (!isWaitingOn && !wanted.list().isEmpty()) {
            Checkpoints.runImmediate(context, session, deadline);
            context.live().writeStandbys(wanted.list(), true);
        }
        confirmed = Optional.of(wanted);
    }

    /** Waits until a new connection shows the wanted list, and returns the server's time at that moment. */
    private String awaitNewConnection(Confirmation wanted, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        Deadline limit = deadline.atMost(CONFIRMATION_TIMEOUT);
        while (true) {
            try (ServerSession fresh = context.sessions().openNew(deadline.atMost(CONNECTION_TIMEOUT))) {
                SessionState shown = SessionState.in(fresh);
                if (!shown.serverStart().equals(wanted.serverStart())) {
                    throw new OperationFailed(
                            "the server was restarted while synchronous_standby_names was being changed");
                }
                if (shown.list().equals(wanted.list()) && shown.epoch().equals(wanted.epoch())) {
                    return shown.time();
                }
                if (limit.hasPassed()) {
                    throw new OperationFailed(
                            "new connections still show synchronous_standby_names = '" + shown.list() + "' in epoch "
                                    + shown.epoch() + " instead of '" + wanted.list() + "' in epoch " + wanted.epoch());
                }
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    /**
     * Terminates the WAL senders that started before the given time. Their standbys reconnect within
     * wal_retrieve_retry_interval.
     */
    private static void terminateOlderSenders(ServerSession session, String moment, String names, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        if (!deadline.poll(
                POLL, () -> session.text(TERMINATE_OLDER_SENDERS, moment, names).equals("0"))) {
            throw new OperationFailed("WAL senders that may still use an older synchronous_standby_names did not exit");
        }
    }

    /** The list and epoch that have been confirmed, and the start time of the server to which they apply. */
    private record Confirmation(String serverStart, Epoch epoch, SyncSet set, MoveCounts moves) {
        String list() {
            return SyncList.text(epoch, set, moves);
        }

        /** Returns a regular expression for the names of the WAL senders to which this list means something else. */
        String affectedSince(Confirmation last) {
            SyncSet old = last.set();
            boolean isSameServerRun = last.equals(new Confirmation(serverStart, epoch, old, moves));
            boolean changesOnlyNames =
                    old.acknowledgements() == set.acknowledgements() && old.canAcknowledge() && set.canAcknowledge();
            if (!isSameServerRun || !changesOnlyNames) {
                return ALL_SENDERS;
            }
            return Stream.concat(old.standbys().stream(), set.standbys().stream())
                    .filter(node ->
                            old.standbys().contains(node) != set.standbys().contains(node))
                    .map(node -> new StandbyName(node, moves.of(node), epoch).toString())
                    .collect(Collectors.joining("|", "^(", ")$"));
        }
    }

    /** The list, epoch and times that one session reports. */
    private record SessionState(String list, Epoch epoch, String time, String serverStart) {
        static SessionState in(ServerSession session) throws SQLException {
            List<Optional<String>> row = session.row(STATE_QUERY);
            return new SessionState(
                    row.get(0).orElse(""),
                    EpochSetting.of(row.get(1)),
                    row.get(2).orElseThrow(),
                    row.get(3).orElseThrow());
        }
    }
}
