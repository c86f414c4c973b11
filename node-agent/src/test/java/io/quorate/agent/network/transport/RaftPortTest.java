package io.quorate.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.Caller.Role;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.consensus.ratis.RaftDirectory;
import io.quorate.consensus.ratis.RaftVoter;
import io.quorate.consensus.ratis.RatisClusterLog;
import io.quorate.consensus.ratis.RatisSettings;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which clients the Raft port accepts, with real sockets, real certificates and Ratis. */
@Tag("lengthy")
class RaftPortTest {
    /** The HTTP/2 connection preface with an empty SETTINGS frame. A server responds with its own settings. */
    private static final byte[] HTTP2_PREFACE =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.ISO_8859_1);

    private static final int SILENCE_MILLIS = 20_000;
    private static final int SHORT_MILLIS = 5_000;

    @TempDir
    private Path directory;

    private final int port = FreePorts.next();
    private final AtomicBoolean acceptsPlaintext = new AtomicBoolean();
    private Path secrets = Path.of("");
    private RatisClusterLog log;
    private NodeIdentity identity;

    @BeforeEach
    void listen() throws Exception {
        secrets = newAuthority("secrets");
        NodeId self = new NodeId("n1");
        identity = node(secrets, "demo", "n1");
        AgentTransport transport = AgentTransport.tls(identity, "n1", true, acceptsPlaintext::get);
        new RaftDirectory(directory.resolve("raft"), "demo", "").initialize();
        log = RatisClusterLog.open(RatisSettings.of(
                        "demo",
                        self,
                        1,
                        directory.resolve("raft"),
                        "127.0.0.1",
                        port,
                        List.of(new RaftVoter(self, 1, "127.0.0.1:" + port)))
                .withTls(transport.raftTls()));
    }

    @AfterEach
    void tearDown() {
        log.close();
    }

    @Test
    void only_nodes_of_the_cluster_are_accepted() throws Exception {
        Path others = newAuthority("others");

        assertThat(answers(of(node(secrets, "demo", "n2")))).as("a node").isTrue();
        assertThat(answers(of(new TestCertificateAuthority(directory).nodeWithExpiredCertificate("n2"))))
                .as("a node with an expired certificate")
                .isTrue();
        assertThat(answers(of(node(secrets, "test", "n2"))))
                .as("a node of another cluster")
                .isFalse();
        assertThat(answers(of(node(others, "demo", "n2"))))
                .as("a node with a certificate from another CA")
                .isFalse();
        assertThat(answers(of(Role.OPERATOR))).as("an operator").isFalse();
        assertThat(answers(of(Role.VIEWER))).as("a viewer").isFalse();
        assertThat(answers(builder().build())).as("without a certificate").isFalse();
        assertThat(isAnswered(plaintext())).as("plaintext").isFalse();
    }

    @Test
    void a_refused_certificate_is_refused_again_when_its_session_would_be_resumed() throws Exception {
        SSLContext viewer = of(Role.VIEWER);

        for (int i = 0; i < 3; i++) {
            assertThat(answers(viewer)).isFalse();
        }
    }

    @Test
    void a_node_of_a_retired_authority_can_neither_stay_connected_nor_resume_its_session() throws Exception {
        SSLContext retired = of(node(secrets, "demo", "n2"));
        try (Socket early = connect(retired)) {
            assertThat(isAnswered(early)).isTrue();
            openStream(early);

            identity.reload(CertificateAuthority.read(newAuthority("next")));

            assertThat(answers(retired)).isFalse();
            assertThat(isClosedByServer(early, new byte[0], SILENCE_MILLIS)).isTrue();
        }
    }

    @Test
    void plaintext_connections_are_closed_once_every_agent_uses_tls() throws Exception {
        acceptsPlaintext.set(true);
        try (Socket early = plaintext()) {
            assertThat(isAnswered(early)).isTrue();
            openStream(early);

            acceptsPlaintext.set(false);

            assertThat(isClosedByServer(early, new byte[0], SILENCE_MILLIS)).isTrue();
        }
    }

    @Test
    void garbage_and_idle_connections_do_not_block_nodes() throws Exception {
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) {
                silent.add(plaintext());
                if (i % 2 == 0) {
                    // An incomplete TLS record.
                    silent.get(i).getOutputStream().write(new byte[] {0x16, 3, 1, 2, 0, 1});
                }
            }
            // The port allows 50 unauthenticated connections. The oldest was closed because of that limit, before the
            // 10 s idle timeout.
            assertThat(isClosedByServer(silent.get(0), new byte[0], SHORT_MILLIS))
                    .isTrue();
            for (String garbage :
                    List.of("GET / HTTP/1.1\r\n\r\n", "\u0016\u007f\u007f\u007f\u007f\0\0\0", "\0\0\0\0")) {
                try (Socket socket = plaintext()) {
                    assertThat(isClosedByServer(socket, garbage.getBytes(StandardCharsets.ISO_8859_1), SILENCE_MILLIS))
                            .as(garbage)
                            .isTrue();
                }
            }

            assertThat(answers(of(node(secrets, "demo", "n2")))).as("a node").isTrue();
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    /** Native code would have to be extracted to /tmp, which is mounted noexec on many machines. */
    @Test
    void tls_needs_no_native_code() throws Exception {
        assertThat(answers(of(node(secrets, "demo", "n2")))).isTrue();

        assertThat(Files.readString(Path.of("/proc/self/maps")))
                .contains("libjvm")
                .doesNotContain("tcnative");
    }

    /** Returns true if the server closes the connection, regardless of what it sends first. */
    private static boolean isClosedByServer(Socket socket, byte[] sent, int millis) throws IOException {
        socket.setSoTimeout(millis);
        try {
            socket.getOutputStream().write(sent);
            socket.getInputStream().readAllBytes();
            return true;
        } catch (SocketTimeoutException stillOpen) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }

    private boolean answers(SSLContext context) throws IOException {
        try (Socket socket = connect(context)) {
            return isAnswered(socket);
        }
    }

    /** Starts the stream on which a Raft leader sends entries. A graceful close of the connection would wait for it. */
    private static void openStream(Socket socket) throws IOException {
        StringBuilder block = new StringBuilder();
        for (String header : List.of(
                ":method POST",
                ":scheme https",
                ":authority n1",
                ":path /ratis.grpc.RaftServerProtocolService/appendEntries",
                "content-type application/grpc",
                "te trailers")) {
            // HPACK: a literal field, with the length before its name and before its value.
            block.append('\0');
            for (String text : header.split(" ", 2)) {
                block.append((char) text.length()).append(text);
            }
        }
        String headersFrame = "\0\0" + (char) block.length() + "\1\4\0\0\0\1" + block;
        socket.getOutputStream().write(headersFrame.getBytes(StandardCharsets.ISO_8859_1));
    }

    private Socket connect(SSLContext context) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        parameters.setProtocols(new String[] {"TLSv1.3"});
        socket.setSSLParameters(parameters);
        return socket;
    }

    private boolean answers(SslContext context) throws IOException {
        return answers(((JdkSslContext) context).context());
    }

    private Socket plaintext() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), port);
    }

    private static boolean isAnswered(Socket socket) throws IOException {
        socket.setSoTimeout(SILENCE_MILLIS);
        try {
            socket.getOutputStream().write(HTTP2_PREFACE);
            return socket.getInputStream().read() != -1;
        } catch (SocketTimeoutException e) {
            throw new AssertionError("the server neither responded nor closed the connection", e);
        } catch (IOException ended) {
            return false;
        }
    }

    private SSLContext of(NodeIdentity node) throws Exception {
        return ((JdkSslContext) builder().keyManager(node.key()).build()).context();
    }

    private SSLContext of(Role role) throws Exception {
        String text = ClientCertificateFile.of(
                CertificateAuthority.read(secrets),
                new Caller("demo", role, "alice"),
                ClientCertificateFile.NO_EXPIRY,
                List.of());
        File file = Files.writeString(directory.resolve(role + ".pem"), text).toFile();
        return ((JdkSslContext) builder().keyManager(file, file).build()).context();
    }

    private SslContextBuilder builder() {
        return SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(secrets.resolve(CertificateAuthority.CERTIFICATES).toFile());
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
                List.of(),
                directory.resolve(name + "-" + cluster + "-" + authority.getFileName()));
    }
}
