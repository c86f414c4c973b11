package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.config.SettingsInstallation;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.agent.postgres.progress.ServerWork;
import io.quorate.agent.postgres.rewind.RecoveryWatch;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyPosition;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.agent.postgres.wal.PartialSegment;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the server behind the fence, and waits until it has replayed all its local WAL, except for intentionally
 * delayed WAL.
 */
public final class ServerStart {
    private static final Logger LOG = LoggerFactory.getLogger(ServerStart.class);
    private static final Duration POLL = Duration.ofMillis(10);
    private static final Duration ONE_ANSWER = Duration.ofSeconds(2);

    /** How long a rejected login is retried. The cause may be temporary, such as all connections being in use. */
    private static final Duration REFUSAL = Duration.ofSeconds(3);

    private static final Duration BETWEEN_REFUSALS = Duration.ofMillis(200);

    private final ServerContext on;
    private final ServerLog serverLog;
    private Optional<PassphraseCommand> passphrase = Optional.empty();

    public ServerStart(ServerContext on) {
        this.on = on;
        this.serverLog = new ServerLog(on.files());
    }

    /**
     * Starts the server, and returns the end of its WAL. The deadline is extended for as long as recovery makes
     * progress.
     */
    public WalPosition run(Deadline stall) throws IOException, OperationFailed, InterruptedException {
        try (ServerWork work = ServerWork.of(on, "recovery")) {
            return startAndReplay(work.extend(stall));
        }
    }

    private WalPosition startAndReplay(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        requireWhole();
        if (on.processes().postmaster().isPresent()) {
            Optional<WalPosition> position =
                    awaitReplayed(() -> on.processes().postmaster().isPresent(), serverLog.size(), deadline);
            if (position.isPresent()) {
                block(deadline);
                return position.get();
            }
            // The running server exited in the meantime, so a new one is started.
        }
        endOrphans(deadline);
        prepare(deadline);
        long logSize = serverLog.size();
        return launch(
                process -> awaitReplayed(() -> requireAlive(process, logSize), logSize, deadline)
                        .orElseThrow(),
                deadline);
    }

    /**
     * Blocks commits on a server that is already running. An interrupted promotion may have left a list of synchronous
     * standbys.
     */
    private void block(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try (ServerSession session = on.sessions().open(deadline.atMost(ONE_ANSWER))) {
            if (on.live().writeStandbys(SyncList.blocked())
                    || !SessionLook.of(session).list().equals(SyncList.blocked())) {
                on.live().reload(session, deadline);
            }
        } catch (SQLException e) {
            throw new OperationFailed("could not apply synchronous_standby_names", e);
        }
    }

    /**
     * Launches the server and waits for it. If it fails to start, it is retried with other settings; see
     * {@link StartSettings}.
     */
    private <T> T launch(Awaiting<T> awaiting, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        StartSettings settings = new StartSettings(on);
        UnheardStart unheard = new UnheardStart(on);
        while (true) {
            settings.begin(deadline);
            Process server = launch(unheard.isRepeated(), settings.libraries());
            try {
                T result = awaiting.of(server);
                settings.succeeded();
                unheard.succeeded();
                return result;
            } catch (OperationFailed e) {
                if (!server.isAlive() && unheard.isToBeRepeated(deadline)) {
                    continue;
                }
                boolean hasEnded = !server.isAlive() || endInVain(e, deadline);
                if (!hasEnded || !settings.remedy(e, deadline)) {
                    settings.failed();
                    throw e;
                }
            }
        }
    }

    /** Stops a server that is running but cannot make progress. Returns true if it did so. */
    private boolean endInVain(OperationFailed failure, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        if (failure instanceof SessionsRefused || failure instanceof DataUnusable) {
            new ServerStop(on).run(deadline);
            return true;
        }
        return false;
    }

    private Process launch(boolean isLogPlain, Optional<String> libraries) throws OperationFailed {
        Process process = on.programs().startServer(isLogPlain, libraries);
        passphrase = Optional.of(new PassphraseCommand(process.toHandle(), PassphraseCommand.PATIENCE));
        LOG.atInfo()
                .addKeyValue("node", on.settings().node())
                .addKeyValue("pid", process.pid())
                .log("started PostgreSQL behind the fence");
        return process;
    }

    /** Checks whether the server that is being awaited is still running. */
    @FunctionalInterface
    private interface Presence {
        boolean isThere() throws OperationFailed;
    }

    /** Waits for the desired outcome of a server start. */
    @FunctionalInterface
    private interface Awaiting<T> {
        T of(Process server) throws IOException, OperationFailed, InterruptedException;
    }

