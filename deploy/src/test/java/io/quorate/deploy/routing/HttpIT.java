package io.quorate.deploy.routing;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.consensus.needs.Requires;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.deploy.harness.ExternalProgram;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.Routes;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests real agents with the real HAProxy and Prometheus, using the configurations that Quorate provides. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
@Tag("routing")
@Requires(tools = {"haproxy", "prometheus"})
class HttpIT {
    private static final Path DEPLOY = LocalCluster.SCRIPTS.resolveSibling(".").normalize();
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    /** Allows for a few health checks, 1 to 3 s apart, on a busy machine. */
    private static final Duration DETECTION_TIMEOUT = Duration.ofSeconds(40);

    private static final String SAME_SESSION = "SELECT pg_backend_pid()";
    private static final int TURNS = 6;
    private static final int FAILOVERS = 3;
    private static final String PRIMARY = "f";
    private static final String STANDBY = "t";

    @TempDir
    Path directory;

    @Test
    void clients_of_haproxy_follow_three_failovers_and_a_switchover(Incident incident)
            throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        int writes = FreePorts.next();
        int reads = FreePorts.next();
        Path file = Routes.configureHaproxy(cluster, directory, writes, reads);
        try (ExternalProgram haproxy =
                ExternalProgram.start("haproxy", directory, List.of("-db", "-f", file.toString()))) {
            awaitRole(haproxy, cluster, writes, PRIMARY);
            awaitRole(haproxy, cluster, reads, STANDBY);
            for (int turn = 1; turn <= FAILOVERS; turn++) {
                failOver(Incident.in(cluster, incident.figures()), writes, "through_haproxy_" + turn);
                awaitRole(haproxy, cluster, writes, PRIMARY);
            }
            Incident next = Incident.in(cluster, incident.figures());
            try (InsertLoad load = InsertLoad.start(cluster.jdbcUrlAt(writes, TIMEOUT), "through_haproxy_at_last")) {
                long start = System.nanoTime();
                cluster.succeed("clusterctl", "switchover", "--yes");
                next.awaitSuccessor(load);
                next.report("switchover, clients of HAProxy", load, next.awaitStreaming(next.primary(), start));
            }
            awaitRole(haproxy, cluster, reads, STANDBY);
        }
    }

    /**
     * This covers both the agent that exits and the one that restarts, which does not know at once whether its lease is
     * valid.
     */
    @Test
    void no_session_is_cut_when_the_primarys_agent_restarts(Incident incident) throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        String primary = incident.primary();
        int writes = FreePorts.next();
        Path file = Routes.configureHaproxy(cluster, directory, writes, FreePorts.next());
        cluster.succeed("clusterctl", "pause");
        try (ExternalProgram haproxy =
                        ExternalProgram.start("haproxy", directory, List.of("-db", "-f", file.toString()));
                ServerProbe session = new ServerProbe(cluster.jdbcUrlAt(writes, TIMEOUT))) {
            awaitRole(haproxy, cluster, writes, PRIMARY);
            String process = session.value(SAME_SESSION);

            cluster.crash(primary, "agent");
            awaitOutput(haproxy, "Server agents/" + primary + " is DOWN");
            awaitRole(haproxy, cluster, writes, PRIMARY);
            cluster.start(primary);
            awaitOutput(haproxy, "Server agents/" + primary + " is UP");

            assertThat(session.value(SAME_SESSION)).isEqualTo(process);
            assertThat(haproxy.describe()).doesNotContain("Server primary/" + primary + " is DOWN");
        } finally {
            cluster.succeed("clusterctl", "resume");
        }
    }

    @Test
    void reads_avoid_a_delayed_standby_and_fall_back_to_the_primary(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        List<String> standbys = cluster.dataNamesExcept(incident.primary());
        Path settings = cluster.node(standbys.get(0)).resolve("state/postgresql.user.conf");
        String original = Files.readString(settings);
        int reads = FreePorts.next();
        Path file = Routes.configureHaproxy(cluster, directory, FreePorts.next(), reads, "--fallback-to-primary");
        try (ExternalProgram haproxy =
                ExternalProgram.start("haproxy", directory, List.of("-db", "-f", file.toString()))) {
            awaitRole(haproxy, cluster, reads, STANDBY);
            Files.writeString(settings, original + "recovery_min_apply_delay = '1h'\n");
            cluster.succeed("clusterctl", "reload", standbys.get(0));
            cluster.crash(standbys.get(1), "host");
            awaitRole(haproxy, cluster, reads, PRIMARY);
            cluster.start(standbys.get(1));
            awaitRole(haproxy, cluster, reads, STANDBY);
        } finally {
            Files.writeString(settings, original);
            cluster.succeed("clusterctl", "reload", standbys.get(0));
        }
    }

    private static void awaitOutput(ExternalProgram haproxy, String text) {
        Waiting.until(
                "HAProxy logs: " + text,
                DETECTION_TIMEOUT,
                () -> haproxy.describe().contains(text),
                haproxy::describe);
    }

    private static void failOver(Incident incident, int port, String table) throws SQLException {
        LocalCluster cluster = incident.cluster();
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrlAt(port, TIMEOUT), table)) {
            cluster.crash(incident.primary(), "host");
            incident.awaitSuccessor(load);
            Duration rejoin = incident.start(incident.primary());
            incident.report("host killed, clients of HAProxy", load, rejoin);
        }
    }

    @Test
    void prometheus_scrapes_all_agents_and_sees_one_primary(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        int port = FreePorts.next();
        Path file = configurePrometheus(cluster);
        try (ExternalProgram prometheus = startPrometheus(file, port)) {
            Waiting.until(
                    "Prometheus has scraped three agents",
                    DETECTION_TIMEOUT,
                    () -> query(port, "sum(up{job=\"quorate\"})").equals("3"),
                    prometheus::describe);
            assertThat(query(port, "sum(quorate_is_primary)")).isEqualTo("1");
            assertThat(query(port, "quorate_is_primary{node=\"" + incident.primary() + "\"}"))
                    .isEqualTo("1");
            assertThat(query(port, "sum(patroni_replica)")).isEqualTo("2");
            assertThat(query(port, "min(quorate_members_reachable)")).isEqualTo("3");
            assertThat(Double.parseDouble(query(port, "max(quorate_lease_remaining_seconds)")))
                    .isPositive();
        }
    }

    /** Uses the lines from secure/certificates.md, and the node's own certificate. */
    @Test
    void a_node_runs_while_its_port_is_busy_and_then_serves_haproxy_and_prometheus_over_https() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(1, Map.of("QUORATE_HTTP_TLS", "true"))) {
            int https = cluster.httpPort("n1");
            cluster.crash("n1", "host");
            try (ServerSocket patroni = new ServerSocket(https, 1, InetAddress.getLoopbackAddress())) {
                cluster.start("n1");
                cluster.awaitHealthy(DETECTION_TIMEOUT.multipliedBy(3));
                assertThat(cluster.succeed("clusterctl", "status").toString())
                        .contains("could not listen on 127.0.0.1:" + patroni.getLocalPort());
            }
            cluster.awaitThat(
                    "the agent has its port",
                    DETECTION_TIMEOUT,
                    () -> cluster.run("clusterctl", "haproxy").exitCode() == 0);
            Path authority = cluster.node("n1").resolveSibling("secrets/authority.pem");
            int writes = FreePorts.next();
            int queries = FreePorts.next();
            Path balancer = Routes.configureHaproxy(cluster, directory, writes, FreePorts.next());
            Path scraper = Files.writeString(directory.resolve("prometheus.yml"), """
                    scrape_configs:
                      - job_name: quorate
                        scrape_interval: 2s
                        scheme: https
                        tls_config: {ca_file: "%s"}
                        static_configs: [{targets: ["127.0.0.1:%d"]}]
                    """.formatted(authority, https));
            try (ExternalProgram haproxy =
                            ExternalProgram.start("haproxy", directory, List.of("-db", "-f", balancer.toString()));
                    ExternalProgram prometheus = startPrometheus(scraper, queries)) {
                Waiting.until(
                        "Prometheus has scraped the primary",
                        DETECTION_TIMEOUT,
                        () -> query(queries, "quorate_is_primary").equals("1"),
                        prometheus::describe);
                awaitRole(haproxy, cluster, writes, PRIMARY);
                assertThat(haproxy.describe()).as("the check over HTTPS").doesNotContain("agents/n1 is DOWN");
            }
        }
    }

    private ExternalProgram startPrometheus(Path file, int port) throws IOException {
        return ExternalProgram.start(
                "prometheus",
                directory,
                List.of(
                        "--config.file=" + file,
                        "--storage.tsdb.path=" + directory.resolve("data"),
                        "--web.listen-address=127.0.0.1:" + port));
    }

    /** Copies the configuration file and changes only the addresses. */
    private Path configurePrometheus(LocalCluster cluster) throws IOException {
        String text = Files.readString(DEPLOY.resolve("prometheus.yml"));
        for (String node : cluster.names()) {
            text = text.replace("127.0.0.1:584" + node.substring(1), "127.0.0.1:" + cluster.httpPort(node));
        }
        return Files.writeString(directory.resolve("prometheus.yml"), text);
    }

    /**
     * Waits until the port leads only to servers with the given role. HAProxy uses round robin, so consecutive
     * connections reach every server that it considers healthy.
     */
    private static void awaitRole(ExternalProgram haproxy, LocalCluster cluster, int port, String isInRecovery) {
        Waiting.until(
                "port " + port + " of HAProxy leads only to servers with pg_is_in_recovery() = " + isInRecovery,
                DETECTION_TIMEOUT,
                () -> IntStream.range(0, TURNS).allMatch(turn -> isInRecovery.equals(isInRecovery(cluster, port))),
                () -> haproxy.describe() + cluster.describe());
    }

    /** Returns the result of pg_is_in_recovery(), or an empty string if no server is behind the port. */
    private static String isInRecovery(LocalCluster cluster, int port) {
        try (ServerProbe probe = new ServerProbe(cluster.jdbcUrlAt(port, TIMEOUT))) {
            return String.valueOf(probe.value("SELECT pg_is_in_recovery()"));
        } catch (SQLException noServer) {
            return "";
        }
    }

    /** Returns the value of the first series, or an empty string if there is none or Prometheus does not answer. */
    private static String query(int port, String expression) {
        String parameter = URLEncoder.encode(expression, StandardCharsets.UTF_8);
        URI uri = URI.create("http://127.0.0.1:" + port + "/api/v1/query?query=" + parameter);
        try {
            String answer = HttpClient.newHttpClient()
                    .send(HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString())
                    .body();
            JsonNode result = new ObjectMapper().readTree(answer).path("data").path("result");
            return result.path(0).path("value").path(1).asText();
        } catch (IOException notYet) {
            return "";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }
}
