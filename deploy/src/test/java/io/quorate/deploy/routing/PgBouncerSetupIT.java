package io.quorate.deploy.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.IdentityException;
import io.quorate.deploy.harness.ExternalProgram;
import io.quorate.deploy.harness.FollowedPool;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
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
@Tag("routing")
class PgBouncerSetupIT {
    @Test
    void a_failed_check_changes_nothing_and_a_second_run_keeps_the_changes_of_the_user(Incident incident)
            throws IOException, IdentityException {
        LocalCluster cluster = incident.cluster();
        String operator = expiringCertificate(cluster, Caller.Role.OPERATOR, "pool1");
        cluster.succeed("psql", incident.primary(), "-c", "CREATE ROLE \"a \"\"b\" LOGIN PASSWORD 'p\"; \\ $x'");
        try (FollowedPool pool = new FollowedPool(cluster)) {
            assertThat(pool.setUp(operator, "app", "wrong").output())
                    .contains("exit code 1", "password authentication failed");
            assertThat(pool.setUp(expiringCertificate(cluster, Caller.Role.VIEWER, "pool1"), "app", pool.password)
                            .output())
                    .contains("exit code 1", "requires the operator role");
            assertThat(pool.home).isEmptyDirectory();
            Path settings = Files.writeString(pool.home.resolve("pgbouncer.ini"), "[databases]\nshop =\n");
            assertThat(pool.setUp(operator, "app", pool.password).output())
                    .contains("exit code 1", "already defines databases");
            Files.delete(settings);

            assertThat(pool.setUp(operator, "app", pool.password).checkedOutput())
                    .contains("reached the primary");
            String stored = Files.readString(pool.home.resolve("access.pem"));
            assertThat(ClientCertificateFile.certificateOf(stored).toString()).contains("/pool/pool1");
            Files.writeString(
                    settings, Files.readString(settings).replace("max_client_conn = 900", "max_client_conn = 55"));
            assertThat(pool.setUp(operator, "a \"b", "p\"; \\ $x").checkedOutput())
                    .contains("postgresql://a%20%22b@localhost");

            assertThat(settings).content().contains("max_client_conn = 55");
            assertThat(pool.home.resolve("userlist.txt")).content().hasLineCount(2);
            assertThat(pool.home.resolve("access.pem")).hasContent(stored);

            Files.writeString(pool.home.resolve("databases.ini.agents"), "127.0.0.1:1\n127.0.0.1:1\n");
            assertThat(pool.setUp(operator, "app", pool.password).output())
                    .contains("exit code 1", "for a second pool");
            assertThat(cluster.run("clusterctl", "check", "pools").stdout()).contains("revoke pool1 --serial");
            cluster.succeed("clusterctl", "access", "revoke", "pool1", "--yes");
        }
    }