    /**
     * Starts a server on a freshly rewound data directory, streaming from the upstream, and waits until it accepts
     * connections. Only then is the data consistent. Clients stay rejected, and nothing is acknowledged to the
     * upstream.
     */
    public void runTowards(Upstream upstream, RecoveryWatch watch, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        endOrphans(deadline);
        prepare(deadline);
        on.live().writeCopying(upstream);
        long logSize = serverLog.size();
        try (ServerWork work = ServerWork.of(on, "recovery")) {
            Deadline extended = work.extend(deadline);
            launch(process -> awaitConsistent(process, watch, logSize, extended), extended);
        }
    }

    /**
     * Starts the server without hot standby, for an immediate promotion. No session can connect before the promotion,
     * not even the agent's, so PostgreSQL accepts lower values than the previous primary had; see
     * {@link RequiredMinimums}.
     */
    void runUnseen(Epoch epoch, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        endOrphans(deadline);
        prepare(deadline);
        new RequiredMinimums(on).waive();
        boolean unused = on.live().writeEpoch(epoch);
        long logSize = serverLog.size();
        Process process = launch(false, Optional.empty());
        try (ServerWork work = ServerWork.of(on, "recovery")) {
            work.extend(deadline)
                    .await(
                            "for the recovery to begin",
                            POLL,
                            () -> requireAlive(process, logSize) && StartPhase.isUnseenStandby(on.files()));
        }
    }

