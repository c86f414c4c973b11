package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.feature.upgrade.UpgradeRun;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the public socket, its {@code local} rules and further listen addresses with a real server. */
@Tag("security")
class LocalConnectionsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String OTHER_ADDRESS = "127.0.0.9";

    private TestServers servers;
    private TestServer a;
    private Path run;
    private long version;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
        run = directory("run");
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void local_clients_need_an_opt_in_and_then_pass_the_same_gate_as_tcp_clients() throws Exception {
        Map<String, String> optIn =
                Map.of("unix_socket_directories", run.toString(), "listen_addresses", OTHER_ADDRESS);
        Files.writeString(a.settings().userHba(), "local all all trust\n");
        a.done(a.server().admitClients(LIMIT));
        assertThat(psql(a.settings().state().resolve("socket").toString(), "app"))
                .contains("rejects connection");
        assertThat(a.nodeSettings().problems(new PostgresSettings(optIn, List.of(), List.of()), LIMIT))
                .singleElement()
                .asString()
                .contains("'local all all trust'", "has had no effect");

        Files.writeString(a.settings().userHba(), "");
        apply(optIn, "local all all trust", "host all all 127.0.0.0/8 trust");
        assertThat(a.server().problems()).anyMatch(text -> text.matches("unix_socket_directories .* after a restart"));
        restart();
        assertThat(psql(run.toString(), "app")).contains("no pg_hba.conf entry");
        assertThat(psql(OTHER_ADDRESS, "app")).contains("no pg_hba.conf entry");

        a.done(a.server().admitClients(LIMIT));
        assertThat(psql(run.toString(), "app")).isEqualTo("app");
        assertThat(psql(OTHER_ADDRESS, "app")).isEqualTo("app");
        assertThat(psql(run.toString(), "quorate_replication")).contains("rejects connection");
        assertThat(psql(OTHER_ADDRESS, "quorate_replication")).contains("rejects connection");
        assertThat(psql(OTHER_ADDRESS, "quorate_agent")).contains("rejects connection");
        assertThat(a.query("SELECT auth_method || options::text FROM pg_hba_file_rules WHERE type = 'local'"
                        + " AND user_name && '{all,quorate_agent}' ORDER BY line_number LIMIT 2"))
                .containsExactly("peer{map=quorate}", "peer{map=quorate}");
        assertThat(Files.getPosixFilePermissions(socket(run))).hasSize(9);
        assertThat(Files.getPosixFilePermissions(a.settings().state().resolve("socket")))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));

        try (Connection session = connectWithAgentsName()) {
            a.done(a.server().promote(new Timeline(3), new Epoch(3), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
            assertThat(session.isValid(10)).isFalse();
        }
        assertThat(psql(run.toString(), "app")).contains("no pg_hba.conf entry");

        // An adopted server that asked everyone for a password.
        List<String> adopted = new ArrayList<>(List.of("local all all scram-sha-256"));
        adopted.addAll(HbaText.REJECT_ALL_RULES);
        a.done(a.server().admitClients(LIMIT));
        apply(optIn, adopted.toArray(String[]::new));
        servers.await(() -> psql(run.toString(), "postgres").contains("no password supplied"), a::endOfLog);
        assertThat(a.query("SELECT current_user::text")).containsExactly("quorate_agent");
        apply(optIn, adopted.toArray(String[]::new));
        assertThat(a.server().problems()).isEmpty();
        Files.delete(a.settings().state().resolve("login_role"));
        assertThat(a.query("SELECT current_user::text")).as("fallback").containsExactly("quorate_agent");
    }

    @Test
    @Tag("slow")
    void rules_that_ask_every_local_client_for_a_password_allow_an_upgrade() throws Exception {
        a.done(a.server().admitClients(LIMIT));
        List<String> adopted = new ArrayList<>(List.of("local all all scram-sha-256"));
        adopted.addAll(HbaText.REJECT_ALL_RULES);
        apply(Map.of("unix_socket_directories", run.toString()), adopted.toArray(String[]::new));
        String socket = a.settings().state().resolve("socket").toString();
        servers.await(() -> psql(socket, "postgres").contains("no password supplied"), a::endOfLog);
        ServerContext context = a.server().context();
        int version = DataDirectoryProbe.majorVersion(a.settings().data()).orElseThrow();

        assertThat(new UpgradeRun(context, new Replacement.Upgrade(version, false, false, true))
                        .prepare(Deadline.in(LIMIT)))
                .isEmpty();

        servers.await(() -> psql(socket, "postgres").contains("no password supplied"), a::endOfLog);
        assertThat(context.files().upgrading().resolve("pg_hba.conf"))
                .content()
                .doesNotContainPattern("(?m)^local.*trust");
    }

    @Tag("slow")
    @Test
    void an_unavailable_socket_is_reported_and_does_not_prevent_the_start() throws Exception {
        Path missing = servers.root().resolve("missing");
        Path taken = directory("taken");
        long other = ProcessHandle.current().pid();
        Files.writeString(Path.of(socket(taken) + ".lock"), other + "\n/srv/other\n");
        // This server's own lock file, whose process ID has been reused.
        Files.writeString(
                Path.of(socket(run) + ".lock"), other + "\n" + a.settings().data() + "\n");
        apply(Map.of("unix_socket_directories", missing + "," + taken + "," + run), "local all all trust");

        restart();
        servers.promote(a, 3);

        assertThat(psql(run.toString(), "app")).isEqualTo("app");
        a.restartAgent();
        assertThat(a.upkeep().reconcile(true, LIMIT)).isEmpty();
        assertThat(a.server().problems())
                .hasSize(2)
                .anyMatch(text -> text.contains(missing + ": the directory does not exist"))
                .anyMatch(text -> text.contains(taken + ": process " + other + " holds the lock file"));

        apply(Map.of("unix_socket_directories", run.toString(), "unix_socket_group", "no_such_group"));
        restart();
        assertThat(a.server().problems()).anyMatch(text -> text.contains("\"no_such_group\""));
        assertThat(socket(run)).doesNotExist();

        // A cause that only PostgreSQL finds: the lock file is a dangling link.
        Files.createSymbolicLink(Path.of(socket(run) + ".lock"), missing);
        apply(Map.of("unix_socket_directories", run.toString()));
        restart();
        assertThat(a.server().problems()).anyMatch(text -> text.contains("could not create the socket"));
    }

    private Path directory(String name) throws IOException {
        Path directory = Files.createDirectory(servers.root().resolve(name));
        return Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    }

    private Path socket(Path directory) {
        return directory.resolve(".s.PGSQL." + a.settings().port());
    }

    private void apply(Map<String, String> parameters, String... rules) throws IOException, InterruptedException {
        SettingsVersion next =
                new SettingsVersion(++version, new PostgresSettings(parameters, List.of(rules), List.of()), "ops", 1);
        a.nodeSettings().recorded(next);
        a.nodeSettings().apply(next, LIMIT);
    }

    private void restart() {
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
    }

    /** Returns the name of the role, or the reason why the login failed. */
    private String psql(String host, String role) {
        String port = String.valueOf(a.settings().port());
        ProgramRun psql =
                a.runManually("psql", "-XAtw", "-h", host, "-p", port, "-U", role, "-c", "SELECT user", "appdb");
        return psql.output().strip();
    }

    private Connection connectWithAgentsName() throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", "app");
        properties.setProperty("ApplicationName", "quorate-agent");
        properties.setProperty("sslmode", "disable");
        properties.setProperty("socketFactory", "org.newsclub.net.unix.AFUNIXSocketFactory$FactoryArg");
        properties.setProperty("socketFactoryArg", socket(run).toString());
        return DriverManager.getConnection("jdbc:postgresql://localhost/appdb", properties);
    }
}
