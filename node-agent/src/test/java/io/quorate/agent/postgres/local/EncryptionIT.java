package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.feature.reconcile.ServerRepair;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests PostgreSQL's TLS connections between nodes, and the handling of an invalid user certificate. */
@Tag("security")
class EncryptionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String STREAMS = "SELECT ssl::text FROM pg_stat_ssl JOIN pg_stat_replication USING (pid)";

    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.encrypted(2);
        a = servers.node(0);
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    /** Restarts the server with these lines as the user's configuration. */
    private void startWith(String... lines) throws IOException {
        a.done(a.server().stopFast(LIMIT));
        Files.write(a.settings().userConfig(), List.of(lines));
        a.done(a.server().startFenced(LIMIT));
    }

    private String show(String parameter) {
        return a.query("SHOW " + parameter).get(0);
    }

    private String own() {
        return a.settings().certificate().orElseThrow().toString();
    }

    /** Runs a command that creates a user-provided key or certificate file, readable by the server's user. */
    private Path createFile(String name, String... command) {
        Path file = a.settings().data().resolve(name);
        List<String> all = new ArrayList<>(a.account().commandPrefix());
        all.addAll(List.of("sh", "-c", "umask 077; " + String.join(" ", command).replace("FILE", file.toString())));
        try {
            ProgramRun run = new Programs().run(all, Map.of(), LIMIT);
            assertThat(run.isSuccess()).as(run.summary()).isTrue();
            return file;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private Path createCertificate(String name, String kind) {
        return createFile(
                name,
                "openssl req -x509 -newkey",
                kind,
                "-nodes -subj /CN=mine -keyout FILE.key -out FILE 2>&1 && cat FILE.key >> FILE");
    }

    @Test
    void standbys_require_tls_and_channel_binding_when_the_upstream_accepts_tls() throws Exception {
        TestServer b = servers.node(1);
        ServerRepair upkeep = a.upkeep();
        var _ = upkeep.reconcile(true, LIMIT);
        assertThat(upkeep.acceptsTls()).contains(true);
        try (StallingRelay relay = new StallingRelay(a.settings().port(), Long.MAX_VALUE)) {
            relay.dropNextConnection();
            assertThat(a.server()
                            .context()
                            .sessions()
                            .tlsFailure(
                                    a.asUpstreamAt(relay.port()), TestServers.REPLICATION_PASSWORD, Deadline.in(LIMIT)))
                    .as("one failed attempt says nothing about TLS")
                    .isEmpty();
        }
        Upstream upstream = a.asUpstream().withTls(true);

        b.done(b.server().cloneFrom(upstream, LIMIT));
        b.done(b.server().startFenced(LIMIT));
        b.done(b.server().follow(upstream, LIMIT));

        servers.await(() -> a.query(STREAMS).equals(List.of("true")), () -> "b streams by TLS: " + a.query(STREAMS));
        assertThat(b.query("SHOW primary_conninfo").get(0)).contains("sslmode=require channel_binding=require");
    }

    @Test
    void sessions_with_the_upstream_use_chacha20_unless_the_server_lacks_it() throws Exception {
        var _ = a.upkeep().reconcile(true, LIMIT);
        assertThat(cipherOfSession(a.asUpstream().withTls(true))).isEqualTo("TLS_CHACHA20_POLY1305_SHA256");

        createCertificate("mine.pem", "rsa:2048");
        String older = "ssl_cert_file = 'mine.pem'\nssl_key_file = 'mine.pem'\nssl_max_protocol_version = 'TLSv1.2'";
        startWith(older);
        assertThat(cipherOfSession(a.asUpstream().withTls(true))).isEqualTo("ECDHE-RSA-CHACHA20-POLY1305");

        startWith(older, "ssl_ciphers = 'ECDHE-RSA-AES256-GCM-SHA384'");
        assertThat(cipherOfSession(a.asUpstream().withTls(false)))
                .as("with sslmode=prefer, the refusal must not lead to a session without TLS")
                .isEqualTo("ECDHE-RSA-AES256-GCM-SHA384");
        assertThat(cipherOfSession(a.asUpstream().withTls(true))).isEqualTo("ECDHE-RSA-AES256-GCM-SHA384");
        assertThat(Files.readString(a.server().context().files().log())).containsOnlyOnce("no shared cipher");
    }

    private String cipherOfSession(Upstream upstream) throws SQLException {
        try (ServerSession session = servers.node(1)
                .server()
                .context()
                .sessions()
                .openUpstream(upstream, TestServers.REPLICATION_PASSWORD, Deadline.in(LIMIT))) {
            return session.text("SELECT cipher FROM pg_stat_ssl WHERE pid = pg_backend_pid()");
        }
    }

    @Tag("slow")
    @Test
    void standby_streams_without_tls_from_an_upstream_that_has_it_disabled() throws Exception {
        TestServer b = servers.node(1);
        startWith("ssl = off");
        servers.promote(a, 3);
        ServerRepair upkeep = a.upkeep();
        var _ = upkeep.reconcile(true, LIMIT);
        assertThat(upkeep.acceptsTls()).contains(false);

        servers.makeStandby(b, a);

        assertThat(a.query(STREAMS)).containsExactly("false");
    }

    @Test
    void invalid_certificate_does_not_prevent_a_start_and_is_used_once_repaired() throws Exception {
        Path mine = createCertificate("mine.pem", "rsa:2048");
        Files.writeString(mine, Files.readString(mine).substring(0, 300));

        startWith("ssl_cert_file = 'mine.pem'", "ssl_key_file = 'mine.pem'", "ssl_ciphers = 'HIGH'");

        assertThat(show("ssl_cert_file")).isEqualTo(own());
        assertThat(show("ssl_ciphers")).isEqualTo("HIGH");
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains("could not load server certificate file \"mine.pem\"", "this node's own certificate");

        createCertificate("mine.pem", "rsa:2048");
        var _ = a.upkeep().reconcile(false, LIMIT);

        servers.await(
                () -> show("ssl_cert_file").equals("mine.pem"),
                () -> "the repaired certificate is in use: " + a.server().problems());
        assertThat(a.server().problems()).isEmpty();
    }

    @Tag("slow")
    @Test
    void server_starts_with_only_the_invalid_tls_settings_overridden() throws Exception {
        createCertificate("mine.pem", "rsa:2048");
        createCertificate("other.pem", "rsa:2048");
        createFile("open.pem", "cp", a.settings().data() + "/mine.pem FILE && chmod 644 FILE");
        createFile("locked.key", "openssl genrsa -aes128 -passout pass:secret -out FILE 2048 2>&1");
        String certificate = "ssl_cert_file = 'mine.pem'";

        startWith(certificate, "ssl_key_file = 'other.pem'");
        assertThat(a.server().problems()).singleElement().asString().contains("key values mismatch");
        startWith(certificate, "ssl_key_file = 'open.pem'");
        assertThat(a.server().problems()).singleElement().asString().contains("group or world access", "0600");
        startWith(certificate, "ssl_key_file = 'locked.key'");
        assertThat(a.server().problems()).singleElement().asString().contains("locked.key");
        assertThat(show("ssl_key_file")).isEqualTo(own());
        startWith("ssl_min_protocol_version = 'TLSv9'");
        assertThat(a.server().problems()).singleElement().asString().contains("TLSv9", "Available values");

        startWith(
                certificate,
                "ssl_key_file = 'mine.pem'",
                "ssl_ca_file = 'nowhere'",
                "ssl_dh_params_file = 'nowhere'",
                "ssl_ecdh_curve = 'nowhere'",
                "ssl_min_protocol_version = 'TLSv1.3'",
                "ssl_max_protocol_version = 'TLSv1.2'");

        assertThat(show("ssl_cert_file")).isEqualTo("mine.pem");
        assertThat(a.server().problems()).hasSize(4);
    }

    @Tag("slow")
    @Test
    void hung_passphrase_command_does_not_prevent_a_start() throws Exception {
        createCertificate("mine.pem", "rsa:2048");
        createFile("locked.key", "openssl genrsa -aes128 -passout pass:secret -out FILE 2048 2>&1");

        startWith(
                "ssl_cert_file = 'mine.pem'",
                "ssl_key_file = 'locked.key'",
                "ssl_passphrase_command = 'sleep 4321; echo secret'");

        assertThat(show("ssl_cert_file")).isEqualTo(own());
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains("ssl_passphrase_command timed out", "this node's own certificate")
                .doesNotContain("4321");
        assertThat(ProcessHandle.allProcesses()
                        .filter(process ->
                                process.info().commandLine().orElse("").contains("sleep 4321")))
                .isEmpty();
    }

    @Tag("slow")
    @Test
    void fallback_certificate_replaces_a_missing_node_certificate() throws Exception {
        Path file = a.settings().certificate().orElseThrow();
        byte[] content = Files.readAllBytes(file);
        Files.delete(file);

        startWith();

        assertThat(show("ssl")).isEqualTo("on");
        assertThat(show("ssl_cert_file")).endsWith("spare.pem");
        assertThat(a.server().problems()).singleElement().asString().contains(own());

        DurableFiles.ownedBy(FileOwner.of(a.settings().data())).write(file, content);
        var _ = a.upkeep().reconcile(false, LIMIT);
        servers.await(
                () -> show("ssl_cert_file").equals(own()),
                () -> "the node's own certificate is in use again: "
                        + a.server().problems());
    }

    @Tag("slow")
    @Test
    void invalid_tls_setting_from_alter_system_does_not_prevent_a_start() throws Exception {
        a.execute("ALTER SYSTEM SET ssl_cert_file = '/nowhere/mine.pem'");

        startWith();

        assertThat(show("ssl")).isEqualTo("on");
        assertThat(a.server().problems()).anyMatch(problem -> problem.contains("reset ssl_cert_file"));
    }

    @Tag("slow")
    @Test
    void reports_a_certificate_that_breaks_at_runtime_and_replaces_one_that_blocks_logins() throws Exception {
        Path mine = createCertificate("mine.pem", "rsa:2048");
        startWith("ssl_cert_file = 'mine.pem'", "ssl_key_file = 'mine.pem'");
        ServerRepair upkeep = a.upkeep();
        List<String> first = upkeep.reconcile(false, LIMIT);
        assertThat(a.server().problems()).isEmpty();

        Files.delete(mine);
        List<String> second = upkeep.reconcile(false, LIMIT);

        assertThat(show("ssl_cert_file")).isEqualTo("mine.pem");
        assertThat(a.server().problems()).singleElement().asString().contains("would not start", "mine.pem");

        createCertificate("mine.pem", "ed25519");
        List<String> third = upkeep.reconcile(false, LIMIT);

        servers.await(
                () -> show("ssl_cert_file").equals(own()),
                () -> "the certificate is replaced: " + a.server().problems());
        assertThat(a.server().problems()).singleElement().asString().contains("SCRAM");
        assertThat(first).isEqualTo(second).isEqualTo(third);
        startWith("ssl_cert_file = 'mine.pem'", "ssl_key_file = 'mine.pem'");
        assertThat(show("ssl_cert_file")).isEqualTo(own());
    }

    @Tag("slow")
    @Test
    void rejects_cluster_wide_tls_settings_with_which_postgresql_would_not_start() throws Exception {
        createCertificate("mine.pem", "ed25519");
        Path path = a.settings().data().resolve("mine.pem");

        assertThat(problems(Map.of("ssl_dh_params_file", "nowhere")))
                .singleElement()
                .asString()
                .contains("DH parameters", "nowhere");
        assertThat(problems(Map.of("ssl_cert_file", path.toString(), "ssl_key_file", path.toString())))
                .singleElement()
                .asString()
                .contains("SCRAM");
        assertThat(problems(Map.of("ssl", "on", "ssl_min_protocol_version", "TLSv1.3")))
                .isEmpty();
    }

    private List<String> problems(Map<String, String> parameters) throws Exception {
        return a.nodeSettings().problems(new PostgresSettings(parameters, List.of(), List.of()), LIMIT);
    }

    @Tag("slow")
    @Test
    void a_timeout_says_nothing_about_tls() throws IOException {
        // These bytes suffice for the login without TLS, but not for the handshake after it.
        try (StallingRelay relay = new StallingRelay(a.settings().port(), 1200)) {
            relay.dropNextConnection();

            assertThatThrownBy(() -> a.server()
                            .context()
                            .sessions()
                            .tlsFailure(
                                    a.asUpstreamAt(relay.port()),
                                    TestServers.REPLICATION_PASSWORD,
                                    Deadline.in(Duration.ofSeconds(4))))
                    .isInstanceOf(SQLException.class);
        }
    }
}
