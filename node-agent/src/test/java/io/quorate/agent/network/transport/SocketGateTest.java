package io.quorate.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.api.grpc.QueryForwarder;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.Caller.Role;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.common.LocalApi;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.GetVersionRequest;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseRequest;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.VersionReply;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the agent's Unix socket grants. The agent's own TLS port plays the part of the other member. */
class SocketGateTest {
    private static final String SELF = "n1:7401";
    private static final int MORE_THAN_ALL_THREADS = 16;

    private final EventLoopGroup threads = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final Semaphore hanging = new Semaphore(0);

    @TempDir
    private Path directory;

    private NodeIdentity identity;
    private SocketGate gate;
    private ApiServer server;
    private PeerChannels peers;
    private ManagedChannel channel;
    private String peer;
    private volatile boolean isEncrypted = true;

    @BeforeEach
    void start() throws Exception {
        identity = TestCertificateAuthority.in(directory).node("n1");
        AgentTransport transport = AgentTransport.tls(identity, "n1", true, () -> false);
        server = ApiServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "listen.api",
                List.of(
                        new Versions(),
                        new PeerServiceGrpc.PeerServiceImplBase() {},
                        new AccessServiceGrpc.AccessServiceImplBase() {}),
                transport);
        peer = "127.0.0.1:" + server.port();
        peers = new PeerChannels(
                new NodeId("n1"), () -> ClusterState.EMPTY, Map.of(new NodeId("n2"), peer), Runnable::run, transport);
        gate = new SocketGate(directory, identity.trust());
        // An agent that was killed leaves its socket file behind.
        Files.createFile(gate.socket());
        server.listenLocally(gate, new QueryForwarder(SELF, peers, () -> isEncrypted));
        writeCertificate(identity.trust().authority(), Role.OPERATOR, ClientCertificateFile.NO_EXPIRY);
        channel = NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(gate.socket()))
                .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
                .eventLoopGroup(threads)
                .overrideAuthority("localhost")
                .usePlaintext()
                .build();
    }

    @AfterEach
    void stop() throws InterruptedException {
        channel.shutdownNow().awaitTermination(1, TimeUnit.MINUTES);
        peers.close();
        server.close();
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).await(1, TimeUnit.MINUTES);
    }

    @Test
    void admits_only_root_and_the_owner_of_the_certificate_file() throws Exception {
        UserPrincipalLookupService users = directory.getFileSystem().getUserPrincipalLookupService();

        assertThat(version(SELF)).contains("operator is an operator");
        assertThat(gate.admits(users.lookupPrincipalByName("root"))).isTrue();
        assertThat(gate.admits(users.lookupPrincipalByName("54321"))).isFalse();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(gate.socket())))
                .isEqualTo("rw-------");
    }

    @Test
    void grants_nothing_without_a_valid_certificate_file() throws Exception {
        CertificateAuthority own = identity.trust().authority();
        assertThat(version(SELF)).contains("is an operator");

        writeCertificate(otherAuthority(), Role.OPERATOR, ClientCertificateFile.NO_EXPIRY);
        assertThat(version(SELF)).contains("is not a valid client certificate");
        writeCertificate(own, Role.NODE, ClientCertificateFile.NO_EXPIRY);
        assertThat(version(SELF)).contains("is not a valid client certificate");
        writeCertificate(own, Role.OPERATOR, Instant.now().plusSeconds(3600));
        assertThat(version(SELF)).as("a certificate that can be revoked").contains("is not a valid client certificate");
        Files.writeString(directory.resolve(LocalApi.CERTIFICATE_FILE), "");
        assertThat(version(SELF)).contains("could not authenticate");
        Files.delete(directory.resolve(LocalApi.CERTIFICATE_FILE));
        assertThat(List.of(version(SELF), version(peer))).allMatch(text -> text.contains("could not authenticate"));
    }

    /** clusterctl would reject the file only at its first TLS connection, possibly after it has sent a command. */
    @Test
    void grants_nothing_with_a_certificate_file_that_clusterctl_cannot_use_for_tls() throws Exception {
        Path file = directory.resolve(LocalApi.CERTIFICATE_FILE);
        String complete = Files.readString(file);
        String key = complete.substring(complete.indexOf("-----BEGIN"), complete.indexOf("-----BEGIN CERTIFICATE"));

        Files.writeString(file, complete.substring(0, complete.lastIndexOf("-----BEGIN CERTIFICATE")));
        assertThat(version(SELF)).as("without the CA certificate").contains("could not authenticate");
        Files.writeString(file, complete + key);
        assertThat(version(SELF)).as("with two keys").contains("could not authenticate");
    }

    @Test
    void an_open_connection_loses_access_when_the_certificate_authority_is_replaced() throws Exception {
        assertThat(version(SELF)).contains("is an operator");

        identity.reload(otherAuthority());

        assertThat(version(SELF)).contains("is not a valid client certificate");
    }

    @Test
    void does_not_serve_the_methods_for_agents() {
        for (String target : List.of(SELF, peer)) {
            assertThat(call(PeerServiceGrpc.getProposeMethod(), target)).contains("Method not found");
            assertThat(call(AccessServiceGrpc.getStoreAuthorityMethod(), target))
                    .contains("Method not found");
            assertThat(call(ClusterServiceGrpc.getJoinMethod(), target)).contains("Method not found");
        }
    }

    @Test
    void forwards_only_queries_and_only_to_members() {
        assertThat(version(peer)).contains("n1 is a node");
        assertThat(call(ClusterServiceGrpc.getTrySettingsMethod(), peer)).contains("does not forward");
        assertThat(version("localhost:" + server.port())).contains("does not forward");
        assertThat(LocalApi.QUERIES)
                .allSatisfy(
                        method -> assertThat(Permissions.of(method)).contains(Role.NODE, Role.OPERATOR, Role.VIEWER));
    }

    @Test
    void forwards_nothing_during_a_migration_to_tls() {
        isEncrypted = false;

        assertThat(version(peer)).contains("does not forward");
        assertThat(version(SELF)).contains("is an operator");
    }

    @Test
    void limits_the_forwarded_queries_that_are_open_at_one_time() {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of(LocalApi.TARGET_HEADER, Metadata.ASCII_STRING_MARSHALLER), peer);
        List<ClientCall<?, ?>> open = new ArrayList<>();
        await().atMost(1, TimeUnit.MINUTES).until(() -> {
            var call = channel.newCall(ClusterServiceGrpc.getGetVersionMethod(), CallOptions.DEFAULT);
            Metadata copy = new Metadata();
            copy.merge(headers);
            call.start(new ClientCall.Listener<>() {}, copy);
            open.add(call);
            return version(peer).contains("does not forward");
        });

        open.forEach(call -> call.cancel("the test has ended the query", null));

        await().atMost(1, TimeUnit.MINUTES).until(() -> version(peer).contains("n1 is a node"));
    }

    @Test
    void calls_that_hang_on_the_socket_do_not_block_the_port() {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of(LocalApi.TARGET_HEADER, Metadata.ASCII_STRING_MARSHALLER), SELF);
        ClusterServiceGrpc.ClusterServiceFutureStub local = ClusterServiceGrpc.newFutureStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
        try {
            for (int i = 0; i < MORE_THAN_ALL_THREADS; i++) {
                var _ = local.pause(PauseRequest.getDefaultInstance());
            }
            await().atMost(1, TimeUnit.MINUTES).until(hanging::hasQueuedThreads);

            VersionReply reply = ClusterServiceGrpc.newBlockingStub(
                            peers.channel(new NodeId("n2")).orElseThrow())
                    .withWaitForReady()
                    .withDeadlineAfter(1, TimeUnit.MINUTES)
                    .getVersion(GetVersionRequest.getDefaultInstance());

            assertThat(reply.getNode()).contains("n1 is a node");
        } finally {
            hanging.release(MORE_THAN_ALL_THREADS);
        }
    }

    @Test
    void a_socket_path_that_is_too_long_leaves_the_port_working() throws Exception {
        SocketGate deep = new SocketGate(Files.createDirectory(directory.resolve("d".repeat(120))), identity.trust());

        try (ApiServer other = ApiServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "listen.api",
                List.of(new Versions()),
                AgentTransport.plaintext())) {
            other.listenLocally(deep, new QueryForwarder(SELF, peers, () -> isEncrypted));
            channel.shutdownNow();
            channel = NettyChannelBuilder.forAddress("127.0.0.1", other.port())
                    .usePlaintext()
                    .build();

            assertThat(deep.socket()).doesNotExist();
            assertThat(version(SELF)).contains("anonymous");
        }
    }

    @Test
    void removes_the_socket_when_the_server_stops() {
        server.close();

        assertThat(gate.socket()).doesNotExist();
    }

    private CertificateAuthority otherAuthority() throws Exception {
        return TestCertificateAuthority.in(directory.resolve("other"))
                .node("n1")
                .trust()
                .authority();
    }

    private void writeCertificate(CertificateAuthority authority, Role role, Instant expiry) throws Exception {
        Caller caller = new Caller("demo", role, ClientCertificateFile.LOCAL_OPERATOR);
        Files.writeString(
                directory.resolve(LocalApi.CERTIFICATE_FILE),
                ClientCertificateFile.of(authority, caller, expiry, List.of()));
    }

    private String version(String target) {
        return call(ClusterServiceGrpc.getGetVersionMethod(), target);
    }

    /** Sends an empty request, and returns the response or the error as text. */
    private <Q, A> String call(MethodDescriptor<Q, A> method, String target) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of(LocalApi.TARGET_HEADER, Metadata.ASCII_STRING_MARSHALLER), target);
        try {
            return String.valueOf(ClientCalls.blockingUnaryCall(
                    ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
                    method,
                    CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES),
                    method.parseRequest(InputStream.nullInputStream())));
        } catch (StatusRuntimeException e) {
            return e.getStatus().toString();
        }
    }

    private final class Versions extends ClusterServiceGrpc.ClusterServiceImplBase {
        /** Blocks the server's thread until the test releases it. */
        @Override
        public void pause(PauseRequest request, StreamObserver<PauseReply> reply) {
            hanging.acquireUninterruptibly();
        }

        @Override
        public void getVersion(GetVersionRequest request, StreamObserver<VersionReply> reply) {
            reply.onNext(VersionReply.newBuilder()
                    .setNode(CallerGate.caller().map(Caller::describe).orElse("anonymous"))
                    .build());
            reply.onCompleted();
        }
    }
}
