package io.quorate.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.client.Access;
import io.quorate.client.PrimaryWatch;
import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Revokes client certificates and rotates the certificate authority as an operator would, while a client writes. */
@Tag("slow")
@Tag("security")
class AccessIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL = Duration.ofMillis(100);

    @Tag("extended")
    @Test
    void a_revocation_ends_open_streams_and_reaches_a_node_that_was_down() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of());
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            String primary = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
            Path alice = cluster.issueCertificate("n1", "alice");
            Path bob = cluster.issueCertificate("n2", "bob", "--viewer", "--days", "20");
            cluster.awaitThat(
                    "bob is listed", TIMEOUT, () -> access(cluster, "list").contains("bob"));
            assertThat(access(cluster, "list"))
                    .containsPattern("alice +operator +valid")
                    .containsPattern("bob +viewer +valid");
            ProgramRun check = cluster.run("clusterctl", "check", "access");
            assertThat(check.stdout()).contains("WARNING", "bob expires at");

            assertThat(cluster.run("clusterctl", "access", "revoke", "alice").stderr())
                    .contains("add --yes");
            try (PrimaryWatch stream = watch(alice)) {
                cluster.awaitThat(
                        "the stream is open", TIMEOUT, () -> !stream.next(POLL).isEmpty());
                // The stream must be polled meanwhile, because the agents also end one that falls silent.
                CompletableFuture<String> revocation =
                        CompletableFuture.supplyAsync(() -> access(cluster, "revoke", "alice", "--yes"));
                cluster.awaitThat(
                        "every agent has ended the stream and refuses a new one",
                        TIMEOUT,
                        () -> stream.next(POLL).isEmpty() && stream.refusal().isPresent());
                assertThat(revocation.get()).contains("on all nodes");
                assertThat(stream.refusal().orElseThrow()).contains("was revoked on");
            }
            assertThat(status(cluster, alice).stderr()).contains("the client certificate of alice was revoked");
            assertThat(status(cluster, cluster.issueCertificate("n3", "alice")).exitCode())
                    .isZero();
            assertUndisturbed(cluster, load);

            String absent = cluster.dataNamesExcept(primary).get(0);
            cluster.crash(absent, "host");
            ProgramRun partial = cluster.run("clusterctl", "access", "revoke", "bob", "--yes");
            assertThat(partial.exitCode()).as(partial.output()).isEqualTo(4);
            assertThat(partial.stdout()).contains(absent + " did not confirm");
            assertThat(cluster.run("clusterctl", "access", "rotate-ca", "--yes").stderr())
                    .contains("every member must take part", absent + ": the agent does not respond");
            cluster.start(absent);
            cluster.awaitHealthy(TIMEOUT);
            assertThat(status(cluster, bob, "--endpoints", "127.0.0.1:" + cluster.apiPort(absent))
                            .stderr())
                    .contains("the client certificate of bob was revoked");
            cluster.succeed("clusterctl", "check", "access");
        }
    }

    @Test
    void rotations_fail_no_statement_and_leave_a_cluster_that_can_fail_over_and_grow() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of());
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
                PrimaryWatch follower = watch(cluster.node("n1").resolve("state/tls/operator.pem"))) {
            ClusterStatus before = cluster.awaitHealthy(TIMEOUT);
            Path authority = cluster.directory.resolve("secrets/authority.pem");
            Path original = Files.copy(authority, cluster.node("n1").resolve("original.pem"));
            Path earlier = cluster.issueCertificate("n1", "alice");
            assertThat(access(cluster, "rotate-ca", "--dry-run")).contains("Nothing was changed");
            assertThat(authority).hasSameTextualContentAs(original);

            assertThat(access(cluster, "rotate-ca", "--prepare")).contains("all nodes trust the new");
            Path both = Files.copy(authority, cluster.node("n1").resolve("both.pem"));
            Path later = cluster.issueCertificate("n2", "bob");
            String standby =
                    cluster.dataNamesExcept(before.primary().orElseThrow()).get(0);
            AgentLog log = AgentLog.of(cluster.node(standby));
            cluster.restartAgent(standby);
            cluster.awaitThat("the new agent runs", TIMEOUT, log::isRunning);
            cluster.awaitHealthy(TIMEOUT);
            assertThat(status(cluster, earlier).exitCode()).isZero();
            assertThat(status(cluster, later).exitCode()).isZero();
            verifyServer(cluster, "n1", both);

            ProgramRun rotation = cluster.succeed("clusterctl", "access", "rotate-ca", "--yes");
            assertThat(rotation.stderr()).contains("will stop working: alice\n");
            assertThat(status(cluster, earlier).stderr()).contains("is not a node of the cluster");
            assertThat(access(cluster, "list", "--access", later.toString()))
                    .contains("bob")
                    .doesNotContain("alice");
            awaitServersVerifiedBy(cluster, authority);
            verifyServer(cluster, "n1", both);
            assertThatThrownBy(() -> verifyServer(cluster, "n1", original)).isInstanceOf(SQLException.class);

            cluster.succeed("clusterctl", "policy", "set", "eager_failover=true", "--yes");
            assertThat(access(cluster, "rotate-ca", "--yes")).contains("now uses only");
            awaitServersVerifiedBy(cluster, authority);
            // The Raft port closes the connections of the previous authority within 10 s.
            assertThat(cluster.isWithin(Duration.ofSeconds(15), now -> load.sessions() > 1))
                    .isFalse();
            assertUndisturbed(cluster, load);
            assertThat(cluster.awaitHealthy(TIMEOUT).epoch()).isEqualTo(before.epoch());
            cluster.awaitThat(
                    "the follower uses the new file",
                    TIMEOUT,
                    () -> !follower.next(POLL).isEmpty());

            cluster.crash(before.primary().orElseThrow(), "host");
            awaitWrites(cluster, load);
            cluster.start(before.primary().orElseThrow());
            String added = cluster.succeed("join").stdout().strip();
            cluster.await("the new node streams", TIMEOUT, now -> now.isStreaming(added));
        }
    }

    private static PrimaryWatch watch(Path file) throws IOException {
        Access access = Access.read(file);
        return new PrimaryWatch(access.endpoints(), Optional.of(access), System.out::println);
    }

    private static void awaitServersVerifiedBy(LocalCluster cluster, Path authority) {
        for (String node : cluster.names()) {
            cluster.awaitThat("PostgreSQL on " + node + " has its new certificate", TIMEOUT, () -> {
                try {
                    verifyServer(cluster, node, authority);
                    return true;
                } catch (SQLException notYet) {
                    return false;
                }
            });
        }
    }

    private static void verifyServer(LocalCluster cluster, String node, Path authority) throws SQLException {
        try (Connection connection = DriverManager.getConnection(
                cluster.jdbcUrlOf(node, TIMEOUT) + "&sslmode=verify-ca&sslrootcert=" + authority)) {
            assertThat(connection.isValid(0)).isTrue();
        }
    }

    private static void assertUndisturbed(LocalCluster cluster, InsertLoad load) {
        awaitWrites(cluster, load);
        assertThat(load.lastFailure()).isEqualTo("none");
        assertThat(load.sessions()).isOne();
    }

    private static void awaitWrites(LocalCluster cluster, InsertLoad load) {
        int before = load.count();
        cluster.awaitThat("the client writes", TIMEOUT, () -> load.count() > before + 5);
    }

    private static ProgramRun status(LocalCluster cluster, Path certificate, String... options) {
        return cluster.run("clusterctl", concat(List.of("status", "--access", certificate.toString()), options));
    }

    private static String access(LocalCluster cluster, String... arguments) {
        ProgramRun run = cluster.succeed("clusterctl", concat(List.of("access"), arguments));
        System.out.println(run.output());
        return run.stdout();
    }

    private static String[] concat(List<String> first, String... rest) {
        return Stream.concat(first.stream(), Stream.of(rest)).toArray(String[]::new);
    }
}
