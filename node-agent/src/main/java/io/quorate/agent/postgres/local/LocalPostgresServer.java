package io.quorate.agent.postgres.local;

import io.quorate.agent.observation.Remarks;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.UpstreamAnswer;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.DoubtSteps;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.agent.postgres.Promoted;
import io.quorate.agent.postgres.RejoinSteps;
import io.quorate.agent.postgres.ServerAccount;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.ServerFigures;
import io.quorate.agent.postgres.ServerFigures.PendingRestart;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.archive.FinalArchiveMark;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.NotBegun;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.lifecycle.Attempts;
import io.quorate.agent.postgres.lifecycle.ClientAdmission;
import io.quorate.agent.postgres.lifecycle.CommitWaits;
import io.quorate.agent.postgres.lifecycle.LocalDoubtSteps;
import io.quorate.agent.postgres.lifecycle.PromotionRun;
import io.quorate.agent.postgres.lifecycle.ReceiverCut;
import io.quorate.agent.postgres.lifecycle.ServerStart;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.lifecycle.UnendingSessions;
import io.quorate.agent.postgres.lifecycle.UpstreamQuestion;
import io.quorate.agent.postgres.lifecycle.UpstreamSwitch;
import io.quorate.agent.postgres.monitor.OwnData;
import io.quorate.agent.postgres.monitor.ServerCheckup;
import io.quorate.agent.postgres.monitor.ServerObserver;
import io.quorate.agent.postgres.progress.Checkpoints;
import io.quorate.agent.postgres.rejoin.CloneRun;
import io.quorate.agent.postgres.rejoin.IncompleteClone;
import io.quorate.agent.postgres.rejoin.Initialisation;
import io.quorate.agent.postgres.rejoin.LocalRejoinSteps;
import io.quorate.agent.postgres.rejoin.RewindRun;
import io.quorate.agent.postgres.repair.ClusterRoles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.StandbySlots;
import io.quorate.agent.upgrade.staging.UpgradePlaces;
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
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Controls the PostgreSQL server on this machine through its programs, its files and a private socket. */
public final class LocalPostgresServer implements PostgresServer, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LocalPostgresServer.class);

    private final ServerContext on;
    private final OwnData own;
    private final ServerObserver observer;
    private final CommitWaits waits;
    private final Checkpoints checkpoints;

    /** True once it is certain that no program of an earlier agent or an earlier operation is still running. */
    private volatile boolean isNoProgramLeft;

    private volatile boolean isHolder;

    /**
     * Creates the adapter for this node's server.
     *
     * @param own the ownership of the data directory; {@code processes} must use the same instance
     */
    public LocalPostgresServer(ServerConfig settings, ServerAccount account, ServerProcesses processes, OwnData own) {
        this(settings, account, processes, own, UnfinishedRejoin.Hook.NONE);
    }

    LocalPostgresServer(
            ServerConfig settings,
            ServerAccount account,
            ServerProcesses processes,
            OwnData own,
            UnfinishedRejoin.Hook hook) {
        this.on = ServerContext.of(settings, account, processes, hook);
        this.own = own;
        this.observer = new ServerObserver(on, own);
        this.waits = new CommitWaits(on);
        this.checkpoints = new Checkpoints(on);
    }

    /** Returns the parts that the features of this server, such as backups and settings, are built from. */
    public ServerContext context() {
        return on;
    }

    /** Returns the check of whether the data directory belongs to the cluster. */
    public OwnData ownData() {
        return own;
    }

    /**
     * Returns the server's statistics for monitoring. Blocks at most until the limit, rounded up to a second. Neither
     * observations nor operations wait for this call, and any thread may make it.
     *
     * @throws IOException if the server does not respond; the message is meant for the operator
     */
    public ServerFigures figures(Duration limit) throws IOException {
        return new ServerCheckup(on).ask(limit);
    }

    @Override
    public void belongTo(ClusterState state) {
        state.systemIdentifier().ifPresent(own::belongTo);
        own.belongedTo(state.formerSystems());
        isHolder = state.lease()
                .filter(lease -> lease.holder().equals(on.settings().node()))
                .isPresent();
    }

    @Override
    public Optional<DoubtSteps> doubtSteps() {
        return Optional.of(new LocalDoubtSteps(on));
    }

    @Override
    public Optional<RejoinSteps> rejoinSteps() {
        return Optional.of(new LocalRejoinSteps(on, this::beginChange));
    }

    @Override
    public ServerObservation observe() {
        return observer.observe();
    }

    @Override
    public ServerObservation poll() {
        return observer.poll();
    }

    @Override
    public boolean isRecoveryAdvancing() {
        return observer.isRecoveryAdvancing();
    }

    @Override
    public List<String> problems() {
        return on.problems().all();
    }

    @Override
    public Remarks remarks() {
        return on.problems().remarks();
    }

    @Override
    public ActionResult<Void> initialise(Duration deadline) {
        return attemptVoid("initialise", deadline, limit -> {
            beginChange(limit);
            own.forgetSystem();
            new Initialisation(on).run(limit);
        });
    }

    @Override
    public ActionResult<WalPosition> startFenced(Duration deadline) {
        return attempt("start", deadline, limit -> {
            own.take();
            endLeftOverOnce(limit);
            boolean mayBeRecorded = isHolder; // Read this before the system identifier, because belongTo writes them in the opposite order.
            UpgradePlaces.settleAll(on, own.clusters(), mayBeRecorded);
            FinalArchiveMark.record(on);
            return new ServerStart(on).run(limit);
        });
    }

    @Override
    public ActionResult<Void> restoreFence(Duration deadline) {
        return attemptVoid("restore the fence", deadline, limit -> {
            own.require();
            on.fence().restore();
        });
    }

    @Override
    public ActionResult<WalPosition> cutReceiver(Epoch promised, Duration deadline) {
        return attempt("stop the WAL receiver", deadline, limit -> {
            endLeftOverOnce(limit);
            return new ReceiverCut(on).run(promised, limit);
        });
    }

    @Override
    public ActionResult<Void> follow(Upstream upstream, Duration deadline) {
        return attemptVoid("follow", deadline, limit -> {
            new UpstreamSwitch(on).follow(upstream, limit);
            new IncompleteClone(on).removeIfGivenUp();
        });
    }

    @Override
    public ActionResult<Promoted> promote(
            Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
        PromotionRun promotion = new PromotionRun(on, waits, checkpoints);
        return attempt("promote", deadline, unused -> promotion.run(timeline, epoch, set, isLeaseSafe, deadline));
    }

    @Override
    public ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline) {
        return attempt("apply " + set, deadline, limit -> {
            // Open a new session, because the spare session may have read the files later than the postmaster.
            try (ServerSession session = on.sessions().open(limit)) {
                return waits.apply(session, epoch, set, limit);
            }
        });
    }

    @Override
    public ActionResult<Void> prepareForClients(Duration deadline) {
        ClusterRoles roles = new ClusterRoles(on.settings(), on.secrets());
        return inSession("prepare for clients", deadline, (session, limit) -> roles.make(session));
    }

    @Override
    public ActionResult<Void> admitClients(Duration deadline) {
        return inSession("accept client connections", deadline, new ClientAdmission(on)::admit);
    }

    @Override
    public ActionResult<Void> keepSlots(Set<NodeId> standbys, Duration deadline) {
        return inSession("synchronize replication slots", deadline, (session, limit) -> StandbySlots.keep(session, standbys, limit));
    }

    @Override
    public ActionResult<List<PendingRestart>> reload(Duration deadline) {
        return attempt("reload", deadline, limit -> {
            try (ServerSession session = on.sessions().open(limit)) {
                return new ConfigurationReload(on).run(session, limit);
            }
        });
    }

    @Override
    public ActionResult<Void> checkpoint(Duration deadline) {
        return checkpoint(deadline, () -> true);
    }

    @Override
    public ActionResult<Void> checkpoint(Duration deadline, BooleanSupplier mayContinue) {
        return attemptVoid("checkpoint", deadline, limit -> checkpoints.runBeforeStop(limit, mayContinue));
    }

    @Override
    public ActionResult<List<String>> unendingSessions(Duration deadline) {
        return attempt("find uninterruptible sessions", deadline, new UnendingSessions(on)::find);
    }

    @Override
    public ActionResult<WalPosition> shutDown(Duration deadline) {
        return shutDown(deadline, () -> true);
    }

    @Override
    public ActionResult<WalPosition> shutDown(Duration deadline, BooleanSupplier mayContinue) {
        return attempt("stop", deadline, new ServerStop(on, mayContinue)::shutDown);
    }

    @Override
    public ActionResult<WalPosition> stopFast(Duration deadline) {
        return stopFast(deadline, () -> true);
    }

    @Override
    public ActionResult<WalPosition> stopFast(Duration deadline, BooleanSupplier mayContinue) {
        ServerStop stop = new ServerStop(on, mayContinue);
        return attempt("stop", deadline, limit -> {
            stop.run(limit);
            return stop.endOfWal(limit);
        });
    }

    @Override
    public ActionResult<UpstreamAnswer> askUpstream(Upstream upstream, Duration deadline) {
        return attempt("ask", deadline, limit -> new UpstreamQuestion(on, upstream, limit).ask());
    }

    @Override
    public ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline, Runnable begins) {
        return attemptVoid("clone", deadline, limit -> {
            beginChange(limit);
            new CloneRun(on, own.claim()).run(upstream, begins, deadline);
        });
    }

    @Override
    public ActionResult<Void> rewindTo(Upstream upstream, Duration deadline) {
        return attemptVoid("rewind", deadline, limit -> {
            on.live().promise().requireAllowed(upstream);
            beginChange(limit);
            new RewindRun(on, upstream, deadline).run();
        });
    }

    /**
     * Kills leftover programs at most once, for frequent or urgent operations. One scan of all processes is enough
     * until another program is started.
     */
    private void endLeftOverOnce(Deadline deadline) throws IOException, InterruptedException {
        if (!isNoProgramLeft) {
            endLeftOverPrograms(deadline);
            isNoProgramLeft = true;
        }
    }

    private void beginChange(Deadline deadline) throws IOException, NotBegun, InterruptedException {
        own.take();
        isNoProgramLeft = false;
        endLeftOverPrograms(deadline);
    }

    /**
     * Kills programs that a killed agent may have left behind and that could still change the data directory. They must
     * be gone before the directory is touched and before a WAL position is reported. Must not be called during an
     * operation, whose own programs would be killed too.
     */
    private void endLeftOverPrograms(Deadline deadline) throws IOException, InterruptedException {
        List<Long> ended = on.programs().endLeftOver(deadline);
        if (!ended.isEmpty()) {
            Path data = on.files().data();
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .log("killed programs that an earlier agent had left running on {}: processes {}", data, ended);
        }
    }

    @Override
    public boolean endAtOnce(Duration deadline) {
        boolean isLeftAlone = own.areOthers();
        boolean isNoneLeft = on.processes().endAll(deadline);
        Path data = on.files().data();
        try {
            if (!isLeftAlone && !DataDirectoryLook.isEmpty(data)) {
                on.fence().restore();
            }
        } catch (IOException e) {
            LOG.atError()
                    .addKeyValue("node", on.settings().node())
                    .setCause(e)
                    .log("could not restore the standing fence in {}", data);
        }
        return isNoneLeft;
    }

    /** Closes the sessions and stops the threads of this object. The server keeps running. */
    @Override
    public void close() {
        observer.close();
    }

    private ActionResult<Void> inSession(String operation, Duration deadline, SessionStep step) {
        return attemptVoid(operation, deadline, limit -> {
            try (ServerSession session = on.sessions().openQuickly(limit)) {
                step.run(session, limit);
            }
        });
    }

    private ActionResult<Void> attemptVoid(String operation, Duration deadline, VoidStep step) {
        return Attempts.settle(operation, deadline, limit -> {
            step.run(limit);
            return ActionResult.done();
        });
    }

    private <T> ActionResult<T> attempt(String operation, Duration deadline, Attempts.Step<T> step) {
        return Attempts.settle(operation, deadline, limit -> ActionResult.done(step.run(limit)));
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
