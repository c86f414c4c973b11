package io.quorate.agent;

import io.grpc.BindableService;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.api.grpc.CheckCalls;
import io.quorate.agent.api.grpc.ClusterService;
import io.quorate.agent.api.grpc.DeclareDownService;
import io.quorate.agent.api.grpc.FitnessRecheck;
import io.quorate.agent.api.grpc.JoinProvisioner;
import io.quorate.agent.api.grpc.LossCheck;
import io.quorate.agent.api.grpc.NodeChecks;
import io.quorate.agent.api.grpc.QueryForwarder;
import io.quorate.agent.api.grpc.RecoveryCalls;
import io.quorate.agent.api.grpc.RetainedService;
import io.quorate.agent.api.grpc.RewindSourceService;
import io.quorate.agent.api.grpc.SupportService;
import io.quorate.agent.api.schedule.ScheduleService;
import io.quorate.agent.app.bootstrap.BootstrapResult;
import io.quorate.agent.app.bootstrap.NewClusterFile;
import io.quorate.agent.app.cli.Version;
import io.quorate.agent.app.node.ClientPorts;
import io.quorate.agent.app.node.ClientRouting;
import io.quorate.agent.app.node.LocalServer;
import io.quorate.agent.app.node.NodeSnapshots;
import io.quorate.agent.app.node.ObsoleteGroupFence;
import io.quorate.agent.app.node.OldCopyCheck;
import io.quorate.agent.app.node.RaftSetup;
import io.quorate.agent.app.node.StatusExchange;
import io.quorate.agent.app.node.SystemdStatusSink;
import io.quorate.agent.app.node.TaskEvents;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigSource;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.events.ReplicatedJournal;
import io.quorate.agent.core.fencing.DeadlineFence;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.loop.AgentLoop;
import io.quorate.agent.core.loop.LoopThreads;
import io.quorate.agent.core.loop.NodeParts;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.feature.adoption.AdoptionTask;
import io.quorate.agent.feature.backup.BackupSchedule;
import io.quorate.agent.feature.certificates.AccessService;
import io.quorate.agent.feature.certificates.PlaintextAccessService;
import io.quorate.agent.feature.detach.DetachFile;
import io.quorate.agent.feature.detach.DetachWatch;
import io.quorate.agent.feature.health.AutomaticSwitchovers;
import io.quorate.agent.feature.health.HealthMonitor;
import io.quorate.agent.feature.health.RaftSpace;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.feature.reconcile.ArchiveReconciler;
import io.quorate.agent.feature.reconcile.ArchiveRecorder;
import io.quorate.agent.feature.reconcile.ServerReconciler;
import io.quorate.agent.feature.reconcile.SlotReconciler;
import io.quorate.agent.feature.settings.ConfigWatch;
import io.quorate.agent.feature.settings.SettingsReconciler;
import io.quorate.agent.feature.settings.SettingsValidator;
import io.quorate.agent.feature.standbycluster.StandbyClusterService;
import io.quorate.agent.feature.upgrade.DataReplacement;
import io.quorate.agent.feature.upgrade.RestoreWithoutPrimary;
import io.quorate.agent.feature.upgrade.StandbyImageService;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade;
import io.quorate.agent.network.peer.AgentRestarts;
import io.quorate.agent.network.peer.FormatReconciler;
import io.quorate.agent.network.peer.GroupWatch;
import io.quorate.agent.network.peer.KnownAddresses;
import io.quorate.agent.network.peer.Participations;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.peer.PeerService;
import io.quorate.agent.network.peer.ProbeAnswers;
import io.quorate.agent.network.peer.ProposalRouter;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.network.peer.TransportReconciler;
import io.quorate.agent.network.rpc.ApiIdentity;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.ListenException;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.transport.LocalTransport;
import io.quorate.agent.network.transport.TlsMigrationStage;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.RunningTime;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.monitor.ServerHealth;
import io.quorate.agent.service.AgentReload;
import io.quorate.agent.service.NodeStopRequest;
import io.quorate.agent.service.SlotWait;
import io.quorate.agent.service.StopWait;
import io.quorate.agent.service.SystemdNotifier;
import io.quorate.common.EventCode;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ratis.LogStartException;
import io.quorate.consensus.ratis.RatisClusterLog;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running agent. This class is the composition root: it creates and connects the adapters, and every other class
 * receives its dependencies from here.
 */