    private boolean awaitConsistent(Process process, RecoveryWatch watch, long logSize, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String lastAnswer = "none";
        while (!deadline.hasPassed()) {
            try (ServerSession session = open(deadline)) {
                requireRecovery(session);
                requireOpen(deadline);
                return true;
            } catch (SQLException e) {
                lastAnswer = String.valueOf(e.getMessage());
            }
            boolean unused = requireAlive(process, logSize);
            watch.check();
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed("the rewound server did not reach a consistent state before the deadline (last response: " + lastAnswer + "); " + serverLog.toldSince(logSize));
    }

    private ServerSession open(Deadline deadline) throws SQLException {
        if (StartPhase.isStarting(on.files())) {
            throw new SQLException("the server is starting");
        }
        return on.sessions().open(deadline.atMost(ONE_ANSWER));
    }

    /**
     * Checks that ordinary sessions can be opened with new settings, because the agent's own sessions may work when
     * others do not. Only settings that the server has not started with before can be rolled back.
     */
    private void requireOpen(Deadline deadline) throws IOException, SessionsRefused {
        if (on.shared().current().equals(on.shared().started())) {
            return;
        }
        try (ServerSession anybodys = on.sessions().openAsClient(deadline.atMost(ONE_ANSWER))) {
            LOG.atDebug().addKeyValue("session", anybodys).log("sessions can be opened with the new settings");
        } catch (SQLException e) {
            SessionsRefused.throwIfFor(e, on.shared());
        }
    }

    private static void requireRecovery(ServerSession session) throws SQLException, OperationFailed {
        if (!SessionLook.of(session).isInRecovery()) {
            throw new OperationFailed("a server that accepts writes is already running on this node; it is left untouched");
        }
    }

    private boolean requireAlive(Process process, long logSize) throws OperationFailed {
        passphrase.ifPresent(PassphraseCommand::endIfItHangs);
        if (!process.isAlive()) {
            throw DataUnusable.orNot(
                    "PostgreSQL exited during startup; " + serverLog.toldSince(logSize),
                    serverLog.tailSince(logSize));
        }
        return true;
    }

    private void requireWhole() throws IOException, OperationFailed {
        DataDirectory state = DataDirectoryLook.state(on.files(), on.rejoin());
        if (state != DataDirectory.PRESENT) {
            throw new OperationFailed("the data directory " + on.files().data() + " is " + state + on.rejoin().operation().map(name -> " (" + name + ")").orElse("") + " and cannot be started; clone it from the primary");
        }
    }

    /**
     * Kills backends that have outlived their postmaster. They may still write, and would prevent a new postmaster from
     * starting.
     */
    private void endOrphans(Deadline deadline) throws OperationFailed {
        if (!on.processes().all().isEmpty() && !on.processes().endAll(deadline.remaining())) {
            throw new OperationFailed("could not kill the processes of a previous server in this data directory: " + on.processes().all());
        }
    }

    private void prepare(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        on.fence().restore();
        ControlData control = readControl(deadline);
        on.history().removeOrphans(control.checkpoint().timeline());
        removeUnfinishedSegments();
        new ManagedFiles(on).writeForStart();
        new RequiredMinimums(on).reset();
        new SettingsInstallation(on, () -> false).installRecorded(deadline);
        new SlotCopies(on).place(deadline);
        serverLog.make();
        serverLog.keepBounded();
        new LeftOverLocks(on).remove();
    }

    private ControlData readControl(Deadline deadline) throws OperationFailed, InterruptedException {
        try {
            return on.programs().controlData(on.files().data(), deadline);
        } catch (OperationFailed e) {
            String reason = String.valueOf(e.getMessage());
            throw DataUnusable.orNot(reason, reason);
        }
    }

    /**
     * Removes incomplete segments that could prevent the start. A failure is only logged, so that an unrecognized file
     * does not block a server that would start anyway.
     */
    private void removeUnfinishedSegments() {
        try {
            List<Path> removed = new PartialSegment(on.files().data(), on.history()).removeUnfinished();
            if (!removed.isEmpty()) {
                LOG.atInfo()
                        .addKeyValue("node", on.settings().node())
                        .addKeyValue("files", removed)
                        .log(
                                "removed incomplete WAL segments that a WAL receiver had begun on a new timeline; the previous timeline's segment contains the same WAL");
            }
        } catch (IOException | IllegalArgumentException | DirectoryIteratorException e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .setCause(e)
                    .log("could not determine whether the first WAL segment of the newest timeline is complete");
        }
    }

    /**
     * Waits until the server has replayed its local WAL, and returns the end of the WAL. Returns empty if the server
     * has exited.
     */
    private Optional<WalPosition> awaitReplayed(Presence server, long logSize, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String lastAnswer = "none";
        Optional<Deadline> patience = Optional.empty();
        AwaitedWal awaited = new AwaitedWal(on.processes());
        while (!deadline.hasPassed()) {
            try (ServerSession session = open(deadline)) {
                Optional<WalPosition> position = replayedWithin(session, deadline);
                if (position.isPresent()) {
                    requireOpen(deadline);
                    return position;
                }
            } catch (RefusedByServer refusal) {
                patience = patience.or(() -> Optional.of(deadline.atMost(REFUSAL)));
                if (patience.get().hasPassed()) {
                    throw new OperationFailed("PostgreSQL has started, but rejects the agent's connection", refusal);
                }
                lastAnswer = String.valueOf(refusal.getMessage());
                Thread.sleep(BETWEEN_REFUSALS.toMillis());
            } catch (SQLException e) {
                lastAnswer = String.valueOf(e.getMessage());
                Optional<String> segment = awaited.inVain();
                if (segment.isPresent()) {
                    throw DataUnusable.lacking(segment.get());
                }
            }
            if (!server.isThere()) {
                return Optional.empty();
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed("PostgreSQL did not replay all local WAL before the deadline (last response: " + lastAnswer + "); " + serverLog.toldSince(logSize));
    }

    /**
     * Polls until two consecutive checks agree, which shows that no WAL was replayed in between. Returns empty when the
     * session's time is used up.
     */
    private Optional<WalPosition> replayedWithin(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        Deadline sessionEnd = deadline.atMost(ONE_ANSWER.dividedBy(2));
        Optional<Lsn> before = Optional.empty();
        while (!sessionEnd.hasPassed()) {
            SessionLook look = SessionLook.of(session);
            if (!look.isInRecovery()) {
                throw new OperationFailed("a server that accepts writes is already running on this node; it is left untouched");
            }
            if (look.isReplayPaused()) {
                throw new OperationFailed("WAL replay is paused; run SELECT pg_wal_replay_resume(), or increase the" + " parameters that the server log names (such as max_connections)");
            }
            if (look.isLocalReplayFinished()
                    && look.replayLsn().isPresent()
                    && look.replayLsn().equals(before)) {
                return Optional.of(position(deadline));
            }
            if (look.isReplayDelayed()) {
                // The server can serve read-only queries in the meantime, and no other node would replay that WAL
                // sooner.
                return Optional.of(position(deadline));
            }
            before = look.isLocalReplayFinished() ? look.replayLsn() : Optional.empty();
            Thread.sleep(POLL.toMillis());
        }
        return Optional.empty();
    }

    private WalPosition position(Deadline deadline) throws SQLException {
        try (ServerSession session = on.sessions().openReplication(deadline.atMost(ONE_ANSWER))) {
            return StandbyPosition.of(session);
        }
    }
}
