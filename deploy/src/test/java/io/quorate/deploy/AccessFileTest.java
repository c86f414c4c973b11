package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.Caller.Role;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.client.Access;
import io.quorate.client.ClusterClient;
import io.quorate.client.Endpoint;
import io.quorate.client.Outcome;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetStatusRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the client certificate file, which agents write and clusterctl reads. The two programs share no code, so they
 * must agree on the format.
 */
class AccessFileTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir
    private Path directory;

    private Path secrets = Path.of("");

    @BeforeEach
    void createCertificateAuthority() throws IOException {
        secrets = Files.createDirectory(directory.resolve("secrets"));
        CertificateAuthority.create(secrets);
    }

    @Test
    void the_file_works_only_with_the_agents_of_its_own_cluster() throws Exception {
        try (ApiServer demo = agent("demo", tls("demo"));
                ApiServer test = agent("test", tls("test"));
                ApiServer old = agent("old", AgentTransport.plaintext())) {
            Access access = Access.read(write("alice.pem", text("demo", endpoint(demo))));

            assertThat(access.endpoints()).containsExactly(endpoint(demo));
            assertThat(status(access, endpoint(demo))).isEqualTo("demo");
            assertThat(status(access, endpoint(test))).contains("is not a node of the cluster");
            assertThat(status(access, endpoint(old))).contains("does not use TLS", "--access none");
        }
    }

    @Test
    void reads_a_file_with_crlf_line_endings_and_extra_text() throws Exception {
        Endpoint somewhere = new Endpoint("10.0.0.1", 7401);
        String text = "Alice's, of the B\u00fcro\n" + text("demo", somewhere).replace("\n", "\r\n");

        Access access = Access.read(write("alice.pem", text));

        assertThat(access.cluster()).isEqualTo("demo");
        assertThat(access.endpoints()).containsExactly(somewhere);
    }

    @Test
    void rejects_an_unrelated_or_damaged_file_and_names_it() throws Exception {
        String intact = text("demo", new Endpoint("10.0.0.1", 7401));

        assertThatThrownBy(() -> Access.read(write("notes.txt", "to do\n")))
                .hasMessageEndingWith(
                        "notes.txt does not name a cluster: expected a client certificate file created by 'quorate-agent access NAME'");
        assertThatThrownBy(() -> Access.read(write("cut.pem", intact.substring(0, intact.length() / 2))))
                .hasMessageContaining("cut.pem is corrupt (it contains ");
    }

    /** Otherwise a user with read-only access could pose as a node and receive the commands of operators. */
    @Test
    void a_user_certificate_is_not_accepted_as_a_node_certificate() throws Exception {
        Access viewer = Access.read(write("node.demo.quorate.pem", text("node.demo.quorate", "demo", List.of())));
        Access alice = Access.read(write("alice.pem", text("alice", "demo", List.of())));
        try (SSLServerSocket impostor = (SSLServerSocket)
                viewer.context().getServerSocketFactory().createServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            CompletableFuture<Optional<IOException>> server = CompletableFuture.supplyAsync(() -> acceptOnce(impostor));

            assertThat(status(alice, new Endpoint("127.0.0.1", impostor.getLocalPort())))
                    .contains("is not a node of the cluster", "presented a user certificate");
            assertThat(server.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
                    .as("the client aborted the handshake")
                    .isPresent();
        }
    }

    /** Accepts one connection and returns the error of its handshake, if any. */
    private static Optional<IOException> acceptOnce(SSLServerSocket socket) {
        try (SSLSocket accepted = (SSLSocket) socket.accept()) {
            accepted.startHandshake();
            return Optional.empty();
        } catch (IOException refused) {
            return Optional.of(refused);
        }
    }

    private AgentTransport tls(String cluster) throws Exception {
        NodeIdentity node = NodeIdentity.open(
                CertificateAuthority.read(secrets),
                cluster,
                "n1",
                List.of("node." + cluster + ".quorate"),
                directory.resolve(cluster));
        return AgentTransport.tls(node, "n1", true, () -> false);
    }

    private static ApiServer agent(String cluster, AgentTransport transport) throws Exception {
        return ApiServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "listen.api",
                List.of(new Service(cluster)),
                transport);
    }

    private static Endpoint endpoint(ApiServer agent) {
        return new Endpoint(InetAddress.getLoopbackAddress().getHostAddress(), agent.port());
    }

    private String text(String cluster, Endpoint endpoint) throws Exception {
        return text("alice", cluster, List.of(endpoint.toString()));
    }

    private String text(String name, String cluster, List<String> endpoints) throws Exception {
        return ClientCertificateFile.of(
                CertificateAuthority.read(secrets),
                new Caller(cluster, Role.VIEWER, name),
                Instant.now().plus(Duration.ofDays(1)),
                endpoints);
    }

    private Path write(String name, String text) throws IOException {
        return Files.write(directory.resolve(name), text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Returns the name of the cluster, or the reason why the request failed. */
    private static String status(Access access, Endpoint endpoint) {
        try (ClusterClient client = new ClusterClient(List.of(endpoint), access)) {
            Outcome<ClusterStatus> outcome = client.status(TIMEOUT);
            return outcome instanceof Outcome.Done<ClusterStatus> done
                    ? done.value().getCluster()
                    : outcome.toString();
        }
    }

    private static final class Service extends ClusterServiceGrpc.ClusterServiceImplBase {
        private final String cluster;

        Service(String cluster) {
            this.cluster = cluster;
        }

        @Override
        public void getStatus(GetStatusRequest request, StreamObserver<ClusterStatus> reply) {
            reply.onNext(ClusterStatus.newBuilder().setCluster(cluster).build());
            reply.onCompleted();
        }
    }
}