public final class Agent implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);
    private static final Duration MOVE_REPORT_TIMEOUT = Duration.ofSeconds(5);

    private final ConfigSource source;
    private final AgentConfig config;
    private final LocalServer local;
    private final LocalTransport transport;
    private final SystemdNotifier notices;
    private final int raftIncarnation;
    private final OldCopyCheck oldCopy;
    private final AtomicBoolean isAwaitingMoveReport = new AtomicBoolean();
    private final CompletableFuture<AgentExit> ended = new CompletableFuture<>();
    /** Completes exceptionally, with the reason, when this agent cannot continue. It never completes normally. */
    private final CompletableFuture<Void> fatalError = new CompletableFuture<>();

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final Scheduler scheduler = opened(new Scheduler());
    private Optional<AgentLoop> running = Optional.empty();
    private Optional<RunningOperations> registry = Optional.empty();
    private Optional<ClientRouting> clientSide = Optional.empty();
    private AgentReload reload = AgentReload.NOT_READY;
    private SlotWait.Check slotCheck = () -> SlotWait.Risk.NONE;
    private Runnable announceRestart = () -> {};
    private final RaftSpace space;
    private final Optional<ServerHealth> health;

    private Agent(
            ConfigSource source,
            LocalServer local,
            LocalTransport transport,
            SystemdNotifier notices,
            BootstrapResult.Proceed bootstrap) {
        this.notices = notices;
        this.transport = transport;
        this.source = source;
        this.config = source.atStart().config();
        this.local = local;
        this.raftIncarnation = bootstrap.raftIncarnation();
        this.oldCopy = new OldCopyCheck(config.node(), config.self().apiAddress(), raftIncarnation);
        this.space = new RaftSpace(
                config, bootstrap.recovery().map(RecoveryOrder::name).orElse(""));
        this.health = local.adapter().map(LocalPostgresServer::health);
    }

    /**
     * Starts an agent on a node that is allowed to participate in the Raft log.
     *
     * @throws LogStartException if the Raft log cannot be started; the message is meant for the operator
     * @throws ListenException if the agent cannot listen on the API address
     */
    public static Agent start(
            ConfigSource source,
            BootstrapResult.Proceed bootstrap,
            LocalServer local,
            LocalTransport transport,
            SystemdNotifier notices)
            throws LogStartException, ListenException, InterruptedException {
        Agent agent = new Agent(source, local, transport, notices, bootstrap);
        try {
            agent.open(bootstrap);
            return agent;
        } catch (LogStartException | ListenException | InterruptedException | RuntimeException failed) {
            agent.close();
            throw failed;
        }
    }

    private void open(BootstrapResult.Proceed bootstrap)
            throws LogStartException, ListenException, InterruptedException {
        NodeId self = config.node();
        RatisClusterLog log = openLog(bootstrap);
        PeerChannels channels = openChannels(bootstrap, log);
        ObsoleteGroupFence leftBehind = leftBehind();
        GroupWatch group = group(bootstrap, leftBehind);
        ProposalRouter router = opened(new ProposalRouter(self, log, channels, group));
        StatusBoard board = new StatusBoard(System::nanoTime);
        var transportTask = TransportReconciler.start(scheduler, transport, config, channels, () -> knowsMembers(log));
        ConfigWatch configWatch = ConfigWatch.start(scheduler, source, log);
        ReplicatedJournal journal = opened(ReplicatedJournal.start(self, log, router, InstantSource.system()));
        ClusterViews views = new ClusterViews(self, log, board, config.statusInterval(), System::nanoTime);
        RunningOperations operations = new RunningOperations(self, views::now, journal);
        var monitor = new HealthMonitor(self, config.directories().raft(), health, views::now);
        var switchovers = new AutomaticSwitchovers(self, health, monitor, views::now, router, journal);
        ClientPorts ports = new ClientPorts(config);
        StatusExchange exchange = opened(new StatusExchange(
                source,
                ports,
                log,
                board,
                channels,
                group,
                local,
                transportTask::problems,
                configWatch::notes,
                () -> health().withLatencies(monitor.latencies(switchovers.obstacle(), switchovers.workload())),
                operations));
        LeaseClock clock = new LeaseClock(new ProcUptimeClock());
        opened(DeadlineFence.start(clock, new ProcUptimeClock(), () -> fenceAtDeadline(journal, log)));
        opened(local);
        ClientRouting clients = opened(new ClientRouting(config, log, exchange, ports, journal));
        AgentLoop loop = opened(
                new AgentLoop(parts(bootstrap, log, router, clock, clients, journal, board), oldCopy::exitReason));
        leftBehind.fenceWith(loop::killServer, loop::fence);
        board.subscribe(status -> wakeOnPeerStatus(status, loop));
        operations.subscribe(loop::wake);
        JoinProvisioner joins = joinProvisioner(bootstrap);
        enableReload(configWatch, clients, joins, loop);
        NodeChecks checks = nodeChecks(log, views, channels);
        ClusterService cluster = opened(new ClusterService(
                identity(),
                board,
                views,
                new OperatorCommands(log, journal),
                operations,
                recoveryCalls(bootstrap, log, loop),
                checks,
                loop::submit,
                dataReplacement(log, board, router, operations, loop),
                restoreWithoutPrimary(log, views, router, operations, loop),
                backupSchedule(log, board, operations),
                startBackgroundTasks(log, router, board, channels, journal),
                joins,
                System::nanoTime));
        PeerService peers = new PeerService(log, board, channels, answers(bootstrap, log, board), group);
        var images = opened(StandbyImageService.start(scheduler, log, board, channels, local.standbyUpgrade()));
        var rewinds = opened(new RewindSourceService(scheduler, local.adapter(), channels));
        var schedule = ScheduleService.start(
                scheduler, self, log, views, router, journal, checks, channels, cluster::restartScheduled);
        BindableService access = startAccessService(log, router, journal, channels);
        AgentRestarts restarts = new AgentRestarts(channels, loop::extendLeaseForPeer);
        announceRestart = () -> announce(restarts, exchange, log);
        var down = declareDownService(local.context(), views, new OperatorCommands(log, journal), channels);
        bootstrap.stopBootstrapServer();
        var retained = opened(new RetainedService(local.context(), views, operations));
        var roles = opened(new StandbyClusterService(
                self, local.context(), log, views::now, router, journal, checks.losses()::ofPrimary));
        var support = new SupportService(source, views, new OperatorCommands(log, journal));
        var pools = clients.service();
        openApi(
                channels, peers, restarts, images, rewinds, cluster, schedule, access, retained, down, roles, support,
                pools);
        openClientListeners(clients, exchange, clock, log, views);
        opened(space).start(loop, () -> isServerStarting(log, exchange));
        startMonitors(monitor, switchovers);
        registry = Optional.of(opened(operations));
        begin(loop, exchange);
    }

    private NodeChecks nodeChecks(RatisClusterLog log, ClusterViews views, PeerChannels channels) {
        NodeId self = config.node();
        return new NodeChecks(
                new CheckCalls(config, log, local.watched()),
                new FitnessRecheck(self, views::now, channels::channel, health.map(each -> each::recheckFitness)),
                new LossCheck(self, views::now, channels::channel, health.map(each -> each.losses()::find)));
    }

    private JoinProvisioner joinProvisioner(BootstrapResult.Proceed bootstrap) {
        return new JoinProvisioner(
                config, bootstrap.recovery().map(RecoveryOrder::text).orElse(""));
    }

    private Optional<BackupSchedule> backupSchedule(ClusterLog log, StatusBoard board, RunningOperations operations) {
        return local.backups()
                .map(server -> opened(BackupSchedule.start(scheduler, config.node(), log, board, operations, server)));
    }

    private DeclareDownService declareDownService(
            Optional<ServerContext> server, ClusterViews views, OperatorCommands commands, PeerChannels channels) {
        return opened(new DeclareDownService(config.node(), server, views, commands, channels));
    }

    private void startMonitors(HealthMonitor monitor, AutomaticSwitchovers switchovers) {
        // The scheduler is registered again, so that its tasks stop before the components that they use.
        opened(scheduler).start(Task.AUTO_SWITCHOVER, switchovers::requestIfDue);
        opened(monitor).start(scheduler);
        local.load().ifPresent(load -> scheduler.start(Task.LOAD, load::check));
    }

    private void enableReload(ConfigWatch configWatch, ClientRouting clients, JoinProvisioner joins, AgentLoop loop) {
        reload = () -> configWatch.reload(next -> {
            clients.reload(next);
            joins.reload(next);
            loop.setCrashPolicy(next.crashPolicy());
        });
    }

    private static void announce(AgentRestarts restarts, StatusExchange exchange, ClusterLog log) {
        exchange.own()
                .ifPresent(own -> restarts.announce(own.status(), log.applied().state()));
    }

    private Optional<DataReplacement> dataReplacement(
            ClusterLog log, StatusBoard board, Proposals router, RunningOperations operations, AgentLoop loop) {
        return local.upgrade()
                .map(server -> opened(new DataReplacement(
                        config.node(), log, board::all, router, operations, server, loop::restart)));
    }

    private Optional<RestoreWithoutPrimary> restoreWithoutPrimary(
            ClusterLog log, ClusterViews views, Proposals router, RunningOperations operations, AgentLoop loop) {
        return local.upgrade()
                .flatMap(MajorUpgrade::offlineRestore)
                .map(files -> opened(new RestoreWithoutPrimary(
                        config.node(), log, views::now, router, operations, files, loop::restore)));
    }

    private BindableService startAccessService(
            ClusterLog log, Proposals proposals, Journal journal, PeerChannels channels) {
        if (transport.credentials().isEmpty()) {
            return new PlaintextAccessService();
        }
        AccessService service = opened(new AccessService(
                config.node(),
                transport.credentials().get(),
                () -> transport.stage() == TlsMigrationStage.DONE,
                log,
                proposals,
                journal,
                channels));
        service.start(raftIncarnation);
        return service;
    }

    private HealthReport health() {
        return health.map(ServerHealth::report).orElse(HealthReport.UNCHECKED).and(space.issues());
    }

    /** Returns true if this node's PostgreSQL is down or may be promoted soon. */
    private static boolean isServerStarting(ClusterLog log, StatusExchange exchange) {
        ClusterState state = log.applied().state();
        return state.switchover().isPresent()
                || (state.isBootstrapped() && state.followed().isEmpty())
                || exchange.own()
                        .filter(own -> own.status().role() == NodeRole.UNKNOWN)
                        .isPresent();
    }

    private RatisClusterLog openLog(BootstrapResult.Proceed bootstrap) throws LogStartException {
        RatisClusterLog log =
                opened(RatisClusterLog.open(RaftSetup.settings(config, bootstrap, transport.connections())));
        bootstrap.logOpened();
        return log;
    }

    private PeerChannels openChannels(BootstrapResult.Proceed bootstrap, ClusterLog log) {
        ExecutorService callbacks = opened(new NamedPool("peer-callback", 2)).executor();
        return opened(new PeerChannels(
                config.node(), () -> log.applied().state(), firstPeers(bootstrap), callbacks, transport.connections()));
    }

    private static boolean knowsMembers(ClusterLog log) {
        return log.applied().state().isBootstrapped()
                && log.leadership().leader().isPresent();
    }

    private ProbeAnswers answers(BootstrapResult.Proceed bootstrap, RatisClusterLog log, StatusBoard board) {
        Participations participations =
                new Participations(log, () -> bootstrap.recovery().isEmpty() && log.isEmpty(), board);
        return request -> bootstrap.responder().answer(request).toBuilder()
                .setTlsStage(transport.reportedStage())
                .setParticipation(participations.of(request.getFrom()))
                .build();
    }

    private void openApi(PeerChannels channels, BindableService... services) throws ListenException {
        InetSocketAddress address = config.listen().api().toSocketAddress();
        ApiServer api = opened(ApiServer.start(address, "listen.api", List.of(services), transport.connections()));
        QueryForwarder forwarder = new QueryForwarder(
                config.self().apiAddress(), channels, () -> transport.stage() == TlsMigrationStage.DONE);
        transport.credentials().ifPresent(own -> api.listenLocally(own.socketGate(), forwarder));
    }

    private void openClientListeners(
            ClientRouting clients, StatusExchange exchange, LeaseClock clock, RatisClusterLog log, ClusterViews views) {
        Supplier<NodeSnapshots> snapshots =
                () -> new NodeSnapshots(identity(), exchange, clock, log, views, clients::isLoadBalanced);
        clientSide = Optional.of(clients);
        opened(clients.listen(snapshots, identity(), views));
    }

    private ObsoleteGroupFence leftBehind() {
        return new ObsoleteGroupFence(new RecoveryFiles(config.directories().state()));
    }

    /** Starts the background tasks. The control loop never waits for them. */
    private SettingsValidator startBackgroundTasks(
            RatisClusterLog log, Proposals router, StatusBoard board, PeerChannels channels, Journal journal) {
        DetachFile detachFile = new DetachFile(config.directories().state());
        opened(DetachWatch.start(scheduler, config.node(), log, detachFile, () -> ended.complete(AgentExit.STOPPED)));
        scheduler.start(TaskRunner.of(
                Task.ADDRESSES, new KnownAddresses(config.directories().state(), log)::refresh));
        boolean isNewCluster = new NewClusterFile(config.directories().state()).exists();
        scheduler.start(Task.FORMAT, new FormatReconciler(log, log, board, journal, isNewCluster)::reconcile);
        local.settings().ifPresent(server -> {
            var slots = new SlotReconciler(config.node(), log, board, journal, server);
            scheduler.start(TaskRunner.of(Task.SLOTS, slots::poll));
            slotCheck = slots;
        });
        local.upkeep().ifPresent(server -> {
            new ServerReconciler(config.node(), log, board, journal, server).start(scheduler);
            var recorder = new ArchiveRecorder(config.node(), router, journal, server.ownArchiver());
            opened(new ArchiveReconciler(config.node(), log, board, journal, server.archive(), recorder))
                    .start(scheduler);
        });
        var settings = opened(SettingsReconciler.start(scheduler, config.node(), log, local.settings()));
        // This subscription comes last, so that the server knows a settings version before a task acts on it.
        new TaskEvents(config.node(), scheduler).follow(log, board);
        return settings.validator(channels);
    }

    private ApiIdentity identity() {
        return new ApiIdentity(config.cluster(), config.node(), Version.number());
    }

    private RecoveryCalls recoveryCalls(BootstrapResult.Proceed bootstrap, ClusterLog log, AgentLoop loop) {
        RecoveryOrders work = new RecoveryOrders(config);
        return new RecoveryCalls(config.node(), log, work, recoveryOf(bootstrap), loop::killServer, loop::fence);
    }

    private static int recoveryOf(BootstrapResult.Proceed bootstrap) {
        return bootstrap.recovery().map(RecoveryOrder::number).orElse(0);
    }

    private GroupWatch group(BootstrapResult.Proceed bootstrap, ObsoleteGroupFence leftBehind) {
        return new GroupWatch(
                        config.cluster(),
                        recoveryOf(bootstrap),
                        bootstrap.recovery().map(RecoveryOrder::name).orElse(""),
                        leftBehind::onLaterRecovery,
                        leftBehind::onConflictingRecovery)
                .withIncarnation(raftIncarnation, oldCopy::onMoved);
    }

    private boolean fenceAtDeadline(Journal journal, ClusterLog log) {
        boolean isEnded = local.fence().getAsBoolean();
        if (isEnded) {
            journal.note(Note.of(
                    log.applied().state().lastEpoch(),
                    EventCode.FENCED,
                    "fenced PostgreSQL on this node because the lease deadline had passed"));
        }
        return isEnded;
    }

    private void begin(AgentLoop loop, StatusExchange exchange) throws InterruptedException {
        local.awaitStopTimeMeasurement();
        loop.start();
        running = Optional.of(loop);
        exchange.start(config.statusInterval());
        LOG.atInfo()
                .addKeyValue("node", config.node())
                .addKeyValue("cluster", config.cluster())
                .addKeyValue("version", Version.number())
                .log("agent started");
    }

    /**
     * Wakes the control loop for a status from another node. The loop already knows the status that it published
     * itself.
     */
    private void wakeOnPeerStatus(NodeStatus status, AgentLoop loop) {
        if (!status.node().equals(config.node())) {
            loop.wake();
        }
    }

    /**
     * Returns the first command for a Raft group that has no cluster state yet: either the quorum recovery or the
     * bootstrap command.
     */
    private ClusterCommand firstCommand(BootstrapResult.Proceed bootstrap) {
        return bootstrap
                .recovery()
                .<ClusterCommand>map(RecoveryOrder::command)
                .orElseGet(() -> new FoundCluster(
                        config.cluster(), config.members(), config.toClusterSettings(), config.source()));
    }

    private NodeParts parts(
            BootstrapResult.Proceed bootstrap,
            ClusterLog log,
            Proposals proposals,
            LeaseClock clock,
            ClientRouting clients,
            Journal journal,
            StatusBoard board) {
        AdoptionTask adoption =
                opened(AdoptionTask.start(config.node(), log, proposals, board, journal, local.adopted()));
        Supplier<Epoch> epoch = () -> log.applied().state().lastEpoch();
        return new NodeParts(
                config.node(),
                local.isWitness(),
                UUID.randomUUID().toString(),
                Version.number(),
                firstCommand(bootstrap),
                log,
                proposals,
                local.server(),
                local.processes(),
                clock,
                local.guard(),
                new LeaseMargin(local::stopTime),
                config.crashPolicy(),
                () -> local.adoptionObstacle().or(adoption::obstacle),
                new SystemdStatusSink(clients, notices, epoch),
                journal,
                System::nanoTime,
                RunningTime::nanoTime,
                LoopThreads.REAL,
                reason -> exitWithError(log, reason));
    }

    private Map<NodeId, String> firstPeers(BootstrapResult.Proceed bootstrap) {
        return bootstrap.recovery().map(RecoveryOrder::members).orElseGet(config::members).stream()
                .collect(Collectors.toMap(Member::id, Member::apiAddress));
    }

    private <T extends AutoCloseable> T opened(T part) {
        opened.push(part);
        return part;
    }

    /**
     * Ends the agent. Ratis shuts down a voter that the others have removed, possibly before a peer has reported the move.
     * A node without the lease therefore waits briefly for that report, so that an old copy is not restarted.
     */
    private void exitWithError(ClusterLog log, String reason) {
        ClusterState state = log.applied().state();
        boolean isHolder = state.lease()
                .filter(lease -> lease.holder().equals(config.node()))
                .isPresent();
        if (isHolder || exit(log) != AgentExit.LOG_DEAD) {
            exitNow(log, reason);
        } else if (isAwaitingMoveReport.compareAndSet(false, true)) {
            CompletableFuture<?> _ = oldCopy.reportOrTimeout(MOVE_REPORT_TIMEOUT)
                    .thenRun(() -> exitNow(log, oldCopy.exitReason(state).orElse(reason)));
        }
    }

    private void exitNow(ClusterLog log, String reason) {
        LOG.atError()
                .addKeyValue("node", config.node())
                .addKeyValue("reason", reason)
                .log("the agent cannot continue and is exiting");
        ended.complete(exit(log));
        fatalError.completeExceptionally(new IllegalStateException(reason));
    }

    private AgentExit exit(ClusterLog log) {
        ClusterState state = log.applied().state();
        if (oldCopy.exitReason(state).isPresent()) {
            return AgentExit.NOT_FOUNDED;
        }
        // A joining node first replays older Raft log entries, in which it is not yet a member.
        boolean hasAppliedOwnJoin = state.lastRaftIncarnation() >= raftIncarnation;
        if (state.isBootstrapped() && hasAppliedOwnJoin && !state.members().containsKey(config.node())) {
            return AgentExit.NOT_FOUNDED;
        }
        return log.health() instanceof LogHealth.Dead ? AgentExit.LOG_DEAD : AgentExit.FENCED;
    }

    SlotWait.Check slotCheck() {
        return slotCheck;
    }

    AgentReload reload() {
        return reload;
    }

    /** Returns a future that completes with the exit code when the agent must exit on its own initiative. */
    public CompletableFuture<AgentExit> ended() {
        return ended;
    }

    /**
     * Stops PostgreSQL and keeps it stopped. A primary is stopped only after another node has taken over. If the server
     * does not stop in time, it is killed.
     */
    void stopServer(NodeStopRequest order) throws InterruptedException {
        AgentLoop loop = running.orElseThrow();
        registry.orElseThrow().cancelAll("because " + config.node() + " is being stopped");
        try {
            var stopped = CompletableFuture.anyOf(loop.stopServer(order.limit(), order::report), fatalError);
            // The control loop does not process requests after it has been fenced.
            if (!space.hasStoppedServer()) {
                StopWait.await(stopped, order, () -> local.server().remarks().progress(), notices);
            }
        } catch (TimeoutException | ExecutionException failed) {
            String why = failed.getCause() == null
                    ? "the shutdown timed out"
                    : String.valueOf(failed.getCause().getMessage());
            order.report(why + ": aborting the current operation and killing PostgreSQL");
            boolean isGone = loop.killServer();
            LOG.atInfo().addKeyValue("gone", isGone).log("killed PostgreSQL");
        }
        clientSide.orElseThrow().serverStopped();
    }

    /**
     * Extends the lease before this agent exits, so that the next agent on this node still holds it even on a busy
     * host. Only this agent can pass the new deadline to the guard, so it waits for the renewal for up to half of the
     * remaining lease time. The other half is left for a clean shutdown of the server. On another node, it asks the holder
     * to do so.
     */
    void extendLeaseForRestart() throws InterruptedException {
        AgentLoop loop = running.orElseThrow();
        announceRestart.run();
        try {
            CompletableFuture.anyOf(loop.extendLeaseForRestart(), fatalError)
                    .get(
                            Math.min(loop.leaseRemaining().dividedBy(2).toMillis(), AgentRestarts.TIMEOUT.toMillis()),
                            TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException unconfirmed) {
            LOG.atInfo().addKeyValue("reason", unconfirmed.toString()).log("could not extend the lease before exiting");
        }
    }

    /**
     * Closes all components of the agent. PostgreSQL keeps running under the protection of its guard. This method is
     * idempotent.
     */
    @Override
    public void close() {
        while (!opened.isEmpty()) {
            AutoCloseable part = opened.pop();
            try {
                part.close();
            } catch (Exception e) {
                LOG.atWarn().setCause(e).addKeyValue("part", part).log("could not close a component of the agent");
            }
        }
    }
}
