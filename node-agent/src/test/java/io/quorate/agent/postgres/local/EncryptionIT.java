package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.reconcile.ServerUpkeep;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests PostgreSQL's TLS connections between nodes, and the handling of an invalid user certificate. */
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
    private Path bring(String name, String... command) {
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

    private Path bringCertificate(String name, String kind) {
        return bring(
                name,
                "openssl req -x509 -newkey",
                kind,
                "-nodes -subj /CN=mine -keyout FILE.key -out FILE 2>&1 && cat FILE.key >> FILE");
    }

    @Test
    void standbys_stream_by_tls_and_have_the_server_prove_itself_where_it_is_known_to_take_that() throws Exception {
        TestServer b = servers.node(1);
        ServerUpkeep upkeep = a.upkeep();
        List<String> unused = upkeep.look(true, LIMIT);
        assertThat(upkeep.takesTls()).contains(true);
        Upstream upstream = a.asUpstream().takingTls(true);

        b.done(b.server().cloneFrom(upstream, LIMIT));
        b.done(b.server().startFenced(LIMIT));
        b.done(b.server().follow(upstream, LIMIT));

        servers.await(() -> a.query(STREAMS).equals(List.of("true")), () -> "b streams by TLS: " + a.query(STREAMS));
        assertThat(b.query("SHOW primary_conninfo").get(0)).contains("sslmode=require channel_binding=require");
    }

    @Test
    void a_node_whose_server_takes_no_tls_is_followed_without() throws Exception {
        TestServer b = servers.node(1);
        startWith("ssl = off");
        servers.promote(a, 3);
        ServerUpkeep upkeep = a.upkeep();
        List<String> unused = upkeep.look(true, LIMIT);
        assertThat(upkeep.takesTls()).contains(false);

        servers.makeStandby(b, a);

        assertThat(a.query(STREAMS)).containsExactly("false");
    }

    @Test
    void a_broken_certificate_keeps_no_server_down_and_is_taken_when_it_is_whole() throws Exception {
        Path mine = bringCertificate("mine.pem", "rsa:2048");
        Files.writeString(mine, Files.readString(mine).substring(0, 300));

        startWith("ssl_cert_file = 'mine.pem'", "ssl_key_file = 'mine.pem'", "ssl_ciphers = 'HIGH'");

        assertThat(show("ssl_cert_file")).isEqualTo(own());
        assertThat(show("ssl_ciphers")).isEqualTo("HIGH");
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains("could not load server certificate file \"mine.pem\"", "this node's own certificate");

        bringCertificate("mine.pem", "rsa:2048");
        List<String> unused = a.upkeep().look(false, LIMIT);

        servers.await(
                () -> show("ssl_cert_file").equals("mine.pem"),
                () -> "the repaired certificate is in use: " + a.server().problems());
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void whatever_is_wrong_with_tls_the_server_starts_without_just_that() throws Exception {
        bringCertificate("mine.pem", "rsa:2048");
        bringCertificate("other.pem", "rsa:2048");
        bring("open.pem", "cp", a.settings().data() + "/mine.pem FILE && chmod 644 FILE");
        bring("locked.key", "openssl genrsa -aes128 -passout pass:secret -out FILE 2048 2>&1");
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
    void a_command_for_the_passphrase_that_hangs_keeps_no_server_down() throws Exception {
        bringCertificate("mine.pem", "rsa:2048");
        bring("locked.key", "openssl genrsa -aes128 -passout pass:secret -out FILE 2048 2>&1");

        startWith(
                "ssl_cert_file = 'mine.pem'",
                "ssl_key_file = 'locked.key'",
                "ssl_passphrase_command = 'sleep 4321; echo secret'");

        assertThat(show("ssl_cert_file")).isEqualTo(own());
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains("ssl_passphrase_command does not end", "this node's own certificate")
                .doesNotContain("4321");
        assertThat(ProcessHandle.allProcesses()
                        .filter(process ->
                                process.info().commandLine().orElse("").contains("sleep 4321")))
                .isEmpty();
    }

    @Test
    void where_the_nodes_own_certificate_is_gone_one_stands_in_that_nobody_knows() throws Exception {
        Path file = a.settings().certificate().orElseThrow();
        byte[] content = Files.readAllBytes(file);
        Files.delete(file);

        startWith();

        assertThat(show("ssl")).isEqualTo("on");
        assertThat(show("ssl_cert_file")).endsWith("spare.pem");
        assertThat(a.server().problems()).singleElement().asString().contains(own());

        DurableFiles.ownedBy(FileOwner.of(a.settings().data())).write(file, content);
        List<String> unused = a.upkeep().look(false, LIMIT);
        servers.await(
                () -> show("ssl_cert_file").equals(own()),
                () -> "the node's own certificate is in use again: " + a.server().problems());
    }

    @Test
    void what_alter_system_has_set_keeps_no_server_down_either() throws Exception {
        a.execute("ALTER SYSTEM SET ssl_cert_file = '/nowhere/mine.pem'");

        startWith();

        assertThat(show("ssl")).isEqualTo("on");
        assertThat(a.server().problems()).anyMatch(problem -> problem.contains("took back ssl_cert_file"));
    }

    @Test
    void a_certificate_that_breaks_under_a_running_server_is_told_and_one_that_lets_nobody_in_replaced()
            throws Exception {
        Path mine = bringCertificate("mine.pem", "rsa:2048");
        startWith("ssl_cert_file = 'mine.pem'", "ssl_key_file = 'mine.pem'");
        ServerUpkeep upkeep = a.upkeep();
        List<String> first = upkeep.look(false, LIMIT);
        assertThat(a.server().problems()).isEmpty();

        Files.delete(mine);
        List<String> second = upkeep.look(false, LIMIT);

        assertThat(show("ssl_cert_file")).isEqualTo("mine.pem");
        assertThat(a.server().problems()).singleElement().asString().contains("would not start", "mine.pem");

        bringCertificate("mine.pem", "ed25519");
        List<String> third = upkeep.look(false, LIMIT);

        servers.await(
                () -> show("ssl_cert_file").equals(own()),
                () -> "the certificate is replaced: " + a.server().problems());
        assertThat(a.server().problems()).singleElement().asString().contains("SCRAM");
        assertThat(first).isEqualTo(second).isEqualTo(third);
        startWith("ssl_cert_file = 'mine.pem'", "ssl_key_file = 'mine.pem'");
        assertThat(show("ssl_cert_file")).isEqualTo(own());
    }

    @Test
    void settings_for_all_nodes_with_which_postgresql_would_not_start_are_refused() throws Exception {
        bringCertificate("mine.pem", "ed25519");
        Path place = a.settings().data().resolve("mine.pem");

        assertThat(problems(Map.of("ssl_dh_params_file", "nowhere")))
                .singleElement()
                .asString()
                .contains("DH parameters", "nowhere");
        assertThat(problems(Map.of("ssl_cert_file", place.toString(), "ssl_key_file", place.toString())))
                .singleElement()
                .asString()
                .contains("SCRAM");
        assertThat(problems(Map.of("ssl", "on", "ssl_min_protocol_version", "TLSv1.3")))
                .isEmpty();
    }

    private List<String> problems(Map<String, String> parameters) throws Exception {
        return a.nodeSettings().problems(new PostgresSettings(parameters, List.of(), List.of()), LIMIT);
    }
}
