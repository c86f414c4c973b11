package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.Listeners;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.config.SettingsInstallation;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.agent.postgres.format.ControlData;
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
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the server behind the fence, and waits until it has replayed all its local WAL, except for intentionally
 * delayed WAL. {@link PrimaryStart} uses the same preparation and retries for its start without recovery.
 */
public final class ServerStart {
    private static final Logger LOG = LoggerFactory.getLogger(ServerStart.class);
    private static final Duration POLL = Duration.ofMillis(10);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

    /** How long a rejected login is retried. The cause may be temporary, such as all connections being in use. */
    private static final Duration REJECTION_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration BETWEEN_REFUSALS = Duration.ofMillis(200);

    /** A round of polling a consistent server takes a second. */
    private static final int LONG_REPLAY_ROUNDS = 3;

    private final ServerContext context;
    private final ServerLog serverLog;

    /** The end of the server log before the current attempt, so that only its own messages explain a failure. */
    private ServerLog.Mark attemptStart;

    private Optional<PassphraseCommand> passphrase = Optional.empty();
    private BooleanSupplier hasOtherPrimary = () -> false;
    private boolean isWithoutTcp;

    public ServerStart(ServerContext context) {
        this.context = context;
        this.serverLog = new ServerLog(context.files(), context.settings().log());
        this.attemptStart = serverLog.mark();
    }

    /**
     * Starts the server, and returns the end of its WAL. The deadline is extended for as long as recovery makes
     * progress.
     */
    public WalPosition run(Deadline stall) throws IOException, OperationFailed, InterruptedException {
        try (ServerWork work = ServerWork.of(context, "recovery")) {
            return startAndReplay(work.extend(stall));
        }
    }

    /**
     * Starts the server like {@link #run(Deadline)}. If it would reject clients during a long replay while another node is the
     * primary, it is started again without TCP, because libpq does not try the next host after a rejection.
     */
    public WalPosition run(BooleanSupplier isOtherPrimaryUp, Deadline stall)
            throws IOException, OperationFailed, InterruptedException {
        hasOtherPrimary = isOtherPrimaryUp;
        WalPosition reached = run(stall);
        if (!isWithoutTcp) {
            return reached;
        }
        new ServerStop(context).run(stall.restarted());
        return run(stall.restarted());
    }

    /** Starts the server like {@link #run(Deadline)}, but with only its Unix sockets. */
    public WalPosition runWithoutTcp(Deadline stall) throws IOException, OperationFailed, InterruptedException {
        isWithoutTcp = true;
        return run(stall);
    }

    private WalPosition startAndReplay(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        requireCompleteData();
        if (context.processes().postmaster().isPresent()) {
            Optional<WalPosition> position =
                    awaitReplayed(() -> context.processes().postmaster().isPresent(), deadline);
            if (position.isPresent()) {
                blockCommits(deadline);
                return position.get();
            }
            // The running server exited in the meantime, so a new one is started.
        }
        killOrphans(deadline);
        prepare(deadline);
        return launch(
                process -> awaitReplayed(() -> requireAlive(process), deadline).orElseThrow(), deadline);
    }

