package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.api.grpc.QueryForwarder;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.agent.network.transport.NodeCredentials;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.client.Access;
import io.quorate.client.ClusterClient;
import io.quorate.client.LocalSocket;
import io.quorate.client.Outcome;
import io.quorate.client.Patience;
import io.quorate.client.cli.ClusterctlMain;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Requester;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetStatusRequest;
import io.quorate.proto.v1.GetVersionRequest;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseRequest;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.StatusSource;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import io.quorate.proto.v1.VersionReply;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs clusterctl on node n1 against the real API servers of two nodes, and checks how each call arrives. */
class LocalSocketTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> PHASES = List.of("first", "x".repeat(200_000), "", "last");
    private static final String REFUSAL = "the disk of b\u00fcro is 100% full";
    private static final List<String> DIRECT =
            List.of("n1 GetVersion by operator over TLS", "n2 GetVersion by operator over TLS");

    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private final StringWriter output = new StringWriter();
    private volatile String coordinator = "n2";
    private volatile boolean stopsDuringPause;
    private volatile boolean isSlow;

    @TempDir
    private Path directory;

    private Node n1;
    private Node n2;

    @BeforeEach
    void startNodes() throws Exception {
        CertificateAuthority.create(Files.createDirectory(directory.resolve("secrets")));
        n1 = new Node("n1");
        n2 = new Node("n2");
        n1.credentials.writeOperatorFile(List.of(n1.address(), n2.address()));
        environment.put("CLUSTERCTL_ACCESS", certificate().toString());
        environment.put("CLUSTERCTL_LOCAL_SOCKET", "on");
    }

    @AfterEach
    void stopNodes() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void a_query_reaches_every_agent_through_the_socket() {
        listen(n2.address());

        assertThat(runWithoutFallback("version")).isZero();
        assertThat(calls).containsOnly("n1 GetVersion by operator over the socket", "n2 GetVersion by n1 over TLS");
    }

    @Test
    void a_command_for_the_local_agent_uses_the_socket_and_names_the_requester() {
        listen(n2.address());
        coordinator = "n1";

        assertThat(runWithoutFallback("pause")).isZero();
        assertThat(pauses()).containsExactly("n1 Pause by operator over the socket");
        assertThat(calls).contains("requested by operator (" + Requester.name() + ")");
    }

    @Test
    void a_command_for_another_agent_uses_the_client_certificate() {
        listen(n2.address());

        assertThat(run("pause")).isZero();
        // If the status of n2 is late on a busy machine, n1 receives the command first and redirects it.
        assertThat(pauses()).filteredOn(call -> call.startsWith("n2")).containsExactly("n2 Pause by operator over TLS");
    }

    @Test
    void a_command_has_an_unknown_outcome_if_the_socket_breaks_after_it_was_sent() {
        listen(n2.address());
        coordinator = "n1";
        stopsDuringPause = true;

        assertThat(runWithoutFallback("pause")).isEqualTo(ExitCode.OUTCOME_UNKNOWN.number());
        assertThat(pauses()).containsExactly("n1 Pause by operator over the socket");
    }

    @Test
    void a_stream_of_large_responses_and_its_error_arrive_through_the_socket() throws IOException {
        List<String> phases = new ArrayList<>();
        try (ClusterClient client = clientOfLocalCoordinator()) {
            Outcome<SwitchoverProgress> outcome = client.switchover(
                    SwitchoverRequest.getDefaultInstance(), step -> phases.add(step.getPhase()), TIMEOUT);

            assertThat(outcome).isEqualTo(new Outcome.Refused<>(REFUSAL));
        }
        assertThat(phases).isEqualTo(PHASES);
    }

    @Test
    void a_command_that_is_too_large_for_the_socket_is_sent_once_over_tls() throws IOException {
        try (ClusterClient client = clientOfLocalCoordinator()) {
            SwitchoverRequest request = SwitchoverRequest.newBuilder()
                    .setRequestedBy("x".repeat(100_000))
                    .build();

            assertThat(client.switchover(request, step -> {}, TIMEOUT)).isEqualTo(new Outcome.Refused<>(REFUSAL));
        }
        assertThat(calls)
                .filteredOn(call -> call.contains("Switchover"))
                .containsExactly("n1 Switchover by operator over TLS");
    }

    @Test
    void explicit_endpoints_or_credentials_select_direct_connections() {
        listen(n2.address());

        assertDirect("version --access=" + certificate());
        assertDirect("version --endpoints=" + n1.address() + "," + n2.address());
        environment.put("CLUSTERCTL_LOCAL_SOCKET", "off");
        assertDirect("version");
        environment.remove("CLUSTERCTL_LOCAL_SOCKET");
        assertDirect("version");
    }

    @Test
    void another_certificate_in_the_same_directory_does_not_use_the_socket() throws IOException {
        listen(n2.address());
        environment.put(
                "CLUSTERCTL_ACCESS",
                Files.copy(certificate(), directory.resolve("n1/alice.pem")).toString());

        assertDirect("version");
    }

    @Test
    void an_invalid_value_of_the_variable_is_a_usage_error() {
        environment.put("CLUSTERCTL_LOCAL_SOCKET", "yes");

        assertThat(run("status")).isEqualTo(ExitCode.USAGE.number());
        assertThat(output.toString()).contains("\"yes\" for CLUSTERCTL_LOCAL_SOCKET: expected on or off");
    }

    @Test
    void falls_back_to_tls_if_the_socket_is_missing_or_frozen_or_left_over() throws IOException {
        assertDirect("version");
        try (ServerSocketChannel frozen = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            frozen.bind(UnixDomainSocketAddress.of(socket()));
            assertDirect("version");
        }
        assertDirect("version");
    }

    @Test
    void a_late_response_on_the_socket_is_used_if_tls_is_even_slower() {
        listen(n2.address());
        isSlow = true;

        assertThat(run("version")).as(output.toString()).isZero();
        assertThat(output.toString()).doesNotContain("timed out");
    }

    @Test
    void an_agent_that_the_local_agent_does_not_know_is_queried_directly() {
        listen(n1.address());

        assertThat(run("version")).isZero();
        assertThat(calls).contains("n2 GetVersion by operator over TLS");
    }

    @Test
    void a_stopped_agent_is_reported_as_it_is_without_the_socket() {
        listen(n2.address());
        n2.server.close();
        int code = run("version");
        String text = output.toString();
        environment.put("CLUSTERCTL_LOCAL_SOCKET", "off");

        assertThat(run("version")).isEqualTo(code);
        assertThat(output.toString()).isEqualTo(text).contains("Connection refused");
    }

    @Test
    void a_listener_that_runs_as_an_unexpected_user_receives_no_call() throws IOException {
        listen(n2.address());

        try (ClusterClient client = client(anotherUser())) {
            assertThat(client.versions(TIMEOUT)).hasSize(2);
        }
        assertThat(calls).containsExactlyInAnyOrderElementsOf(DIRECT);
    }

    @Test
    void a_link_to_a_socket_is_ignored() throws IOException {
        listen(n2.address());
        Files.createSymbolicLink(socket(), Files.move(socket(), directory.resolve("moved")));

        assertDirect("version");
    }

    private ClusterClient clientOfLocalCoordinator() throws IOException {
        listen(n2.address());
        coordinator = "n1";
        return client(Files.getOwner(socket()));
    }

    private ClusterClient client(UserPrincipal listener) throws IOException {
        Access access = Access.read(certificate());
        return new ClusterClient(
                access.endpoints(),
                new Patience(TIMEOUT, reason -> {}),
                () -> Optional.of(access),
                Optional.of(new LocalSocket(socket(), listener)));
    }

    private void assertDirect(String command) {
        assertThat(run(command)).as(output.toString()).isZero();
        assertThat(calls).containsExactlyInAnyOrderElementsOf(DIRECT);
    }

    /** Repeats the command while it falls back to TLS, as it does if a busy machine makes the socket slow. */
    private int runWithoutFallback(String command) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        int code;
        do {
            code = run(command);
        } while (code == 0
                && calls.stream().anyMatch(call -> call.endsWith("by operator over TLS"))
                && System.nanoTime() - deadline < 0);
        return code;
    }

    private int run(String command) {
        calls.clear();
        output.getBuffer().setLength(0);
        PrintWriter writer = new PrintWriter(output, true);
        String typed = command + " --timeout=" + TIMEOUT.toSeconds();
        return ClusterctlMain.run(environment, writer, writer, typed.split(" ", -1));
    }

    private List<String> pauses() {
        return calls.stream().filter(call -> call.contains(" Pause ")).toList();
    }

    /** Opens the socket of n1, whose agent expects n2 at the given address. */
    private void listen(String peer) {
        PeerChannels peers = new PeerChannels(
                new NodeId("n1"),
                () -> ClusterState.EMPTY,
                Map.of(new NodeId("n2"), peer),
                Runnable::run,
                n1.credentials.connections());
        opened.add(peers);
        n1.server.listenLocally(n1.credentials.socketGate(), new QueryForwarder(n1.address(), peers, () -> true));
    }

    private Path certificate() {
        return directory.resolve("n1/operator.pem");
    }

    private Path socket() {
        return directory.resolve("n1/operator.socket");
    }

    private UserPrincipal anotherUser() throws IOException {
        return directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("54321");
    }

    private final class Node extends ClusterServiceGrpc.ClusterServiceImplBase implements ServerInterceptor {
        private final String name;
        private final NodeCredentials credentials;
        private final ApiServer server;
        private final List<StreamObserver<VersionReply>> waiting = new ArrayList<>();

        Node(String name) throws Exception {
            this.name = name;
            Path secrets = directory.resolve("secrets");
            Path own = directory.resolve(name);
            NodeIdentity identity = NodeIdentity.open(
                    CertificateAuthority.read(secrets), "demo", name, List.of("node.demo.quorate"), own);
            credentials = new NodeCredentials(
                    new Caller("demo", Caller.Role.NODE, name), identity, secrets, own, true, () -> false);
            server = ApiServer.start(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                    "listen.api",
                    List.of(() -> ServerInterceptors.intercept(this, this)),
                    credentials.connections());
            opened.add(server);
        }

        String address() {
            return "127.0.0.1:" + server.port();
        }

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            boolean isTls = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null;
            calls.add(name + " " + call.getMethodDescriptor().getBareMethodName() + " by "
                    + CallerGate.caller().orElseThrow().name() + (isTls ? " over TLS" : " over the socket"));
            return next.startCall(call, headers);
        }

        @Override
        public void getStatus(GetStatusRequest request, StreamObserver<ClusterStatus> reply) {
            StatusSource source =
                    name.equals(coordinator) ? StatusSource.STATUS_SOURCE_QUORUM : StatusSource.STATUS_SOURCE_PARTIAL;
            reply.onNext(ClusterStatus.newBuilder().setSource(source).build());
            reply.onCompleted();
        }

        /** Answers at once, or if the node is slow, answers only the first call when the second one arrives. */
        @Override
        public synchronized void getVersion(GetVersionRequest request, StreamObserver<VersionReply> reply) {
            waiting.add(reply);
            if (!isSlow || waiting.size() > 1) {
                StreamObserver<VersionReply> first = waiting.remove(0);
                first.onNext(VersionReply.newBuilder().setNode(name).build());
                first.onCompleted();
            }
        }

        @Override
        public void switchover(SwitchoverRequest request, StreamObserver<SwitchoverProgress> reply) {
            PHASES.forEach(phase ->
                    reply.onNext(SwitchoverProgress.newBuilder().setPhase(phase).build()));
            reply.onError(Status.FAILED_PRECONDITION.withDescription(REFUSAL).asException());
        }

        @Override
        public void pause(PauseRequest request, StreamObserver<PauseReply> reply) {
            if (!name.equals(coordinator)) {
                Metadata hint = new Metadata();
                hint.put(
                        Metadata.Key.of("quorate-coordinator", Metadata.ASCII_STRING_MARSHALLER),
                        coordinator + " " + (name.equals("n1") ? n2 : n1).address());
                reply.onError(Status.FAILED_PRECONDITION.asException(hint));
                return;
            }
            calls.add("requested by " + RequestChecks.requestedBy(request.getRequestedBy()));
            if (stopsDuringPause && calls.contains("n1 Pause by operator over the socket")) {
                server.close();
                return;
            }
            reply.onNext(PauseReply.newBuilder()
                    .setPause(PauseState.newBuilder().setKind(PauseState.Kind.KIND_PAUSED))
                    .build());
            reply.onCompleted();
        }
    }
}
