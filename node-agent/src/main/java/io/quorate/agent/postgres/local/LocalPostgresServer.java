package io.quorate.agent.postgres.local;

import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.FitnessSteps;
import io.quorate.agent.core.server.PortProber;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.Rebuilder;
import io.quorate.agent.core.server.RejoinSteps;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.ServerStatistics;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.archive.FinalArchiveMark;
import io.quorate.agent.postgres.catchup.ArchiveCatchUp;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.agent.postgres.lifecycle.Attempts;
import io.quorate.agent.postgres.lifecycle.ClientAdmission;
import io.quorate.agent.postgres.lifecycle.CommitWaits;
import io.quorate.agent.postgres.lifecycle.LocalRestartSteps;
import io.quorate.agent.postgres.lifecycle.LocalSuspicionSteps;
import io.quorate.agent.postgres.lifecycle.LocalWalSteps;
import io.quorate.agent.postgres.lifecycle.PromotionRun;
import io.quorate.agent.postgres.lifecycle.ServerStart;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.lifecycle.StartLocking;
import io.quorate.agent.postgres.lifecycle.StartPhase;
import io.quorate.agent.postgres.lifecycle.UninterruptibleSessions;
import io.quorate.agent.postgres.lifecycle.UpstreamProbe;
import io.quorate.agent.postgres.lifecycle.UpstreamSwitch;
import io.quorate.agent.postgres.lifecycle.WalReceiverStop;
import io.quorate.agent.postgres.monitor.DataDirectoryOwnership;
import io.quorate.agent.postgres.monitor.LocalFitnessSteps;
import io.quorate.agent.postgres.monitor.ProgramCheck;
import io.quorate.agent.postgres.monitor.ServerHealth;
import io.quorate.agent.postgres.monitor.ServerObserver;
import io.quorate.agent.postgres.monitor.ServerStatisticsQuery;
import io.quorate.agent.postgres.progress.Checkpoints;
import io.quorate.agent.postgres.rejoin.CloneRun;
import io.quorate.agent.postgres.rejoin.CloneSettings;
import io.quorate.agent.postgres.rejoin.IncompleteClone;
import io.quorate.agent.postgres.rejoin.Initialisation;
import io.quorate.agent.postgres.rejoin.LocalRejoinSteps;
import io.quorate.agent.postgres.rejoin.Rebuilds;
import io.quorate.agent.postgres.rejoin.RewindRun;
import io.quorate.agent.postgres.rejoin.UndecidedRelations;
import io.quorate.agent.postgres.repair.ClusterRoles;
import io.quorate.agent.postgres.session.RemoteProbe;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.ConsumerSlots;
import io.quorate.agent.postgres.slots.StandbySlots;
import io.quorate.agent.postgres.staging.ReplacementDirectories;
import io.quorate.agent.postgres.standbyupgrade.StandbyUpgrade;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Controls the PostgreSQL server on this machine through its programs, its files and a private socket. */
public final class LocalPostgresServer implements PostgresServer, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LocalPostgresServer.class);

    private final ServerContext context;
    private final DataDirectoryOwnership own;
    private final ServerObserver observer;
    private final CommitWaits waits;
    private final Checkpoints checkpoints;
    private final StandbyUpgrade standbyUpgrade;
    private final Rebuilds rebuilds;
    private final UndecidedRelations undecidedRelations;
    private final ArchiveCatchUp catchUp;
    private final ServerHealth health;
    private final FitnessSteps fitness;
    private final AtomicBoolean isPreparingReplacement = new AtomicBoolean();

    /** True once it is certain that no program of an earlier agent or an earlier operation is still running. */
    private volatile boolean isNoProgramLeft;

    private volatile boolean isHolder;
    private volatile boolean isPortClosed;

    /**
     * Creates the adapter for this node's server.
     *
     * @param own the ownership of the data directory; {@code processes} must use the same instance
     */
    public LocalPostgresServer(
            ServerConfig settings, ServerAccount account, ServerProcesses processes, DataDirectoryOwnership own) {
        this(settings, account, processes, own, CloneSettings.WITHOUT_BACKUPS, UnfinishedRejoin.Hook.NONE);
    }

    /** Creates an adapter that can also build its data from a backup. */
    public LocalPostgresServer(
            ServerConfig settings,
            ServerAccount account,
            ServerProcesses processes,
            DataDirectoryOwnership own,
            CloneSettings clones,
            UnfinishedRejoin.Hook hook) {
        this.context = ServerContext.of(settings, account, processes, hook);
        context.incarnation().flushedWal().load();
        this.own = own;
        this.rebuilds = new Rebuilds(context, own.claim(), clones);
        this.undecidedRelations = new UndecidedRelations(context);
        this.observer = new ServerObserver(context, own);
        this.catchUp = new ArchiveCatchUp(context);
        this.waits = new CommitWaits(context);
        this.checkpoints = new Checkpoints(context);
        this.standbyUpgrade = new StandbyUpgrade(context, own::requireOwned);
        this.health = new ServerHealth(context, System::nanoTime);
        this.fitness = new LocalFitnessSteps(context, health);
    }

    /** Returns the health checks of this server. The caller runs them on their own thread, and closes them. */
    public ServerHealth health() {
        return health;
    }

    public StandbyUpgrade standbyUpgrade() {
        return standbyUpgrade;
    }

    public UndecidedRelations undecidedRelations() {
        return undecidedRelations;
    }

    /** Returns the parts that the features of this server, such as backups and settings, are built from. */
    public ServerContext context() {
        return context;
    }

    /** Returns the flag with which a restore or an upgrade protects the data that it is preparing. */
    public AtomicBoolean isPreparingReplacement() {
        return isPreparingReplacement;
    }

    /** Returns the check of whether the data directory belongs to the cluster. */
    public DataDirectoryOwnership ownData() {
        return own;
    }

    /**
     * Returns the server's statistics for monitoring. Blocks at most until the limit, rounded up to a second. Neither
     * observations nor operations wait for this call, and any thread may make it.
     *
     * @throws IOException if the server does not respond; the message is meant for the operator
     */
    public ServerStatistics statistics(Duration limit) throws IOException {
        return new ServerStatisticsQuery(context).query(limit);
    }

    @Override
    public void updateClusterState(ClusterState state) {
        context.cluster().set(state);
        state.systemIdentifier().ifPresent(own::setClusterSystem);
        own.allowAdoptionFor(state);
        own.setPreviousSystems(state.previousSystemIdentifiers());
        isHolder = state.lease()
                .filter(lease -> lease.holder().equals(context.settings().node()))
                .isPresent();
    }

    @Override
    public Optional<PortProber> portProber() {
        return Optional.of(RemoteProbe::probe);
    }

    @Override
    public Optional<SuspicionSteps> suspicionSteps() {
        return Optional.of(new LocalSuspicionSteps(context));
    }

    @Override
    public Optional<RejoinSteps> rejoinSteps() {
        return Optional.of(new LocalRejoinSteps(context, this::beginChange, undecidedRelations, () -> isPortClosed));
    }

    @Override
    public Optional<FitnessSteps> fitnessSteps() {
        return Optional.of(fitness);
    }

    @Override
    public Optional<WalSteps> walSteps() {
        return Optional.of(new LocalWalSteps(context));
    }

    @Override
    public Optional<RestartSteps> restartSteps() {
        return Optional.of(new LocalRestartSteps(context, own::requireOwned, this::prepareStart));
    }

    @Override
    public ServerObservation observe() {
        return observed(observer.observe());
    }

    @Override
    public ServerObservation poll() {
        return observed(observer.poll());
    }

    private ServerObservation observed(ServerObservation observation) {
        isPortClosed = observation.process() == ServerProcess.IN_RECOVERY
                && StartPhase.isReadyWithoutTcp(context.files()).orElse(isPortClosed);
        return rebuilds.observed(observation);
    }

    @Override
    public boolean isRecoveryAdvancing() {
        return observer.isRecoveryAdvancing();
    }

    @Override
    public List<String> problems() {
        return context.problems().all();
    }

    @Override
    public Remarks remarks() {
        return context.problems().remarks();
    }

    @Override
    public ActionResult<Void> initialise(Duration deadline) {
        return attemptVoid("initialise", deadline, limit -> {
            beginChange();
            own.forgetSystem();
            new Initialisation(context).run(limit);
        });
    }

    @Override
    public ActionResult<WalPosition> startFenced(Duration deadline) {
        return startFenced(deadline, () -> false);
    }

    @Override
    public ActionResult<WalPosition> startFenced(Duration deadline, BooleanSupplier isOtherPrimaryUp) {
        return attempt("start", deadline, limit -> {
            prepareStart();
            return new ServerStart(context).run(isOtherPrimaryUp, limit);
        });
    }

    private void prepareStart() throws IOException, OperationFailed, InterruptedException {
        catchUp.stop();
        own.acquire();
        killLeftoverProgramsOnce();
        // Read this before the system identifier, because updateClusterState writes them in the opposite order.
        boolean mayBeRecorded = isHolder;
        ReplacementDirectories.settleAll(context, own.clusterSystem(), mayBeRecorded, isPreparingReplacement.get());
        FinalArchiveMark.record(context);
    }

    @Override
    public ActionResult<Void> restoreFence(Duration deadline) {
        return attemptVoid("restore the fence", deadline, limit -> {
            own.requireOwned();
            context.fence().restore();
        });
    }

    @Override
    public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
        return attempt("stop the WAL receiver", deadline, limit -> {
            killLeftoverProgramsOnce();
            return catchUp.stopForPromise(remaining -> new WalReceiverStop(context).run(promised, remaining), limit);
        });
    }

    @Override
    public ActionResult<Void> follow(Upstream upstream, Duration deadline) {
        return attemptVoid("follow", deadline, limit -> {
            catchUp.stop();
            new UpstreamSwitch(context).follow(upstream, limit);
            new IncompleteClone(context).removeIfAbandoned();
        });
    }

    @Override
    public ActionResult<Promoted> promote(
            Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
        PromotionRun promotion = new PromotionRun(context, waits, checkpoints);
        return attempt("promote", deadline, _ -> promotion.run(timeline, epoch, set, isLeaseSafe, deadline));
    }

    @Override
    public ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline) {
        return attempt("apply " + set, deadline, limit -> {
            // Open a new session, because the spare session may have read the files later than the postmaster.
            try (ServerSession session = context.sessions().open(limit)) {
                return waits.apply(session, epoch, set, limit);
            }
        });
    }

    @Override
    public ActionResult<Void> prepareForClients(Duration deadline) {
        ClusterRoles roles = new ClusterRoles(context.settings(), context.secrets());
        return inSession("prepare for clients", deadline, (session, limit) -> roles.create(session));
    }

    @Override
    public ActionResult<Void> admitClients(Duration deadline) {
        return inSession("accept client connections", deadline, new ClientAdmission(context)::admit);
    }

    @Override
    public ActionResult<Void> reconcileSlots(Set<NodeId> standbys, Duration deadline) {
        return inSession(
                "synchronize replication slots",
                deadline,
                (session, limit) -> StandbySlots.reconcile(
                        session, standbys, context.cluster().moves(), limit));
    }

    @Override
    public ActionResult<List<PendingRestart>> reload(Duration deadline) {
        return attempt("reload", deadline, limit -> {
            try (ServerSession session = context.sessions().open(limit)) {
                return new ConfigurationReload(context).run(session, limit);
            }
        });
    }

    @Override
    public ActionResult<Void> checkpoint(Duration deadline) {
        return checkpoint(deadline, () -> true);
    }

    @Override
    public ActionResult<Void> checkpointAtOnce(Duration deadline, BooleanSupplier mayContinue) {
        return checkpointBeforeStop(deadline, mayContinue, false);
    }

    @Override
    public Optional<String> unloggedObstacle() {
        return UnloggedFiles.obstacle(context.files().data());
    }

    @Override
    public ActionResult<Void> checkpoint(Duration deadline, BooleanSupplier mayContinue) {
        return checkpointBeforeStop(deadline, mayContinue, true);
    }

    private ActionResult<Void> checkpointBeforeStop(Duration deadline, BooleanSupplier mayContinue, boolean isPaced) {
        return attemptVoid("checkpoint", deadline, limit -> {
            // Every planned stop begins with this checkpoint.
            new ProgramCheck(context).require();
            checkpoints.runBeforeStop(limit, mayContinue, isPaced);
        });
    }

    @Override
    public ActionResult<List<String>> uninterruptibleSessions(Duration deadline) {
        return attempt("find uninterruptible sessions", deadline, new UninterruptibleSessions(context)::find);
    }

    @Override
    public ActionResult<List<String>> protectedSlots(Duration deadline) {
        return attempt("list replication slots", deadline, limit -> ConsumerSlots.protectedNames(context, limit));
    }

    @Override
    public ActionResult<WalPosition> shutDown(Duration deadline) {
        return shutDown(deadline, () -> true);
    }

    @Override
    public ActionResult<WalPosition> shutDown(Duration deadline, BooleanSupplier mayContinue) {
        catchUp.stop();
        return attempt("stop", deadline, new ServerStop(context, mayContinue)::shutDown);
    }

    @Override
    public ActionResult<WalPosition> stopFast(Duration deadline) {
        return stopFast(deadline, () -> true);
    }

    @Override
    public ActionResult<WalPosition> stopFast(Duration deadline, BooleanSupplier mayContinue) {
        catchUp.stop();
        ServerStop stop = new ServerStop(context, mayContinue);
        return attempt("stop", deadline, limit -> {
            stop.run(limit);
            return stop.endOfWal(limit);
        });
    }

    @Override
    public ActionResult<UpstreamAnswer> queryUpstream(Upstream upstream, Duration deadline) {
        return attempt(
                "ask",
                deadline,
                limit -> catchUp.startIfNeeded(upstream, new UpstreamProbe(context, upstream, limit).probe(), limit));
    }

    @Override
    public ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline, Runnable begins) {
        return attemptVoid("clone", deadline, limit -> {
            beginChange();
            if (standbyUpgrade.tryUpgrade(upstream)) {
                return;
            }
            new CloneRun(context, own.claim()).run(upstream, begins, deadline);
        });
    }

    @Override
    public Optional<Rebuilder> rebuilder() {
        return Optional.of((cluster, request, stallLimit, onStart) -> attemptVoid("clone", stallLimit, limit -> {
            // An automatic clone may replace the data of a major version that is no longer installed.
            if (request.isPresent()) {
                new ProgramCheck(context).require();
            }
            context.volumes().setGivingUp(request.isPresent());
            try {
                beginChange();
                Upstream primary = Upstream.of(cluster.state(), cluster.statuses());
                if (request.isPresent()) {
                    // The operator has asked for a new copy, perhaps because the standby's files are damaged.
                    standbyUpgrade.finishInterruptedSwap(primary);
                }
                if (request.isPresent() || !standbyUpgrade.tryUpgrade(primary)) {
                    rebuilds.run(cluster, request, stallLimit, onStart);
                    context.volumes().renew();
                }
            } finally {
                context.volumes().setGivingUp(false);
            }
        }));
    }

    @Override
    public ActionResult<Void> rewindTo(Upstream upstream, Duration deadline) {
        return attemptVoid("rewind", deadline, limit -> {
            context.live().promise().requireAllowed(upstream);
            beginChange();
            new RewindRun(context, upstream, undecidedRelations, deadline).run();
        });
    }

    /**
     * Kills leftover programs at most once, for frequent or urgent operations. One scan of all processes is enough
     * until another program is started.
     */
    private void killLeftoverProgramsOnce() throws IOException, InterruptedException {
        if (!isNoProgramLeft) {
            killLeftoverPrograms();
            isNoProgramLeft = true;
        }
    }

    private void beginChange() throws IOException, OperationNotStarted, InterruptedException {
        context.volumes().requireMounted();
        own.acquire();
        catchUp.stop();
        isNoProgramLeft = false;
        killLeftoverPrograms();
    }

    /**
     * Kills programs that a killed agent may have left behind and that could still change the data directory. They must
     * be gone before the directory is touched and before a WAL position is reported. Must not be called during an
     * operation, whose own programs would be killed too.
     */
    private void killLeftoverPrograms() throws IOException, InterruptedException {
        List<Long> killed = context.programs().killLeftOver();
        if (!killed.isEmpty()) {
            Path data = context.files().data();
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .log("killed programs that an earlier agent had left running on {}: processes {}", data, killed);
        }
    }

    @Override
    public boolean kill(Duration deadline) {
        boolean isLeftAlone = own.isForeign();
        boolean isNoneLeft = context.processes().killAll(deadline);
        Path data = context.files().data();
        try {
            if (!isLeftAlone && !DataDirectoryProbe.isEmpty(data)) {
                context.fence().restore();
            }
        } catch (IOException e) {
            LOG.atError()
                    .addKeyValue("node", context.settings().node())
                    .setCause(e)
                    .log("could not restore the standing fence in {}", data);
        }
        return isNoneLeft;
    }

    /** Closes the sessions and stops the threads of this object. The server keeps running. */
    @Override
    public void close() {
        catchUp.stop();
        observer.close();
        context.incarnation().flushedWal().close();
    }

    private ActionResult<Void> inSession(String operation, Duration deadline, SessionStep step) {
        return attemptVoid(operation, deadline, limit -> {
            try (ServerSession session = context.sessions().openQuickly(limit)) {
                step.run(session, limit);
            }
        });
    }

    private ActionResult<Void> attemptVoid(String operation, Duration deadline, VoidStep step) {
        removeLeftoverStartLock();
        return Attempts.runAndCatch(operation, deadline, limit -> {
            step.run(limit);
            return ActionResult.done();
        });
    }

    private <T> ActionResult<T> attempt(String operation, Duration deadline, Attempts.Step<T> step) {
        removeLeftoverStartLock();
        return Attempts.runAndCatch(operation, deadline, limit -> ActionResult.done(step.run(limit)));
    }

    /**
     * Removes the start lock of a restart that was abandoned or whose agent died, because it also makes every reload of
     * a running server fail. A failure must not prevent the operation, which may be a stop.
     */
    private void removeLeftoverStartLock() {
        try {
            if (!own.isForeign()) {
                new StartLocking(context).unlock();
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", e.toString())
                    .log("could not remove a leftover start lock from the data directory");
        }
    }

    /** An operation that returns no value. */
    @FunctionalInterface
    private interface VoidStep {
        void run(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    @FunctionalInterface
    private interface SessionStep {
        void run(ServerSession session, Deadline deadline)
                throws IOException, SQLException, OperationFailed, InterruptedException;
    }
}
