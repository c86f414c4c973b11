package io.quorate.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.PoolServiceGrpc;
import io.quorate.proto.v1.RewindSourceServiceGrpc;
import io.quorate.proto.v1.StandbyImageServiceGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks what a node exposes to unauthenticated clients: only health checks, metrics and the related documents, where
 * these are enabled. {@code docs/secure/security.md} has the table for users.
 */
@ExtendWith(SharedCluster.class)
@Tag("security")
class StrangerIT {
    private static final String NODE = "n1";
    private static final String CLUSTER = "local";
    /** The default of {@code lease.duration}, which the files written by {@code up} use. */
    private static final Duration LEASE = Duration.ofSeconds(6);

    private static final int CONNECTIONS_PER_PORT = 200;
    /** No data, an incomplete TLS record, an HTTP/1 request, and a TLS record that exceeds the maximum length. */
    private static final List<byte[]> GARBAGE = List.of(
            new byte[0],
            new byte[] {0x16, 3, 1, 2, 0, 1},
            "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
            new byte[] {0x16, 3, 1, -1, -1, 1});

    private static final String KEY = "-----BEGIN PRIVATE KEY-----";
    private static final int SHORTEST_SECRET = 8;

    private static final String STATUS = ClusterServiceGrpc.getGetStatusMethod().getFullMethodName();

    /**
     * The expected responses. A request has two if they differ between a client without a certificate and a client with
     * the certificate of another cluster.
     */
    private static final String ANSWERS = """
                raft: curl http://
                  nothing
                raft: curl https://
                  nothing
                raft: gRPC in plaintext
                  nothing
                raft: gRPC
                  nothing
                api: curl http://
                  nothing
                api: curl https://
                  415 text/plain; charset=utf-8
                api: gRPC in plaintext
                  UNAUTHENTICATED n1 accepts only TLS connections: specify a client certificate file with --access, \
                or run the command on a node. \
                An agent needs the secrets of this cluster and must not set 'transport: plaintext'
                api: gRPC
                  UNAUTHENTICATED n1 requires a client certificate: specify a client certificate file with --access, \
                or run the command on a node
                  UNAUTHENTICATED the client certificate was not signed by this node's certificate authority \
                (...): all nodes of a cluster must use the same certificate authority
                http: curl, /liveness
                  200 application/json
                http: curl, /metrics
                  200 text/plain; version=0.0.4; charset=utf-8
                http: curl, /cluster
                  200 application/json
                http: curl, a switchover
                  405 text/plain; charset=utf-8
                postgresql: curl https://
                  nothing
                postgresql: psql as app
                  fe_sendauth: no password supplied
                postgresql: psql as postgres
                  fe_sendauth: no password supplied
                postgresql: psql as quorate_replication
                  fe_sendauth: no password supplied
                """;

    @Test
    void a_node_listens_on_four_ports(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        List<Long> pids = new ArrayList<>(cluster.processes(NODE).postgres());
        pids.addAll(cluster.guards(NODE).pids());
        pids.add(Long.parseLong(
                Files.readString(cluster.node(NODE).resolve("agent.pid")).strip()));

        assertThat(ListeningPorts.of(pids))
                .containsExactlyInAnyOrder(
                        cluster.postgresPort(NODE),
                        cluster.apiPort(NODE),
                        cluster.raftPort(NODE),
                        cluster.httpPort(NODE));
    }

    @Test
    void unauthenticated_clients_get_only_health_checks_and_metrics(Incident incident, @TempDir Path directory)
            throws Exception {
        List<UnauthenticatedClient> clients = List.of(
                UnauthenticatedClient.withoutCertificate(), UnauthenticatedClient.ofAnotherCluster(CLUSTER, directory));

        String table = requests(incident.cluster()).entrySet().stream()
                .map(request -> request.getKey() + "\n"
                        + clients.stream()
                                .map(request.getValue())
                                .distinct()
                                .map(answer -> "  " + answer + "\n")
                                .collect(Collectors.joining()))
                .collect(Collectors.joining());

        assertThat(table).isEqualTo(ANSWERS);
    }

