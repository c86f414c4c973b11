package io.quorate.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.core.events.AuditLines;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.Caller.Role;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.JoinToken;
import io.quorate.agent.pki.MemberIncarnation;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetStatusRequest;
import io.quorate.proto.v1.JoinReply;
import io.quorate.proto.v1.JoinRequest;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseRequest;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests authentication and authorization on the agent API port with real sockets and certificates. */
class CallerGateTest {
    private static final String CLUSTER = "demo";

    @TempDir
    private Path directory;

    private final AtomicBoolean acceptsPlaintext = new AtomicBoolean();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final List<String> paused = new ArrayList<>();
    private Path secrets = Path.of("");
    private ApiServer server;

    @BeforeEach
    void listen() throws Exception {
        secrets = newAuthority("secrets");
        server = ApiServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "listen.api",
                List.of(new Cluster(), new Peers()),
                AgentTransport.tls(node(secrets, CLUSTER, "n1"), "n1", true, acceptsPlaintext::get));
    }

    @AfterEach
    void tearDown() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.close();
    }

    @Test
    void an_operator_may_change_the_cluster_and_is_recorded_by_name() throws Exception {
        ManagedChannel alice = with(access(secrets, CLUSTER, Role.OPERATOR, "alice", Duration.ofDays(1)));

        pause(alice);

        assertThat(paused).containsExactly("alice");
        assertThatThrownBy(() -> probe(alice))
                .hasMessage("PERMISSION_DENIED: alice is an operator: this request requires the node role");
    }

    @Test
    void the_audit_trail_has_each_change_and_each_denial_but_no_query_and_no_dry_run() throws Exception {
        ManagedChannel alice = with(access(secrets, CLUSTER, Role.OPERATOR, "alice", Duration.ofDays(1)));
        ManagedChannel grafana = with(access(secrets, CLUSTER, Role.VIEWER, "grafana", Duration.ofDays(1)));
        PauseRequest stop =
                PauseRequest.newBuilder().setRequestedBy("me").setStop(true).build();
        try (AuditLines audit = new AuditLines()) {
            assertThat(status(alice).getCluster()).isEqualTo(CLUSTER);
            for (PauseRequest request : List.of(stop.toBuilder().setDryRun(true).build(), stop)) {
                assertThat(ClusterServiceGrpc.newBlockingStub(alice).pause(request))
                        .isNotNull();
            }
            assertThatThrownBy(() -> ClusterServiceGrpc.newBlockingStub(grafana).pause(stop))
                    .hasMessageStartingWith("PERMISSION_DENIED");
            ManagedChannel plaintext = open(NettyChannelBuilder::usePlaintext);
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> pause(plaintext)).hasMessageStartingWith("UNAUTHENTICATED");
            }

            assertThat(audit.lines)
                    .map(line -> line.replaceFirst(": .*", ""))
                    .startsWith(
                            "Pause|alice|127.0.0.1|me|stop=true|accepted|",
                            "Pause|grafana|127.0.0.1|me|stop=true|denied|grafana is a viewer",
                            "Pause||127.0.0.1|||denied|n1 accepts only TLS connections");
            assertThat(paused).containsExactly("alice", "alice");
        }
    }

    @Test
    void an_unauthenticated_client_cannot_fill_the_log_with_different_refusals() throws Exception {
        ManagedChannel anonymous = open(channel -> channel.sslContext(context(secrets, Optional.empty())));
        try (AuditLines audit = new AuditLines()) {
            for (int length = 1; length <= 3 * AuditTrail.MAX_REMEMBERED; length++) {
                Metadata headers = new Metadata();
                headers.put(CallerGate.JOIN_TOKEN_HEADER, "a".repeat(length) + " a");
                var stub = ClusterServiceGrpc.newBlockingStub(anonymous)
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
                assertThatThrownBy(() -> stub.pause(PauseRequest.getDefaultInstance()))
                        .hasMessageContaining("after " + length + " characters");
            }

            // The loop may span two periods.
            assertThat(audit.lines).hasSizeBetween(AuditTrail.MAX_REMEMBERED, 2 * AuditTrail.MAX_REMEMBERED);
        }
    }

    @Test
    void agents_use_chacha20_with_each_other() throws Exception {
        AgentTransport n2 = AgentTransport.tls(node(secrets, CLUSTER, "n2"), "n2", true, () -> false);
        ClientCall<ProbeRequest, ProbeReply> call =
                open(n2::dial).newCall(PeerServiceGrpc.getProbeMethod(), CallOptions.DEFAULT);

        var _ = ClientCalls.futureUnaryCall(call, ProbeRequest.getDefaultInstance())
                .get(10, TimeUnit.SECONDS);

        assertThat(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
                .extracting(SSLSession::getCipherSuite)
                .isEqualTo("TLS_CHACHA20_POLY1305_SHA256");
    }

    @Test
    void a_viewer_sees_everything_and_changes_nothing() throws Exception {
        ManagedChannel grafana = with(access(secrets, CLUSTER, Role.VIEWER, "grafana", Duration.ofDays(1)));

        assertThat(status(grafana).getCluster()).isEqualTo(CLUSTER);
        assertThatThrownBy(() -> pause(grafana))
                .hasMessage("PERMISSION_DENIED: grafana is a viewer: this request requires the operator role");
        assertThat(paused).isEmpty();
    }

    @Test
    void a_viewer_is_refused_every_method_that_changes_something_by_name_and_role() throws Exception {
        ManagedChannel grafana = with(access(secrets, CLUSTER, Role.VIEWER, "grafana", Duration.ofDays(1)));

        List<String> changing = new ArrayList<>();
        for (MethodDescriptor<?, ?> method :
                ClusterServiceGrpc.getServiceDescriptor().getMethods()) {
            String name = String.valueOf(method.getBareMethodName());
            if (!name.matches("(Get|Explain|Check).*")) {
                changing.add(name);
                assertThatThrownBy(() -> call(grafana, method))
                        .hasMessageStartingWith("PERMISSION_DENIED: grafana is a viewer: this request requires the ");
            }
        }
        assertThat(changing).contains("Switchover", "Failover", "RemoveMember", "ChangeSettings", "Join");
    }

    @Test
    void a_pool_is_denied_every_method_but_following_and_renewing() throws Exception {
        server.close();
        server = ApiServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "listen.api",
                PermissionsTest.SERVICES.stream()
                        .map(CallerGateTest::acceptingEveryCall)
                        .toList(),
                AgentTransport.tls(node(secrets, CLUSTER, "n1"), "n1", true, () -> false));
        ManagedChannel pool = with(access(secrets, CLUSTER, Role.POOL, "pool1", Duration.ofDays(1)));
        List<String> allowed = new ArrayList<>();

        for (ServiceDescriptor service : PermissionsTest.SERVICES) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                try {
                    assertThat(call(pool, method)).isTrue();
                    allowed.add(String.valueOf(method.getBareMethodName()));
                } catch (StatusRuntimeException e) {
                    assertThat(e).hasMessageStartingWith("PERMISSION_DENIED: pool1 is a pool: ");
                }
            }
        }

        assertThat(allowed).containsExactlyInAnyOrder("FollowPrimary", "RenewCertificate");
    }

    @Test
    void unfinished_calls_of_a_viewer_are_limited_and_do_not_block_another_viewer() {
        File access = access(secrets, CLUSTER, Role.VIEWER, "faulty", Duration.ofDays(1));
        List<ManagedChannel> faulty = List.of(with(access), with(access), with(access));
        for (int i = 0; i < ClientLimits.MAX_CALLS + 10; i++) {
            faulty.get(i % faulty.size())
                    .newCall(ClusterServiceGrpc.getGetStatusMethod(), CallOptions.DEFAULT)
                    .start(new ClientCall.Listener<>() {}, new Metadata());
        }

        Awaitility.await()
                .untilAsserted(() -> assertThatThrownBy(() -> faulty.forEach(CallerGateTest::status))
                        .hasMessageStartingWith("RESOURCE_EXHAUSTED: faulty already has 200 open calls"));
        assertThat(status(with(access(secrets, CLUSTER, Role.VIEWER, "other", Duration.ofDays(1))))
                        .getCluster())
                .isEqualTo(CLUSTER);
        faulty.get(0).shutdownNow();
        Awaitility.await()
                .ignoreException(StatusRuntimeException.class)
                .until(() -> status(faulty.get(1)).getCluster().equals(CLUSTER));
    }

    @Test
    void only_an_operator_may_send_a_large_request() {
        GetStatusRequest large = GetStatusRequest.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .mergeLengthDelimitedField(99, ByteString.copyFrom(new byte[ClientLimits.MAX_REQUEST_BYTES]))
                        .build())
                .build();
        var viewer = ClusterServiceGrpc.newBlockingStub(
                        with(access(secrets, CLUSTER, Role.VIEWER, "bob", Duration.ofDays(1))))
                .withDeadlineAfter(30, TimeUnit.SECONDS);
        var operator = ClusterServiceGrpc.newBlockingStub(
                        with(access(secrets, CLUSTER, Role.OPERATOR, "alice", Duration.ofDays(1))))
                .withDeadlineAfter(30, TimeUnit.SECONDS);

        assertThatThrownBy(() -> viewer.getStatus(large)).hasMessageStartingWith("RESOURCE_EXHAUSTED");
        assertThatThrownBy(() -> viewer.withCompression("gzip").getStatus(large))
                .isInstanceOf(StatusRuntimeException.class);
        assertThat(operator.getStatus(large).getCluster()).isEqualTo(CLUSTER);
    }

    @Test
    @Tag("lengthy")
    void too_many_connections_of_a_viewer_close_its_oldest_one() {
        var context =
                context(secrets, Optional.of(access(secrets, CLUSTER, Role.VIEWER, "faulty", Duration.ofDays(1))));
        for (int i = 0; i <= ClientLimits.MAX_CONNECTIONS; i++) {
            status(open(channel -> channel.sslContext(context)));
        }

        Awaitility.await().until(() -> channels.get(0).getState(false) != ConnectivityState.READY);
        assertThat(channels.get(1).getState(false)).isEqualTo(ConnectivityState.READY);
    }

    private static BindableService acceptingEveryCall(ServiceDescriptor service) {
        ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(service);
        service.getMethods().forEach(method -> accept(definition, method));
        return definition::build;
    }

    private static <Q, A> void accept(ServerServiceDefinition.Builder definition, MethodDescriptor<Q, A> method) {
        definition.addMethod(method, (call, headers) -> {
            call.sendHeaders(new Metadata());
            call.sendMessage(method.parseResponse(InputStream.nullInputStream()));
            call.close(Status.OK, new Metadata());
            return new ServerCall.Listener<>() {};
        });
    }

    /** Otherwise a user with a viewer certificate could receive the messages between agents and respond to them. */
    @Test
    void an_agent_rejects_a_user_certificate_at_a_node_address() throws Exception {
        File viewer = access(secrets, CLUSTER, Role.VIEWER, "grafana", Duration.ofDays(1));
        Server impostor = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .sslContext(GrpcSslContexts.configure(SslContextBuilder.forServer(viewer, viewer), SslProvider.JDK)
                        .build())
                .addService(new Peers())
                .build()
                .start();
        try {
            ManagedChannel agent = open(
                    impostor.getPort(),
                    AgentTransport.tls(node(secrets, CLUSTER, "n2"), "n2", true, () -> false)::dial);

            assertThatThrownBy(() -> probe(agent))
                    .hasRootCauseMessage("the peer is not a cluster node: grafana is a viewer");
        } finally {
            impostor.shutdownNow();
        }
    }

    @Test
    void a_client_without_a_certificate_gets_a_hint_with_and_without_tls() throws Exception {
        ManagedChannel anonymous = open(channel -> channel.sslContext(context(secrets, Optional.empty())));
        ManagedChannel plaintext = open(NettyChannelBuilder::usePlaintext);

        assertThatThrownBy(() -> status(anonymous))
                .hasMessageStartingWith("UNAUTHENTICATED: n1 requires a client certificate")
                .hasMessageContaining("--access");
        assertThatThrownBy(() -> status(plaintext))
                .hasMessageStartingWith("UNAUTHENTICATED: n1 accepts only TLS connections")
                .hasMessageContaining("--access");
    }

    @Test
    void plaintext_is_accepted_until_every_agent_uses_tls() throws Exception {
        ManagedChannel plaintext = open(NettyChannelBuilder::usePlaintext);
        acceptsPlaintext.set(true);
        pause(plaintext);
        acceptsPlaintext.set(false);

        assertThat(paused).containsExactly("anonymous");
        assertThatThrownBy(() -> pause(plaintext)).hasMessageStartingWith("UNAUTHENTICATED");
    }

    @Test
    void an_expired_client_certificate_is_rejected_with_the_date_and_a_hint() throws Exception {
        ManagedChannel late = with(access(secrets, CLUSTER, Role.OPERATOR, "bob", Duration.ofDays(-1)));

        assertThatThrownBy(() -> status(late))
                .hasMessageStartingWith("UNAUTHENTICATED: the client certificate of bob expired on ")
                .hasMessageEndingWith("run this on a node: quorate-agent access bob");
    }

    @Test
    void certificates_of_another_ca_or_cluster_are_rejected() throws Exception {
        Path others = newAuthority("others");
        ManagedChannel foreign = open(channel -> channel.sslContext(
                context(secrets, Optional.of(access(others, CLUSTER, Role.OPERATOR, "eve", Duration.ofDays(1))))));
        ManagedChannel neighbour = with(access(secrets, "test", Role.OPERATOR, "carol", Duration.ofDays(1)));

        assertThatThrownBy(() -> status(foreign))
                .hasMessageStartingWith(
                        "UNAUTHENTICATED: the client certificate was not signed by this node's certificate authority")
                .hasMessageContaining(CertificateAuthority.read(secrets).fingerprint());
        assertThatThrownBy(() -> status(neighbour))
                .hasMessageEndingWith("is for cluster test, but this cluster is demo");
    }

    @Test
    void a_node_may_call_only_peer_methods_of_its_own_cluster() throws Exception {
        NodeIdentity second = node(secrets, CLUSTER, "n2");
        ManagedChannel node = open(AgentTransport.tls(second, "n2", true, () -> false)::dial);

        assertThat(probe(node).getNode()).isEqualTo("n1");
        assertThatThrownBy(() -> pause(node))
                .hasMessage("PERMISSION_DENIED: n2 is a node: this request requires the operator role");

        NodeIdentity foreign = node(newAuthority("others"), CLUSTER, "n3");
        ManagedChannel lost = open(AgentTransport.tls(foreign, "n3", true, () -> false)::dial);
        assertThatThrownBy(() -> probe(lost))
                .hasRootCauseMessage("the peer's certificate was not signed by this node's certificate authority ("
                        + CertificateAuthority.read(directory.resolve("others")).fingerprint()
                        + "): all nodes of a cluster must use the same certificate authority");
    }

    /** An expired certificate never locks a node out, either as a client or as a server. */
    @Test
    void a_node_with_an_expired_certificate_keeps_working() throws Exception {
        NodeIdentity expired = new TestCertificateAuthority(directory).nodeWithExpiredCertificate("n2");
        AgentTransport transport = AgentTransport.tls(expired, "n2", true, () -> false);
        ManagedChannel asking = open(transport::dial);

        assertThat(probe(asking).getNode()).isEqualTo("n1");
        try (ApiServer asked = ApiServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "listen.api",
                List.of(new Peers()),
                transport)) {
            AgentTransport first = AgentTransport.tls(node(secrets, CLUSTER, "n1"), "n1", true, () -> false);
            assertThat(probe(open(asked.port(), first::dial)).getNode()).isEqualTo("n1");
        }
    }

    @Test
    void a_join_token_permits_only_joining() throws Exception {
        JoinToken token = CertificateAuthority.read(secrets)
                .createJoinToken(CLUSTER, new NodeId("n4"), MemberIncarnation.INITIAL, Instant.now());
        ManagedChannel invited = open(new JoinTokenTransport(token)::dial);

        assertThat(join(invited)).isEqualTo("n4");
        assertThatThrownBy(() -> status(invited))
                .hasMessage(
                        "PERMISSION_DENIED: n4 has a join token and has not joined yet: this request requires the operator role");
        assertThatThrownBy(() -> probe(invited)).hasMessageStartingWith("PERMISSION_DENIED: n4 has a join token");
    }

    @Test
    void a_modified_join_token_or_one_sent_without_tls_does_not_authenticate() throws Exception {
        JoinToken good = CertificateAuthority.read(secrets)
                .createJoinToken(CLUSTER, new NodeId("n4"), MemberIncarnation.INITIAL, Instant.now());
        ManagedChannel changed =
                open(new JoinTokenTransport(JoinToken.parse("n5" + good.text().substring(2)))::dial);
        Metadata shown = new Metadata();
        shown.put(CallerGate.JOIN_TOKEN_HEADER, good.text());
        ManagedChannel plaintext =
                open(channel -> channel.usePlaintext().intercept(MetadataUtils.newAttachHeadersInterceptor(shown)));

        assertThatThrownBy(() -> join(changed))
                .hasMessageStartingWith("UNAUTHENTICATED: the join token for n5 has been altered");
        assertThatThrownBy(() -> join(plaintext))
                .hasMessageStartingWith("UNAUTHENTICATED: n1 accepts only TLS connections");
        acceptsPlaintext.set(true);
        assertThat(join(plaintext))
                .as("a token sent without TLS does not identify the caller")
                .isEqualTo("anonymous");
    }

    @Test
    void a_join_token_is_sent_only_to_the_cluster_that_issued_it() throws Exception {
        JoinToken elsewhere = CertificateAuthority.read(newAuthority("others"))
                .createJoinToken(CLUSTER, new NodeId("n4"), MemberIncarnation.INITIAL, Instant.now());
        ManagedChannel lost = open(new JoinTokenTransport(elsewhere)::dial);

        assertThatThrownBy(() -> join(lost))
                .hasRootCauseMessage(
                        "the server uses a different certificate authority than the cluster that issued the join token for n4");
    }

    @Test
    void garbage_closes_only_its_own_connection() throws Exception {
        ManagedChannel alice = with(access(secrets, CLUSTER, Role.OPERATOR, "alice", Duration.ofDays(1)));
        status(alice);
        for (byte[] garbage : List.of(
                "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
                new byte[] {0x16, 0x7f, 0x7f, 0x7f, 0x7f, 0, 0, 0},
                new byte[] {0, 0, 0, 0})) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
                socket.setSoTimeout(5000);
                socket.getOutputStream().write(garbage);
                InputStream answer = socket.getInputStream();
                assertThat(answer.readNBytes(1000).length).isLessThan(1000);
            }
        }
        assertThat(status(alice).getCluster()).isEqualTo(CLUSTER);
    }

    @Test
    void idle_unauthenticated_connections_do_not_block_clients() throws Exception {
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) {
                silent.add(new Socket(InetAddress.getLoopbackAddress(), server.port()));
            }
            ManagedChannel alice = with(access(secrets, CLUSTER, Role.OPERATOR, "alice", Duration.ofDays(1)));
            assertThat(status(alice).getCluster()).isEqualTo(CLUSTER);

            // The oldest connection was closed, because the port allows 50 unauthenticated connections.
            Socket oldest = silent.get(0);
            oldest.setSoTimeout(5000);
            assertThat(oldest.getInputStream().read()).isEqualTo(-1);
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    private Path newAuthority(String name) throws IOException {
        Path made = Files.createDirectories(directory.resolve(name));
        assertThat(CertificateAuthority.create(made)).hasSize(2);
        return made;
    }

    private NodeIdentity node(Path authority, String cluster, String name) throws Exception {
        return NodeIdentity.open(
                CertificateAuthority.read(authority),
                cluster,
                name,
                List.of("node." + cluster + ".quorate"),
                directory.resolve(name + "-of-" + authority.getFileName()));
    }

    private File access(Path authority, String cluster, Role role, String name, Duration time) {
        try {
            String text = ClientCertificateFile.of(
                    CertificateAuthority.read(authority),
                    new Caller(cluster, role, name),
                    Instant.now().plus(time),
                    List.of());
            return Files.writeString(directory.resolve(name + ".pem"), text).toFile();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private ManagedChannel with(File access) {
        return open(channel -> channel.sslContext(context(secrets, Optional.of(access))));
    }

    private static io.netty.handler.ssl.SslContext context(Path authority, Optional<File> access) {
        try {
            SslContextBuilder builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                    .trustManager(
                            authority.resolve(CertificateAuthority.CERTIFICATES).toFile());
            return access.map(file -> builder.keyManager(file, file))
                    .orElse(builder)
                    .build();
        } catch (SSLException e) {
            throw new AssertionError(e);
        }
    }

    private ManagedChannel open(UnaryOperator<NettyChannelBuilder> protection) {
        return open(server.port(), protection);
    }

    private ManagedChannel open(int port, UnaryOperator<NettyChannelBuilder> protection) {
        ManagedChannel channel = protection
                .apply(NettyChannelBuilder.forAddress(
                                InetAddress.getLoopbackAddress().getHostAddress(), port)
                        .overrideAuthority("node.demo.quorate"))
                .build();
        channels.add(channel);
        return channel;
    }

    /** Calls the given method with an empty request. */
    private static <Q, A> boolean call(ManagedChannel channel, MethodDescriptor<Q, A> method) {
        Q empty = method.parseRequest(InputStream.nullInputStream());
        return ClientCalls.blockingServerStreamingCall(
                        channel, method, CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS), empty)
                .hasNext();
    }

    private static ClusterStatus status(ManagedChannel channel) throws StatusRuntimeException {
        return ClusterServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .getStatus(GetStatusRequest.getDefaultInstance());
    }

    private static PauseReply pause(ManagedChannel channel) {
        return ClusterServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .pause(PauseRequest.getDefaultInstance());
    }

    private static String join(ManagedChannel channel) {
        return ClusterServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .join(JoinRequest.getDefaultInstance())
                .getMember()
                .getName();
    }

    private static ProbeReply probe(ManagedChannel channel) {
        return PeerServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .probe(ProbeRequest.getDefaultInstance());
    }

    private final class Cluster extends ClusterServiceGrpc.ClusterServiceImplBase {
        @Override
        public void getStatus(GetStatusRequest request, StreamObserver<ClusterStatus> reply) {
            reply.onNext(ClusterStatus.newBuilder().setCluster(CLUSTER).build());
            reply.onCompleted();
        }

        @Override
        public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
            String name = CallerGate.caller().map(Caller::name).orElse("anonymous");
            reply.onNext(JoinReply.newBuilder()
                    .setMember(Member.newBuilder().setName(name))
                    .build());
            reply.onCompleted();
        }

        @Override
        public void pause(PauseRequest request, StreamObserver<PauseReply> reply) {
            paused.add(CallerGate.caller().map(Caller::name).orElse("anonymous"));
            reply.onNext(PauseReply.getDefaultInstance());
            reply.onCompleted();
        }
    }

    private static final class Peers extends PeerServiceGrpc.PeerServiceImplBase {
        @Override
        public void probe(ProbeRequest request, StreamObserver<ProbeReply> reply) {
            reply.onNext(ProbeReply.newBuilder().setNode("n1").build());
            reply.onCompleted();
        }
    }
}
