package io.quorate.agent.api.grpc;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.feature.settings.SettingsValidator;
import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.network.rpc.ApiIdentity;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.ListenException;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import io.quorate.proto.v1.ClusterServiceGrpc.ClusterServiceStub;
import io.quorate.proto.v1.TrySettingsReply;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** One agent's cluster service on a real gRPC server, with a scripted Raft log and a connected client. */
public final class ApiFixture implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(20);
    static final Duration POLL = Duration.ofMillis(5);

    public final ScriptedLog log = new ScriptedLog();
    final StatusBoard board = new StatusBoard(System::nanoTime);
    /** The events that were recorded. */
    public final List<Note> notes = new CopyOnWriteArrayList<>();

    /** The requests that were sent to the agent's PostgreSQL server. */
    final List<ServerRequest> serverRequests = new CopyOnWriteArrayList<>();
    /** The result of those requests. */
    volatile ActionResult<List<PendingRestart>> serverResult = ActionResult.done(List.of());
    /** The problems that each node's server reports for proposed settings. A node without an entry does not respond. */
    public final Map<NodeId, List<String>> settingsProblems = new ConcurrentHashMap<>();

    /** What this node's server would lose in a switchover. */
    volatile SwitchoverLosses losses = SwitchoverLosses.NONE;
    /** The other agents that this one can call. */
    final Map<NodeId, ManagedChannel> peers = new ConcurrentHashMap<>();

    private final ClusterService service;
    private final ApiServer server;
    private final ManagedChannel channel;

    public ApiFixture(NodeId self, StreamTiming timing) {
        this(self, timing, log -> withoutRecovery(self, log));
    }

    ApiFixture(NodeId self, StreamTiming timing, Function<ClusterLog, RecoveryCalls> recovery) {
        this(self, timing, recovery, withoutSecrets(self), AgentTransport.plaintext());
    }

    ApiFixture(
            NodeId self,
            StreamTiming timing,
            Function<ClusterLog, RecoveryCalls> recovery,
            JoinProvisioner newcomers,
            AgentTransport transport) {
        SettingsValidator validation =
                new SettingsValidator(self, node -> Optional.empty(), request -> settingsProblems(self));
        ClusterViews views = new ClusterViews(self, log, board, Duration.ofSeconds(10), System::nanoTime);
        service = new ClusterService(
                new ApiIdentity("orders", self, "0.1.0"),
                board,
                views,
                new OperatorCommands(log, notes::add),
                new RunningOperations(self, views::now, notes::add),
                recovery.apply(log),
                new NodeChecks(
                        withoutServer(self, log),
                        new FitnessRecheck(self, views::now, node -> Optional.empty(), Optional.empty()),
                        new LossCheck(
                                self,
                                views::now,
                                node -> Optional.ofNullable(peers.get(node)),
                                Optional.of(_ -> losses))),
                (order, options, entry) -> take(order),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                validation,
                newcomers,
                System::nanoTime,
                timing);
        server = listen(transport);
        channel = NettyChannelBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()))
                .usePlaintext()
                .build();
    }

    /** Returns recovery calls without directories, for tests that request no recovery. */
    public static RecoveryCalls withoutRecovery(NodeId self, ClusterLog log) {
        Path nowhere = Path.of("/nonexistent");
        RecoveryOrders work = new RecoveryOrders("orders", self, new Directories(nowhere, nowhere, nowhere, nowhere));
        return new RecoveryCalls(self, log, work, 0, () -> true, reason -> {
            throw new AssertionError(reason);
        });
    }

    /** Returns join handling without secrets, for tests that create no join token. */
    public static JoinProvisioner withoutSecrets(NodeId self) {
        return new JoinProvisioner(
                "orders", self, Path.of("/nonexistent"), Map.of(), Set.of(), "", InstantSource.system());
    }

    private CompletableFuture<ActionResult<List<PendingRestart>>> take(ServerRequest order) {
        serverRequests.add(order);
        return CompletableFuture.completedFuture(serverResult);
    }

    /** Returns check calls without a server, for tests that request no node check. */
    public static CheckCalls withoutServer(NodeId self, ClusterLog log) {
        return new CheckCalls(self, log, Optional.empty(), List::of);
    }

    private CompletableFuture<TrySettingsReply> settingsProblems(NodeId node) {
        List<String> problems = settingsProblems.get(node);
        return problems == null
                ? CompletableFuture.failedFuture(new IOException("PostgreSQL does not respond"))
                : CompletableFuture.completedFuture(
                        TrySettingsReply.newBuilder().addAllProblems(problems).build());
    }

    /** Returns settings validation that always fails, for tests that change no settings. */
    public static SettingsValidator withoutValidation(NodeId self) {
        return new SettingsValidator(
                self,
                node -> Optional.empty(),
                request -> CompletableFuture.failedFuture(new IOException("PostgreSQL does not respond")));
    }

    ManagedChannel channel() {
        return channel;
    }

    int port() {
        return server.port();
    }

    public ClusterServiceBlockingStub call() {
        return ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    ClusterServiceStub callLater() {
        return ClusterServiceGrpc.newStub(channel).withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Sets the cluster state and the status reports of its nodes. */
    public void setCluster(TestCluster cluster) {
        long sequence = log.applied().index() + 1;
        cluster.statuses().values().forEach(seen -> board.put(seen.status().withSequence(sequence)));
        log.state(cluster.state());
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.close();
        service.close();
    }

    private ApiServer listen(AgentTransport transport) {
        try {
            return ApiServer.start(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                    "api.listen",
                    List.of(service),
                    transport);
        } catch (ListenException e) {
            throw new AssertionError(e);
        }
    }
}