    @Test
    void the_controller_renews_its_certificate_and_restarts_without_its_configured_agent(Incident incident)
            throws IOException, IdentityException {
        LocalCluster cluster = incident.cluster();
        try (FollowedPool pool = new FollowedPool(cluster)) {
            String certificate = expiringCertificate(cluster, Caller.Role.POOL, "pool2");
            pool.setUp(certificate, "app", pool.password).checkedOutput();
            awaitAccessCheck(cluster, "pool2 expires");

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
    void the_commands_of_the_check_replace_an_operator_certificate(Incident incident)
            throws IOException, IdentityException {
        LocalCluster cluster = incident.cluster();
        try (FollowedPool pool = new FollowedPool(cluster)) {
            Files.writeString(
                    pool.home.resolve("access.pem"), expiringCertificate(cluster, Caller.Role.OPERATOR, "web"));
            pool.awaitOutput(pool.startFollower(), "renewed the client certificate");
            cluster.awaitThat(
                    "the check warns",
                    FollowedPool.SOON,
                    () -> cluster.run("clusterctl", "check", "pools").stdout().contains("access web-pool --pool"));

            pool.setUp(pool.newCertificate("web-pool"), "app", pool.password).checkedOutput();
            cluster.succeed("clusterctl", "access", "revoke", "web", "--yes");

            cluster.awaitThat(
                    "the controller is a pool",
                    FollowedPool.SOON,
                    () -> cluster.run("clusterctl", "status").stdout().contains("web-pool (pool)"));
            assertThat(cluster.succeed("clusterctl", "access", "list").stdout())
                    .containsPattern("web-pool +pool +valid");
        }
    }

    @Test
    void auth_query_replaces_a_stored_password_and_follows_alter_role(Incident incident)
            throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        cluster.succeed("psql", incident.primary(), "-c", "CREATE ROLE author LOGIN PASSWORD 'first'");
        try (FollowedPool pool = new FollowedPool(cluster)) {
            String certificate = pool.newCertificate("blog1");
            pool.createLookup("blog", "author");
            pool.setUp(certificate, "author", "first").checkedOutput();
            pool.setUp(certificate, "author", "first", "--auth-user=blog_auth").checkedOutput();
            assertThat(pool.setUp(certificate, "app", pool.password).output())
                    .contains("exit code 1", "expected a direct member of the NOLOGIN role \"blog\"");
            assertThat(pool.home.resolve("userlist.txt"))
                    .content()
                    .hasLineCount(1)
                    .startsWith("\"blog_auth\"");
            pool.startConfigured(ExternalProgram.find("pgbouncer"), pool.startFollower());
            assertThat(query(pool.port, "author", "first", "SELECT user")).isEqualTo("author");

            cluster.succeed("psql", incident.primary(), "-c", "ALTER ROLE author PASSWORD 'second'");

            assertThatThrownBy(() -> query(pool.port, "author", "first", "SELECT user"))
                    .hasMessageContaining("authentication failed");
            assertThat(query(pool.port, "author", "second", "SELECT user")).isEqualTo("author");
        }
    }

    @Test
    void the_lookup_returns_only_the_unprivileged_members_of_its_own_group(Incident incident)
            throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        int port = cluster.postgresPort(incident.primary());
        try (FollowedPool pool = new FollowedPool(cluster)) {
            cluster.succeed(
                    "psql",
                    incident.primary(),
                    "-c",
                    "CREATE ROLE editor LOGIN PASSWORD 'x'; CREATE ROLE admins SUPERUSER; CREATE ROLE staff NOINHERIT IN ROLE admins");
            pool.createLookup("wiki", "editor");
            pool.createLookup("mail", "app");
            StringBuilder roles = new StringBuilder();
            for (String change : List.of(
                    "ALTER ROLE ? SUPERUSER",
                    "ALTER ROLE ? CREATEROLE",
                    "ALTER ROLE ? CREATEDB",
                    "ALTER ROLE ? REPLICATION",
                    "ALTER ROLE ? BYPASSRLS",
                    "ALTER ROLE ? NOLOGIN",
                    "ALTER ROLE ? VALID UNTIL '2000-01-01'",
                    "ALTER ROLE ? PASSWORD 'md5" + "0".repeat(32) + "'",
                    "GRANT staff TO ?",
                    "GRANT pg_read_server_files TO ?",
                    "REVOKE wiki FROM ?; GRANT editor TO ?")) {
                roles.append(("CREATE ROLE ? LOGIN PASSWORD 'x' IN ROLE wiki; " + change + ";")
                        .replace("?", "r" + roles.length()));
            }
            cluster.succeed("psql", incident.primary(), "-c", roles.toString());
            String all = "SELECT string_agg(username, ',') FROM pg_roles, quorate_pgbouncer.verifier(rolname)";

            assertThat(query(port, "wiki_auth", FollowedPool.AUTH_PASSWORD, all))
                    .isEqualTo("editor");
            assertThat(query(port, "mail_auth", FollowedPool.AUTH_PASSWORD, all))
                    .isEqualTo("app");
            assertThatThrownBy(() -> query(port, "app", pool.password, all)).hasMessageContaining("permission denied");
        }
    }

    private static String query(int port, String user, String password, String sql) throws SQLException {
        try (ServerProbe probe = new ServerProbe("jdbc:postgresql://127.0.0.1:" + port + "/app?socketTimeout=30&user="
                + user + "&password=" + password)) {
            return String.valueOf(probe.value(sql));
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

    /** The certificates of a name have the same time of issue, so the check treats one renewal as that of all. */
    private static String expiringCertificate(LocalCluster cluster, Caller.Role role, String name)
            throws IdentityException {
        return ClientCertificateFile.of(
                CertificateAuthority.read(cluster.directory.resolve("secrets")),
                new Caller(cluster.status().json().path("cluster").asText(), role, name),
                Instant.ofEpochMilli(1),
                Instant.now().plus(Duration.ofDays(10)),
                Optional.of(Duration.ofDays(365)),
                List.of("127.0.0.1:" + cluster.apiPort("n1")));
    }
}
