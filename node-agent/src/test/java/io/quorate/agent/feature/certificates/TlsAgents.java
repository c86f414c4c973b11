package io.quorate.agent.feature.certificates;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.peer.Topologies;
import io.quorate.agent.network.transport.LocalTransport;
import io.quorate.agent.network.transport.NodeCredentials;
import io.quorate.agent.pki.AuthorityFiles;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.InMemoryLogs;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.AccessServiceGrpc.AccessServiceBlockingStub;
import io.quorate.proto.v1.GetNodeAccessRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Three agents with real TLS servers, separate secrets directories and an in-memory Raft log. N1 is the coordinator. */
final class TlsAgents implements AutoCloseable {
    static final NodeId N1 = new NodeId("n1");
    static final NodeId N2 = new NodeId("n2");
    static final NodeId N3 = new NodeId("n3");
    static final List<NodeId> ALL = List.of(N1, N2, N3);

    static final String CLUSTER = "orders";
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    private final Path directory;
    private final InMemoryLogs logs = new InMemoryLogs(ALL);
    private final Map<NodeId, Integer> ports = new HashMap<>();
    private final Map<NodeId, Running> running = new HashMap<>();
    private final List<ManagedChannel> clients = new ArrayList<>();

    private record Running(
            NodeCredentials credentials, ApiServer server, AccessService service, PeerChannels channels) {}

    TlsAgents(Path directory) throws Exception {
        this.directory = directory;
        Map<NodeId, String> addresses = new HashMap<>();
        List<Path> created = CertificateAuthority.create(Files.createDirectories(directory.resolve("original")));
        for (NodeId node : ALL) {
            ports.put(node, FreePorts.next());
            addresses.put(node, "127.0.0.1:" + ports.get(node));
            for (Path file : created) {
                Files.copy(file, Files.createDirectories(secrets(node)).resolve(file.getFileName()));
            }
        }
        logs.elect(N1);
        for (ClusterCommand command : List.of(
                Topologies.bootstrapCommand(addresses), new ClusterCommand.UseFormat(ClusterState.FORMAT_VERSION))) {
            assertThat(logs.log(N1).propose(command, DEADLINE).get().isApplied())
                    .isTrue();
        }
        for (NodeId node : ALL) {
            start(node, logs.log(node));
        }
    }

    ClusterLog log(NodeId node) {
        return logs.log(node);
    }

    AccessState state() {
        return logs.log(N1).applied().state().access();
    }

    Path secrets(NodeId node) {
        return directory.resolve(node.name()).resolve("secrets");
    }

    NodeCredentials credentials(NodeId node) {
        return requireNonNull(running.get(node)).credentials();
    }

    /** Starts an agent from its files, as after a restart. */
    void start(NodeId node, ClusterLog log) throws Exception {
        start(node, log, Member.FIRST_INCARNATION, true);
    }

    void start(NodeId node, ClusterLog log, int raftIncarnation, boolean rejectsPlaintext) throws Exception {
        Path tls = secrets(node).resolveSibling("tls");
        NodeIdentity identity =
                NodeIdentity.open(CertificateAuthority.read(secrets(node)), CLUSTER, node.name(), List.of(), tls);
        NodeCredentials credentials = new NodeCredentials(
                new Caller(CLUSTER, Caller.Role.NODE, node.name()), identity, secrets(node), tls, true, () -> false);
        credentials.writeOperatorFile(List.of("127.0.0.1:1"));
        PeerChannels channels =
                new PeerChannels(node, () -> log.applied().state(), Map.of(), Runnable::run, credentials.connections());
        AccessService service = new AccessService(
                node, credentials, () -> rejectsPlaintext, log, logs.log(N1)::propose, Journal.NONE, channels);
        service.start(raftIncarnation);
        ApiServer server = ApiServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), requireNonNull(ports.get(node))),
                "listen.api",
                List.of(service),
                credentials.connections());
        running.put(node, new Running(credentials, server, service, channels));
    }

    void stop(NodeId node) {
        Running agent = running.remove(node);
        if (agent != null) {
            agent.server().close();
            agent.service().close();
            agent.channels().close();
        }
    }

    /** Returns the content of a new client certificate file, as {@code quorate-agent access} writes it. */
    String issue(String name) throws Exception {
        return ClientCertificateFile.of(
                new AuthorityFiles(secrets(N1)).readForClients(),
                new Caller(CLUSTER, Caller.Role.OPERATOR, name),
                Instant.now().plus(Duration.ofDays(1)),
                List.of());
    }

    /** Returns the client certificate file that the coordinator provides on its node. */
    String localOperator() throws Exception {
        return Files.readString(secrets(N1).resolveSibling("tls").resolve(LocalTransport.OPERATOR_FILE));
    }

    /** Opens a connection that presents the given certificate, and trusts what the node trusts now. */
    ManagedChannel connect(NodeId node, String certificateFile) throws Exception {
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", requireNonNull(ports.get(node)))
                .sslContext(GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                        .keyManager(ClientCertificateFile.keyOf(certificateFile))
                        .trustManager(CertificateAuthority.read(secrets(node)).nodesOf(CLUSTER))
                        .build())
                .proxyDetector(target -> null)
                .build();
        clients.add(channel);
        return channel;
    }

    AccessServiceBlockingStub call(NodeId node, String certificateFile) throws Exception {
        return call(connect(node, certificateFile));
    }

    static AccessServiceBlockingStub call(ManagedChannel channel) {
        return AccessServiceGrpc.newBlockingStub(channel).withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    /** Starts a call that stays open because its request is never sent, and returns the status with which it ends. */
    static CompletableFuture<Status> openStream(ManagedChannel channel) {
        CompletableFuture<Status> end = new CompletableFuture<>();
        channel.newCall(AccessServiceGrpc.getGetNodeAccessMethod(), CallOptions.DEFAULT)
                .start(
                        new ClientCall.Listener<>() {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                end.complete(status);
                            }
                        },
                        new Metadata());
        // The headers are sent with the next call, whose response shows that the agent has accepted both.
        assertThat(call(channel).getNodeAccess(GetNodeAccessRequest.getDefaultInstance()))
                .isNotNull();
        assertThat(end).isNotDone();
        return end;
    }

    @Override
    public void close() {
        clients.forEach(ManagedChannel::shutdownNow);
        ALL.forEach(this::stop);
        logs.close();
    }
}
