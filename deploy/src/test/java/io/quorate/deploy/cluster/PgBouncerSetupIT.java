package io.quorate.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.IdentityException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests {@code clusterctl pgbouncer setup} with the installed PgBouncer, and what the controller then maintains by itself. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
class PgBouncerSetupIT {
    @Test
    void a_failed_check_changes_nothing_and_a_second_run_keeps_the_changes_of_the_user(Incident incident)
            throws IOException, IdentityException {
        LocalCluster cluster = incident.cluster();
        String operator = expiringCertificate(cluster, Caller.Role.OPERATOR);
        cluster.succeed("psql", incident.primary(), "-c", "CREATE ROLE \"a \"\"b\" LOGIN PASSWORD 'p\"; \\ $x'");
        try (FollowedPool pool = new FollowedPool(cluster)) {
            assertThat(pool.setUp(operator, "app", "wrong").output())
                    .contains("exit code 1", "password authentication failed");
            assertThat(pool.setUp(expiringCertificate(cluster, Caller.Role.VIEWER), "app", pool.password)
                            .output())
                    .contains("exit code 1", "requires the operator role");
            assertThat(pool.home).isEmptyDirectory();
            Path settings = Files.writeString(pool.home.resolve("pgbouncer.ini"), "[databases]\nshop =\n");
            assertThat(pool.setUp(operator, "app", pool.password).output())
                    .contains("exit code 1", "already defines databases");
            Files.delete(settings);

            assertThat(pool.setUp(operator, "app", pool.password).checkedOutput())
                    .contains("reached the primary");
            Files.writeString(
                    settings, Files.readString(settings).replace("max_client_conn = 900", "max_client_conn = 55"));
            assertThat(pool.setUp(operator, "a \"b", "p\"; \\ $x").checkedOutput())
                    .contains("postgresql://a%20%22b@localhost");

            assertThat(settings).content().contains("max_client_conn = 55");
            assertThat(pool.home.resolve("userlist.txt")).content().hasLineCount(2);

            Files.writeString(pool.home.resolve("databases.ini.agents"), "127.0.0.1:1\n127.0.0.1:1\n");
            assertThat(pool.setUp(operator, "app", pool.password).output())
                    .contains("exit code 1", "for a second pool");
        }
    }

    @Test
    void the_controller_renews_its_certificate_and_restarts_without_its_configured_agent(Incident incident)
            throws IOException, IdentityException {
        LocalCluster cluster = incident.cluster();
        try (FollowedPool pool = new FollowedPool(cluster)) {
            String certificate = expiringCertificate(cluster, Caller.Role.OPERATOR);
            pool.setUp(certificate, "app", pool.password).checkedOutput();
            awaitAccessCheck(cluster, "pool1 expires");

            try (ExternalProgram controller = pool.startFollower()) {
                pool.startPgBouncer(controller);
                pool.awaitOutput(controller, "renewed the client certificate");
                awaitAccessCheck(cluster, "no listed client certificate expires");
            }
            assertThat(pool.home.resolve("access.pem")).content().isNotEqualTo(certificate);

            cluster.crash("n1", "host");
            pool.awaitOutput(pool.startFollower(), "PgBouncer now points to");
            cluster.start("n1");
        }
    }

    @Test
    void up_starts_the_route_and_down_stops_it() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(1, Map.of())) {
            String uri = cluster.succeed("up", "--pgbouncer").stdout().replaceFirst("(?s).*PgBouncer: +(\\S+).*", "$1");
            List<String> query =
                    List.of(LocalCluster.postgresPrograms() + "/psql", "-XAtc", "SELECT inet_server_port()", uri);
            assertThat(ProgramRun.of(Map.of(), FollowedPool.SOON, query).checkedOutput())
                    .isEqualTo(String.valueOf(cluster.postgresPort("n1")));
            cluster.awaitThat(
                    "the controller runs",
                    FollowedPool.SOON,
                    () -> Files.readString(cluster.node("pgbouncer").resolve("log"))
                            .contains("now points to n1"));

            cluster.succeed("down");

            assertThat(NodeProcesses.matching(process -> NodeProcesses.commandLine(process)
                            .contains(cluster.node("pgbouncer").toString())))
                    .isEmpty();
        }
    }

    private static void awaitAccessCheck(LocalCluster cluster, String text) {
        cluster.awaitThat(
                text,
                FollowedPool.SOON,
                () -> cluster.run("clusterctl", "check", "access").stdout().contains(text));
    }

    /** All these certificates have the same time of issue, so the check treats one renewal as that of all. */
    private static String expiringCertificate(LocalCluster cluster, Caller.Role role) throws IdentityException {
        return ClientCertificateFile.of(
                CertificateAuthority.read(cluster.directory.resolve("secrets")),
                new Caller(cluster.status().json().path("cluster").asText(), role, "pool1"),
                Instant.ofEpochMilli(1),
                Instant.now().plus(Duration.ofDays(10)),
                Optional.of(Duration.ofDays(365)),
                List.of("127.0.0.1:" + cluster.apiPort("n1")));
    }
}
