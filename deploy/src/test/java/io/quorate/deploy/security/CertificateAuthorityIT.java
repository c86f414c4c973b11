package io.quorate.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies that only the cluster's certificate authority determines which peers are nodes. Neither a node's remembered
 * member list nor the passwords do.
 */
@Tag("slow")
@Tag("security")
class CertificateAuthorityIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> PASSWORDS = List.of("replication.password", "application.password");
    private static final String FILE = "quorate-agent.yaml";

    @Tag("extended")
    @Test
    void a_node_comes_back_after_all_others_were_replaced() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String absent = incident.standbys().get(0);
            cluster.crash(absent, "host");
            // A majority must survive the loss of any node.
            List<String> newcomers = List.of(join(cluster), join(cluster), join(cluster));
            cluster.await(
                    "the new ones stream", TIMEOUT, now -> newcomers.stream().allMatch(now::isStreaming));
            cluster.leave(incident.standbys().get(1));
            cluster.leave(incident.primary());
            assertThat(cluster.status().primary())
                    .hasValueSatisfying(primary -> assertThat(newcomers).contains(primary));

            cluster.start(absent);
            ClusterStatus whole = cluster.awaitHealthy(newcomers.size(), TIMEOUT);
            cluster.succeed("psql", whole.primary().orElseThrow(), "-c", "CREATE TABLE written_by_new_nodes (id int)");
            cluster.awaitThat(
                    absent + " has what the new nodes write",
                    TIMEOUT,
                    () -> cluster.succeed("psql", absent, "-XAtc", "SELECT to_regclass('written_by_new_nodes')")
                            .stdout()
                            .strip()
                            .equals("written_by_new_nodes"));
        }
    }

    @Test
    void a_node_with_another_ca_is_reported_and_the_others_keep_writing() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String node = incident.standbys().get(0);
            Path file = cluster.node(node).resolve(FILE);
            String own = Files.readString(file);
            try (InsertLoad load = incident.load()) {
                incident.awaitRows("rows before", load);
                Path secrets = otherSecrets(cluster, node);
                Files.writeString(
                        file, own.replace(cluster.directory.resolve("secrets").toString(), secrets.toString()));
                cluster.restartAgent(node);

                cluster.awaitThat(
                        "the other nodes report why they cannot connect to " + node,
                        TIMEOUT,
                        () -> cluster.status().problems().stream()
                                .anyMatch(problem -> problem.contains("cannot communicate with the agent of " + node)
                                        && problem.contains("certificate authority")));
                incident.awaitRows("rows of the others", load);

                Files.writeString(file, own);
                cluster.restartAgent(node);
                cluster.awaitHealthy(TIMEOUT);
                assertThat(load.sessions()).as(load.lastFailure()).isEqualTo(1);
            }
            assertThat(cluster.status().epoch()).isEqualTo(incident.before().epoch());
        }
    }

    /** Adds a node and returns its name. */
    private static String join(LocalCluster cluster) {
        return cluster.succeed("join").stdout().strip();
    }

    /** Creates a secrets directory with the cluster's passwords but a different certificate authority. */
    private static Path otherSecrets(LocalCluster cluster, String node) {
        Path own = cluster.directory.resolve("secrets");
        Path other = cluster.node(node).resolve("other-secrets");
        runAsServer(cluster.directory.resolve("dist/bin/quorate-agent"), "secrets", "--directory", other);
        for (String password : PASSWORDS) {
            runAsServer("cp", own.resolve(password), other.resolve(password));
        }
        return other;
    }

    private static void runAsServer(Object... command) {
        ProgramRun run = ProgramRun.of(
                Map.of("JAVA_HOME", System.getProperty("java.home", "")),
                TIMEOUT,
                ServerAccount.command(Stream.of(command).map(Object::toString).toList()));
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}
