package io.quorate.agent;

import io.grpc.BindableService;
import io.quorate.agent.adoption.AdoptionKeeper;
import io.quorate.agent.api.ApiServer;
import io.quorate.agent.api.CheckCalls;
import io.quorate.agent.api.ClusterService;
import io.quorate.agent.api.Newcomers;
import io.quorate.agent.api.RecoveryCalls;
import io.quorate.agent.backup.BackupSchedule;
import io.quorate.agent.bootstrap.FoundingResult;
import io.quorate.agent.cli.Version;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.detach.ReleaseFile;
import io.quorate.agent.detach.ReleaseWatch;
import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.events.ReplicatedJournal;
import io.quorate.agent.fencing.DeadlineFence;
import io.quorate.agent.fencing.LeaseClock;
import io.quorate.agent.fencing.LeaseMargin;
import io.quorate.agent.health.HealthMonitor;
import io.quorate.agent.health.RaftSpace;
import io.quorate.agent.loop.AgentLoop;
import io.quorate.agent.loop.LoopThreads;
import io.quorate.agent.loop.NodeParts;
import io.quorate.agent.node.ClientSide;
import io.quorate.agent.node.LeftBehind;
import io.quorate.agent.node.LocalServer;
import io.quorate.agent.node.NodeSnapshots;
import io.quorate.agent.node.RaftSetup;
import io.quorate.agent.node.StatusExchange;
import io.quorate.agent.node.ToldStatus;
import io.quorate.agent.observation.HealthReport;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.peer.FormatKeeper;
import io.quorate.agent.peer.GroupWatch;
import io.quorate.agent.peer.Participations;
import io.quorate.agent.peer.PeerChannels;
import io.quorate.agent.peer.PeerService;
import io.quorate.agent.peer.ProbeAnswers;
import io.quorate.agent.peer.ProposalRouter;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.peer.TransportKeeper;
import io.quorate.agent.postgres.monitor.ServerHealth;
import io.quorate.agent.reconcile.ArchiveKeeper;
import io.quorate.agent.reconcile.ServerKeeper;
import io.quorate.agent.reconcile.ServerUpkeep;
import io.quorate.agent.reconcile.SlotKeeper;
import io.quorate.agent.recovery.RecoveryFiles;
import io.quorate.agent.recovery.RecoveryOrder;
import io.quorate.agent.recovery.RecoveryWork;
import io.quorate.agent.rpc.ApiIdentity;
import io.quorate.agent.rpc.ClusterViews;
import io.quorate.agent.rpc.ListenException;
import io.quorate.agent.service.ServiceNotices;
import io.quorate.agent.service.StopOrder;
import io.quorate.agent.service.StopWait;
import io.quorate.agent.settings.SettingsKeeper;
import io.quorate.agent.settings.SettingsTrials;
import io.quorate.agent.transport.OwnTransport;
import io.quorate.agent.upgrade.ServerUpgrade;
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

    private final AgentConfig config;
    private final LocalServer local;
    private final OwnTransport transport;
    private final ServiceNotices notices;
    private final int raftIncarnation;
    private final CompletableFuture<AgentExit> ended = new CompletableFuture<>();
    /** Completes exceptionally, with the reason, when this agent cannot continue. It never completes normally. */
    private final CompletableFuture<Void> left = new CompletableFuture<>();

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private Optional<AgentLoop> running = Optional.empty();
    private Optional<ClientSide> clientSide = Optional.empty();
    private final RaftSpace space;
    private final Optional<ServerHealth> health;

    private Agent(
            AgentConfig config,
            LocalServer local,
            OwnTransport transport,
            ServiceNotices notices,
            FoundingResult.Proceed founding) {
        this.notices = notices;
        this.transport = transport;
        this.config = config;
        this.local = local;
        this.raftIncarnation = founding.raftIncarnation();
        this.space = new RaftSpace(
                config, founding.recovery().map(RecoveryOrder::name).orElse(""));
        this.health = local.upkeep().map(ServerUpkeep::health);
    }

    /**
     * Starts an agent on a node that is allowed to participate in the Raft log.
     *
     * @throws LogStartException if the Raft log cannot be started; the message is meant for the operator
     * @throws ListenException if the agent cannot listen on the API address
     */
    public static Agent start(
            AgentConfig config,
            FoundingResult.Proceed founding,
            LocalServer local,
            OwnTransport transport,
            ServiceNotices notices)
            throws LogStartException, ListenException, InterruptedException {
        Agent agent = new Agent(config, local, transport, notices, founding);
        try {
            agent.open(founding);
            return agent;
        } catch (LogStartException | ListenException | InterruptedException | RuntimeException failed) {
            agent.close();
            throw failed;
        }
    }

    private void open(FoundingResult.Proceed founding) throws LogStartException, ListenException, InterruptedException {
        NodeId self = config.node();
        RatisClusterLog log = openLog(founding);
        PeerChannels channels = openChannels(founding, log);
        LeftBehind leftBehind = leftBehind();
        GroupWatch group = group(founding, leftBehind);
        ProposalRouter router = opened(new ProposalRouter(self, log, channels, group));
        StatusBoard board = new StatusBoard(System::nanoTime);
        TransportKeeper keeper = opened(TransportKeeper.start(transport, config, channels, () -> knowsMembers(log)));
        StatusExchange exchange = opened(new StatusExchange(
                self, config.httpUrl(), log, board, channels, group, local, keeper::problems, this::health));
        LeaseClock clock = new LeaseClock(new ProcUptimeClock());
        ReplicatedJournal journal = opened(ReplicatedJournal.start(self, log, router, InstantSource.system()));
        opened(DeadlineFence.start(clock, new ProcUptimeClock(), () -> endAtDeadline(journal, log)));
        opened(local);
        ClientSide clients = opened(new ClientSide(config, log, exchange, journal));
        AgentLoop loop = opened(new AgentLoop(parts(founding, log, router, clock, clients, journal, board)));
        leftBehind.fenceWith(loop::endServer, loop::fence);
        board.subscribe(status -> wakeAbout(status, loop));

        ClusterService cluster = opened(new ClusterService(
                identity(),
                log,
                board,
                journal,
                recoveryCalls(founding, log, loop),
                new CheckCalls(config, log, local.watched()),
                loop::order,
                local.upgrade().map(server -> opened(new ServerUpgrade(self, log, router, server, loop::restart))),
                local.backups().map(server -> opened(BackupSchedule.start(self, log, board, server))),
                startKeepers(log, board, channels, journal),
                new Newcomers(
                        config, founding.recovery().map(RecoveryOrder::text).orElse("")),
                config.statusInterval(),
                System::nanoTime));
        PeerService peers = new PeerService(log, board, channels, answers(founding, log, board), group);
        founding.stopAnswering();
        openApi(List.of(peers, cluster, clients.service()));
        openFor(clients, () -> new NodeSnapshots(identity(), exchange, clock, log, cluster.views()), cluster.views());
        opened(space).start(loop, () -> isServerStarting(log, exchange));
        opened(new HealthMonitor(self, health, cluster.views()::now, router, journal))
                .start();
        begin(loop, exchange);
    }

    private HealthReport health() {
        return health.map(ServerHealth::report).orElse(HealthReport.UNCHECKED).and(space.issues());
    }

    /** Returns true if this node's PostgreSQL is down or may be promoted soon. */
    private static boolean isServerStarting(ClusterLog log, StatusExchange exchange) {
        ClusterState state = log.applied().state();
        return state.switchover().isPresent()
                || (state.isFounded() && state.primary().isEmpty())
                || exchange.own()
                        .filter(own -> own.status().role() == NodeRole.UNKNOWN)
                        .isPresent();
    }

    private RatisClusterLog openLog(FoundingResult.Proceed founding) throws LogStartException {
        RatisClusterLog log =
                opened(RatisClusterLog.open(RaftSetup.settings(config, founding, transport.connections())));
        founding.logOpened();
        return log;
    }

    private PeerChannels openChannels(FoundingResult.Proceed founding, ClusterLog log) {
        ExecutorService callbacks = opened(new NamedPool("peer-callback", 2)).executor();
        return opened(new PeerChannels(
                config.node(), () -> log.applied().state(), firstPeers(founding), callbacks, transport.connections()));
    }

    private static boolean knowsMembers(ClusterLog log) {
        return log.applied().state().isFounded() && log.leadership().leader().isPresent();
    }

    private ProbeAnswers answers(FoundingResult.Proceed founding, RatisClusterLog log, StatusBoard board) {
        Participations participations =
                new Participations(log, () -> founding.recovery().isEmpty() && log.isEmpty(), board);
        return request -> founding.responder().answer(request).toBuilder()
                .setTlsStage(transport.told())
                .setParticipation(participations.of(request.getFrom()))
                .build();
    }

    private void openApi(List<BindableService> services) throws ListenException {
        InetSocketAddress address = config.listen().api().toSocketAddress();
        opened(ApiServer.start(address, "listen.api", services, transport.connections()));
    }

    private void openFor(ClientSide clients, Supplier<NodeSnapshots> snapshots, ClusterViews views)
            throws ListenException {
        clientSide = Optional.of(clients);
        opened(clients.listen(snapshots, identity(), views));
    }

    private LeftBehind leftBehind() {
        return new LeftBehind(new RecoveryFiles(config.directories().state()));
    }

    /** Starts the background tasks. The control loop never waits for them. */
    private SettingsTrials startKeepers(
            RatisClusterLog log, StatusBoard board, PeerChannels channels, Journal journal) {
        ReleaseFile released = new ReleaseFile(config.directories().state());
        opened(ReleaseWatch.start(config.node(), log, released, () -> ended.complete(AgentExit.STOPPED)));
        opened(FormatKeeper.start(log, log, board, journal));
        opened(SlotKeeper.start(config.node(), log, board, journal, local.settings()));
        opened(ServerKeeper.start(config.node(), log, journal, local.upkeep()));
        opened(ArchiveKeeper.start(config.node(), log, board, journal, local.archive()));
        return opened(SettingsKeeper.start(config.node(), log, local.settings()))
                .trials(channels);
    }

    private ApiIdentity identity() {
        return new ApiIdentity(config.cluster(), config.node(), Version.number());
    }

    private RecoveryCalls recoveryCalls(FoundingResult.Proceed founding, ClusterLog log, AgentLoop loop) {
        RecoveryWork work = new RecoveryWork(config);
        return new RecoveryCalls(config.node(), log, work, recoveryOf(founding), loop::endServer, loop::fence);
    }

    private static int recoveryOf(FoundingResult.Proceed founding) {
        return founding.recovery().map(RecoveryOrder::number).orElse(0);
    }

    private GroupWatch group(FoundingResult.Proceed founding, LeftBehind leftBehind) {
        return new GroupWatch(
                config.cluster(),
                recoveryOf(founding),
                founding.recovery().map(RecoveryOrder::name).orElse(""),
                leftBehind::met,
                leftBehind::torn);
    }

    private boolean endAtDeadline(Journal journal, ClusterLog log) {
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
        local.awaitTrial();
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
    private void wakeAbout(NodeStatus status, AgentLoop loop) {
        if (!status.node().equals(config.node())) {
            loop.wake();
        }
    }

    /**
     * Returns the first command for a Raft group that has no cluster state yet: either the quorum recovery or the
     * bootstrap command.
     */
    private ClusterCommand firstCommand(FoundingResult.Proceed founding) {
        return founding.recovery()
                .<ClusterCommand>map(RecoveryOrder::command)
                .orElseGet(() -> new FoundCluster(config.cluster(), config.members(), config.toClusterSettings()));
    }

    private NodeParts parts(
            FoundingResult.Proceed founding,
            ClusterLog log,
            Proposals proposals,
            LeaseClock clock,
            ClientSide clients,
            Journal journal,
            StatusBoard board) {
        AdoptionKeeper adoption =
                opened(AdoptionKeeper.start(config.node(), log, proposals, board, journal, local.adopted()));
        Supplier<Epoch> epoch = () -> log.applied().state().lastEpoch();
        return new NodeParts(
                config.node(),
                local.isWitness(),
                UUID.randomUUID().toString(),
                Version.number(),
                firstCommand(founding),
                log,
                proposals,
                local.server(),
                local.processes(),
                clock,
                local.guard(),
                new LeaseMargin(local::stopTime),
                config.crashPolicy(),
                () -> local.adoptionObstacle().or(adoption::obstacle),
                new ToldStatus(clients, notices, epoch),
                journal,
                System::nanoTime,
                LoopThreads.REAL,
                reason -> leave(log, reason));
    }

    private Map<NodeId, String> firstPeers(FoundingResult.Proceed founding) {
        return founding.recovery().map(RecoveryOrder::members).orElseGet(config::members).stream()
                .collect(Collectors.toMap(Member::id, Member::apiAddress));
    }

    private <T extends AutoCloseable> T opened(T part) {
        opened.push(part);
        return part;
    }

    private void leave(ClusterLog log, String reason) {
        LOG.atError()
                .addKeyValue("node", config.node())
                .addKeyValue("reason", reason)
                .log("the agent cannot continue and is exiting");
        ended.complete(exit(log));
        left.completeExceptionally(new IllegalStateException(reason));
    }

    private AgentExit exit(ClusterLog log) {
        ClusterState state = log.applied().state();
        // A joining node first replays older Raft log entries, in which it is not yet a member.
        boolean isToldOfItself = state.lastRaftIncarnation() >= raftIncarnation;
        if (state.isFounded() && isToldOfItself && !state.members().containsKey(config.node())) {
            return AgentExit.NOT_FOUNDED;
        }
        return log.health() instanceof LogHealth.Dead ? AgentExit.LOG_DEAD : AgentExit.FENCED;
    }

    /** Returns a future that completes with the exit code when the agent must exit on its own initiative. */
    public CompletableFuture<AgentExit> ended() {
        return ended;
    }

    /**
     * Stops PostgreSQL and keeps it stopped. A primary is stopped only after another node has taken over. If the server
     * does not stop in time, it is killed.
     */
    void stopServer(StopOrder order) throws InterruptedException {
        AgentLoop loop = running.orElseThrow();
        try {
            var stopped = CompletableFuture.anyOf(loop.stopServer(order.limit(), order::tell), left);
            // The control loop does not process requests after it has been fenced.
            if (!space.hasStoppedServer()) {
                StopWait.await(stopped, order, () -> local.server().remarks().progress(), notices);
            }
        } catch (TimeoutException | ExecutionException failed) {
            String why = failed.getCause() == null
                    ? "the shutdown timed out"
                    : String.valueOf(failed.getCause().getMessage());
            order.tell(why + ": aborting the current operation and killing PostgreSQL");
            boolean isGone = loop.endServer();
            LOG.atInfo().addKeyValue("gone", isGone).log("killed PostgreSQL");
        }
        clientSide.orElseThrow().serverStopped();
    }

    /**
     * Extends the lease before this agent exits, so that the next agent on this node still holds it even on a busy
     * host. Only this agent can pass the new deadline to the guard, so it waits for the renewal for up to half of the
     * remaining lease time. The other half is left for a clean shutdown of the server.
     */
    void keepLease() throws InterruptedException {
        AgentLoop loop = running.orElseThrow();
        try {
            CompletableFuture.anyOf(loop.leave(), left)
                    .get(loop.leaseRemaining().dividedBy(2).toMillis(), TimeUnit.MILLISECONDS);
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