    /**
     * Blocks commits on a server that is already running. An interrupted promotion may have left a list of synchronous
     * standbys.
     */
    private void blockCommits(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try (ServerSession session = context.sessions().open(deadline.atMost(QUERY_TIMEOUT))) {
            if (context.live().writeStandbys(SyncList.blocked())
                    || !SessionObservation.of(session).list().equals(SyncList.blocked())) {
                context.live().reload(session, deadline);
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
        return launch(new StartSettings(context, true), this::launchFenced, awaiting, deadline);
    }

    private <T> T launch(StartSettings settings, Launcher launcher, Awaiting<T> awaiting, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PlainLogRetry plainLogRetry = new PlainLogRetry(context);
        while (true) {
            settings.begin(deadline);
            attemptStart = serverLog.mark();
            Process server = launcher.launch(plainLogRetry.isRepeated(), settings.libraries());
            try {
                T result = awaiting.of(server);
                settings.succeeded();
                plainLogRetry.succeeded();
                return result;
            } catch (OperationFailed e) {
                if (!server.isAlive() && plainLogRetry.isToBeRepeated(deadline)) {
                    continue;
                }
                boolean hasEnded = !server.isAlive() || stopIfStuck(e, deadline);
                if (!hasEnded || !settings.adjustAfterFailure(e, deadline)) {
                    settings.failed();
                    throw e;
                }
            }
        }
    }

    /** Stops a server that is running but cannot make progress. Returns true if it did so. */
    private boolean stopIfStuck(OperationFailed failure, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        if (failure instanceof SessionsRefused || failure instanceof DataUnusable) {
            new ServerStop(context).run(deadline);
            return true;
        }
        return false;
    }

    private Process launchFenced(boolean isLogPlain, Optional<String> libraries) throws OperationFailed {
        Process process = context.programs().startServer(isLogPlain, libraries);
        context.volumes().noteRunning();
        passphrase = Optional.of(new PassphraseCommand(process.toHandle(), PassphraseCommand.TIMEOUT));
        LOG.atInfo()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("pid", process.pid())
                .log("started PostgreSQL behind the fence");
        return process;
    }

    /** Creates the server's process for one attempt. */
    @FunctionalInterface
    interface Launcher {
        Process launch(boolean isLogPlain, Optional<String> libraries)
                throws IOException, OperationFailed, InterruptedException;
    }

    /** Checks whether the server that is being awaited is still running. */
    @FunctionalInterface
    private interface Presence {
        boolean isRunning() throws OperationFailed;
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
    public void runAfterRewind(Upstream upstream, RecoveryWatch watch, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        killOrphans(deadline);
        prepare(deadline);
        context.live().writeCloneUpstream(upstream);
        try (ServerWork work = ServerWork.of(context, "recovery")) {
            Deadline extended = work.extend(deadline);
            launch(process -> awaitConsistent(process, watch, extended), extended);
        }
    }

    /**
     * Starts the server without hot standby, for an immediate promotion. No session can connect before the promotion,
     * not even the agent's, so PostgreSQL accepts lower values than the previous primary had; see
     * {@link RequiredMinimums}.
     */
    void runWithoutHotStandby(Epoch epoch, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        killOrphans(deadline);
        prepare(deadline);
        new RequiredMinimums(context).waive();
        var _ = context.live().writeEpoch(epoch);
        PlainLogRetry plainLogRetry = new PlainLogRetry(context);
        while (true) {
            attemptStart = serverLog.mark();
            Process process = launchFenced(plainLogRetry.isRepeated(), Optional.empty());
            try (ServerWork work = ServerWork.of(context, "recovery")) {
                work.extend(deadline)
                        .await(
                                "for the recovery to begin",
                                POLL,
                                () -> requireAlive(process) && StartPhase.isStandbyWithoutHotStandby(context.files()));
                plainLogRetry.succeeded();
                return;
            } catch (OperationFailed e) {
                // A logging collector that cannot create its file must not prevent the promotion.
                if (process.isAlive() || !plainLogRetry.isToBeRepeated(deadline)) {
                    throw e;
                }
            }
        }
    }

    /**
     * Starts the server without recovery, and waits until the agent can connect. The start lock must be set, and stays.
     *
     * @param launcher removes the fence; it is restored as soon as the server is ready or has exited
     */
    void runAsPrimary(Launcher launcher, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        requireCompleteData();
        killOrphans(deadline);
        prepareFiles(deadline);
        // Commits wait only after the checkpointer has read the list, which without recovery can be after the first
        // connection. The next change of the list therefore has to confirm it with a checkpoint.
        var _ = context.live().writeStandbys(SyncList.blocked(), false);
        launch(new StartSettings(context, false), launcher, process -> awaitPrimary(process, deadline), deadline);
    }

    private boolean awaitPrimary(Process process, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        passphrase = Optional.of(new PassphraseCommand(process.toHandle(), PassphraseCommand.TIMEOUT));
        try {
            deadline.await(
                    "for PostgreSQL to start",
                    POLL,
                    () -> requireAlive(process) && StartPhase.isReady(context.files()));
        } finally {
            context.fence().restore();
        }
        Deadline rejectionTimeout = deadline.atMost(REJECTION_TIMEOUT);
        while (true) {
            try (ServerSession session = open(deadline)) {
                if (SessionObservation.of(session).isInRecovery()) {
                    throw new OperationFailed(
                            "the fence was restored during the start, so PostgreSQL entered recovery");
                }
                requireClientSessions(deadline);
                return true;
            } catch (SQLException e) {
                boolean staysRejected = e instanceof RefusedByServer && rejectionTimeout.hasPassed();
                if (deadline.hasPassed() || staysRejected) {
                    throw new OperationFailed("PostgreSQL has started, but the agent could not connect", e);
                }
            }
            var _ = requireAlive(process);
            Thread.sleep(BETWEEN_REFUSALS.toMillis());
        }
    }

    private boolean awaitConsistent(Process process, RecoveryWatch watch, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String lastResponse = "none";
        while (!deadline.hasPassed()) {
            try (ServerSession session = open(deadline)) {
                requireRecovery(session);
                requireClientSessions(deadline);
                return true;
            } catch (SQLException e) {
                lastResponse = String.valueOf(e.getMessage());
            }
            var _ = requireAlive(process);
            watch.check();
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed(
                "the rewound server did not reach a consistent state before the deadline (last response: "
                        + lastResponse + "); " + serverLog.describeTailSince(attemptStart));
    }

    private ServerSession open(Deadline deadline) throws SQLException {
        if (StartPhase.isStarting(context.files())) {
            throw new SQLException("the server is starting");
        }
        return context.sessions().open(deadline.atMost(QUERY_TIMEOUT));
    }

    /**
     * Checks that ordinary sessions can be opened with new settings, because the agent's own sessions may work when
     * others do not. Only settings that the server has not started with before can be rolled back.
     */
    private void requireClientSessions(Deadline deadline) throws IOException, SessionsRefused {
        if (context.shared().current().equals(context.shared().started())) {
            return;
        }
        try (ServerSession clientSession = context.sessions().openAsClient(deadline.atMost(QUERY_TIMEOUT))) {
            LOG.atDebug().addKeyValue("session", clientSession).log("sessions can be opened with the new settings");
        } catch (SQLException e) {
            SessionsRefused.throwIfCausedBySettings(e, context.shared());
        }
    }

    private static void requireRecovery(ServerSession session) throws SQLException, OperationFailed {
        if (!SessionObservation.of(session).isInRecovery()) {
            throw new OperationFailed(
                    "a server that accepts writes is already running on this node; it is left untouched");
        }
    }

    private boolean requireAlive(Process process) throws OperationFailed {
        passphrase.ifPresent(PassphraseCommand::killIfHung);
        if (!process.isAlive()) {
            throw DataUnusable.classify(
                    "PostgreSQL exited during startup; " + serverLog.describeTailSince(attemptStart),
                    serverLog.tailSince(attemptStart));
        }
        return true;
    }

    private void requireCompleteData() throws IOException, OperationFailed {
        DataDirectory state = DataDirectoryProbe.state(context.files(), context.rejoin());
        if (state != DataDirectory.PRESENT) {
            throw new OperationFailed("the data directory " + context.files().data() + " is " + state
                    + context.rejoin()
                            .operation()
                            .map(name -> " (" + name + ")")
                            .orElse("") + " and cannot be started; clone it from the primary");
        }
    }

    /**
     * Kills backends that have outlived their postmaster. They may still write, and would prevent a new postmaster from
     * starting.
     */
    private void killOrphans(Deadline deadline) throws OperationFailed {
        if (!context.processes().all().isEmpty() && !context.processes().killAll(deadline.remaining())) {
            throw new OperationFailed("could not kill the processes of a previous server in this data directory: "
                    + context.processes().all());
        }
    }

    /** Prepares a fenced start. A start lock may be left over, or may have been copied from another node. */
    private void prepare(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        new StartLocking(context).unlock();
        prepareFiles(deadline);
    }

    private void prepareFiles(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        context.volumes().requireMounted();
        context.fence().restore();
        ControlData control = readControl(deadline);
        context.history().removeOrphans(control.checkpoint().timeline());
        removeUnfinishedSegments();
        new CrashRecoveryCheck(context, control).run();
        deadline.noteProgress();
        new ManagedFiles(context).writeForStart();
        new RequiredMinimums(context).reset();
        new SettingsInstallation(context, () -> false).installRecorded(deadline);
        new SlotCopies(context).install(deadline);
        new LeftOverLocks(context).remove();
        new Listeners(context).prepareStart(deadline);
        if (isWithoutTcp) {
            new Listeners(context).omitTcp();
        }
    }

    private ControlData readControl(Deadline deadline) throws OperationFailed, InterruptedException {
        try {
            return context.programs().controlData(context.files().data(), deadline);
        } catch (OperationFailed e) {
            String reason = String.valueOf(e.getMessage());
            throw DataUnusable.classify(reason, reason);
        }
    }

    /**
     * Removes incomplete segments that could prevent the start. A failure is only logged, so that an unrecognized file
     * does not block a server that would start anyway.
     */
    private void removeUnfinishedSegments() {
        try {
            List<Path> removed = new PartialSegment(context.files().data(), context.history()).removeUnfinished();
            if (!removed.isEmpty()) {
                LOG.atInfo()
                        .addKeyValue("node", context.settings().node())
                        .addKeyValue("files", removed)
                        .log(
                                "removed incomplete WAL segments that a WAL receiver had begun on a new timeline; the previous timeline's segment contains the same WAL");
            }
        } catch (IOException | IllegalArgumentException | DirectoryIteratorException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .setCause(e)
                    .log("could not determine whether the first WAL segment of the newest timeline is complete");
        }
    }

    /**
     * Waits until the server has replayed its local WAL, and returns the end of the WAL. Returns empty if the server
     * has exited.
     */
    private Optional<WalPosition> awaitReplayed(Presence server, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String lastResponse = "none";
        Optional<Deadline> rejectionTimeout = Optional.empty();
        int rounds = 0;
        AwaitedWal awaited = new AwaitedWal(context.processes(), context.files());
        while (!deadline.hasPassed()) {
            try (ServerSession session = open(deadline)) {
                Optional<WalPosition> position = replayedWithin(session, deadline);
                if (position.isPresent()) {
                    requireClientSessions(deadline);
                    return position;
                }
                if (++rounds >= LONG_REPLAY_ROUNDS && !isWithoutTcp && hasOtherPrimary.getAsBoolean()) {
                    // This start records its settings as working, so the next one would not check them.
                    requireClientSessions(deadline);
                    WalPosition reached = position(deadline);
                    isWithoutTcp = true;
                    return Optional.of(reached);
                }
            } catch (RefusedByServer refusal) {
                rejectionTimeout = rejectionTimeout.or(() -> Optional.of(deadline.atMost(REJECTION_TIMEOUT)));
                if (rejectionTimeout.get().hasPassed()) {
                    throw new OperationFailed("PostgreSQL has started, but rejects the agent's connection", refusal);
                }
                lastResponse = String.valueOf(refusal.getMessage());
                Thread.sleep(BETWEEN_REFUSALS.toMillis());
            } catch (SQLException e) {
                lastResponse = String.valueOf(e.getMessage());
                Optional<String> segment = awaited.missingSegment();
                if (segment.isPresent()) {
                    throw DataUnusable.missingSegment(segment.get());
                }
            }
            if (!server.isRunning()) {
                return Optional.empty();
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed("PostgreSQL did not replay all local WAL before the deadline (last response: "
                + lastResponse + "); " + serverLog.describeTailSince(attemptStart));
    }

    /**
     * Polls until two consecutive checks agree, which shows that no WAL was replayed in between. Returns empty when the
     * session's time is used up.
     */
    private Optional<WalPosition> replayedWithin(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        Deadline sessionEnd = deadline.atMost(QUERY_TIMEOUT.dividedBy(2));
        Optional<Lsn> before = Optional.empty();
        while (!sessionEnd.hasPassed()) {
            SessionObservation observation = SessionObservation.of(session);
            if (!observation.isInRecovery()) {
                throw new OperationFailed(
                        "a server that accepts writes is already running on this node; it is left untouched");
            }
            if (observation.isReplayPaused()) {
                throw new OperationFailed("WAL replay is paused; run SELECT pg_wal_replay_resume(), or increase the"
                        + " parameters that the server log names (such as max_connections)");
            }
            if (observation.isLocalReplayFinished()
                    && observation.replayLsn().isPresent()
                    && observation.replayLsn().equals(before)) {
                return Optional.of(position(deadline));
            }
            if (observation.isReplayDelayed()) {
                // The server can serve read-only queries in the meantime, and no other node would replay that WAL
                // sooner.
                return Optional.of(position(deadline));
            }
            before = observation.isLocalReplayFinished() ? observation.replayLsn() : Optional.empty();
            Thread.sleep(POLL.toMillis());
        }
        return Optional.empty();
    }

    private WalPosition position(Deadline deadline) throws SQLException {
        try (ServerSession session = context.sessions().openReplication(deadline.atMost(QUERY_TIMEOUT))) {
            return StandbyPosition.of(session);
        }
    }
}