    /** Covers all methods, including those that change the cluster and those that only agents call. */
    @Test
    void every_agent_method_rejects_an_unauthenticated_client(Incident incident) {
        int port = incident.cluster().apiPort(NODE);
        Set<String> answers = Stream.of(
                        ClusterServiceGrpc.getServiceDescriptor(),
                        PeerServiceGrpc.getServiceDescriptor(),
                        StandbyImageServiceGrpc.getServiceDescriptor(),
                        RewindSourceServiceGrpc.getServiceDescriptor(),
                        PoolServiceGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .map(MethodDescriptor::getFullMethodName)
                .map(method -> UnauthenticatedClient.withoutCertificate().grpc(port, method))
                .collect(Collectors.toSet());

        assertThat(answers).hasSize(1).first().asString().startsWith("UNAUTHENTICATED ");
    }

    @Test
    void many_unauthenticated_connections_do_not_prevent_lease_renewal(Incident incident)
            throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        String primary = incident.primary();
        List<Socket> connections = new ArrayList<>();
        try (InsertLoad load = incident.load()) {
            for (int port : List.of(cluster.raftPort(primary), cluster.apiPort(primary), cluster.httpPort(primary))) {
                for (int i = 0; i < CONNECTIONS_PER_PORT; i++) {
                    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
                    connections.add(socket);
                    socket.getOutputStream().write(GARBAGE.get(i % GARBAGE.size()));
                }
            }
            // A single missed renewal is harmless, so wait for a whole lease duration.
            incident.awaitDelay(LEASE.plusSeconds(1));
            incident.awaitRows("rows while the connections are open", load);
            assertThat(load.sessions()).as(load.lastFailure()).isEqualTo(1);
        } finally {
            for (Socket socket : connections) {
                socket.close();
            }
        }
        assertThat(cluster.awaitHealthy(Incident.STREAMS).epoch())
                .isEqualTo(incident.before().epoch());
    }

    @Test
    void no_log_contains_a_key_or_a_password(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        List<String> secrets = new ArrayList<>();
        for (String name : List.of("replication.password", "application.password", "authority.key")) {
            secrets.addAll(secretsIn(cluster.directory.resolve("secrets").resolve(name)));
        }
        for (String node : cluster.names()) {
            secrets.addAll(secretsIn(cluster.node(node).resolve("state/tls/operator.pem")));
            secrets.addAll(secretsIn(cluster.node(node).resolve("state/tls/node.pem")));
        }
        for (String node : cluster.names()) {
            for (String log : List.of("log/agent.log", "state/postgres/log/postgresql.log")) {
                String text = Files.readString(cluster.node(node).resolve(log), StandardCharsets.ISO_8859_1);
                assertThat(text).as(node + ", " + log).isNotEmpty();
                assertThat(secrets.stream().filter(text::contains).count())
                        .as("lines of secrets in " + node + ", " + log)
                        .isZero();
            }
        }
    }

    /** Returns the lines of the private key, which comes first in the file, or all lines if the file is not PEM. */
    private static List<String> secretsIn(Path file) throws IOException {
        String text = Files.readString(file);
        int key = text.indexOf(KEY);
        String secret = key < 0 ? text : text.substring(key + KEY.length(), text.indexOf("-----END", key));
        List<String> lines = secret.lines().filter(line -> !line.isBlank()).toList();
        assertThat(lines).as(file.toString()).isNotEmpty().allMatch(line -> line.length() > SHORTEST_SECRET);
        return lines;
    }

    private static Map<String, Function<UnauthenticatedClient, String>> requests(LocalCluster cluster) {
        String raft = "127.0.0.1:" + cluster.raftPort(NODE);
        String api = "127.0.0.1:" + cluster.apiPort(NODE);
        String http = "127.0.0.1:" + cluster.httpPort(NODE);
        int postgres = cluster.postgresPort(NODE);
        Map<String, Function<UnauthenticatedClient, String>> requests = new LinkedHashMap<>();
        requests.put("raft: curl http://", client -> client.curl("http://" + raft));
        requests.put("raft: curl https://", who -> who.curl("https://" + raft));
        requests.put("raft: gRPC in plaintext", who -> who.grpcInPlaintext(cluster.raftPort(NODE), STATUS));
        requests.put("raft: gRPC", who -> who.grpc(cluster.raftPort(NODE), STATUS));
        requests.put("api: curl http://", who -> who.curl("http://" + api));
        requests.put("api: curl https://", who -> who.curl("https://" + api));
        requests.put("api: gRPC in plaintext", who -> who.grpcInPlaintext(cluster.apiPort(NODE), STATUS));
        requests.put("api: gRPC", who -> who.grpc(cluster.apiPort(NODE), STATUS));
        requests.put("http: curl, /liveness", who -> who.curl("http://" + http + "/liveness"));
        requests.put("http: curl, /metrics", who -> who.curl("http://" + http + "/metrics"));
        requests.put("http: curl, /cluster", who -> who.curl("http://" + http + "/cluster"));
        requests.put("http: curl, a switchover", who -> who.curl("http://" + http + "/switchover", "-d", "{}"));
        requests.put("postgresql: curl https://", who -> who.curl("https://127.0.0.1:" + postgres));
        for (String role : List.of("app", "postgres", "quorate_replication")) {
            requests.put("postgresql: psql as " + role, who -> who.psql(postgres, role, "prefer"));
        }
        return requests;
    }
}
