package io.quorate.agent.feature.backup;

import static io.quorate.agent.postgres.archive.BackedUpServer.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.feature.backup.restore.FreshRestore;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.consensus.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests backups on a pgBackRest repository host. The host is simulated by a second configuration file on this machine,
 * and only that file contains the repository's location.
 */
@Tag("slow")
@Tag("backup")
class RepositoryHostIT {
    private BackedUpServer server;
    private Path hostConfig;

    @BeforeEach
    void create() throws IOException {
        server = new BackedUpServer();
        hostConfig = server.servers.root().resolve("host.conf");
    }

    @AfterEach
    void remove() throws IOException {
        server.close();
    }

    private void configureHost(String global, String stanza) throws IOException {
        var settings = server.primary.settings();
        Files.writeString(
                hostConfig,
                server.globalSection("host") + "repo1-path=" + server.repository + "\nrepo1-retention-full=1\n" + global
                        + "[test]\npg1-path=" + settings.data() + "\npg1-port=" + settings.port()
                        + "\npg1-socket-path=" + settings.state().resolve("socket") + "\npg1-user="
                        + settings.superuser() + "\n" + stanza);
    }

    private void verifyAndRestore() throws Exception {
        assertThat(server.archiveSegment()).isNotEmpty();
        assertThat(server.inspect().gaps()).isEmpty();
        assertThat(server.verify()).contains("all page checksums are valid");
        TestServer other = server.servers.node(1);
        other.done(new FreshRestore(
                        other.settings(), other.account(), RestorePoint.of(server.plan, "latest"), StanzaUse.TAKE_OVER)
                .run(phase -> {}));
        other.restartAgent();
        other.done(other.server().startFenced(LIMIT));
        assertThat(other.query("SELECT count(*) FROM t")).containsExactly("5001");
    }

    private void startWithSsh(String hostOptions) throws Exception {
        // Like ssh, this stand-in passes its last argument to a shell. It does not contact any host.
        Path ssh = Files.writeString(
                server.servers.root().resolve("ssh"), "#!/bin/sh\nfor last; do :; done\nexec /bin/sh -c \"$last\"\n");
        Files.setPosixFilePermissions(ssh, PosixFilePermissions.fromString("rwxr-xr-x"));
        configureHost(
                "cmd-ssh=" + ssh + "\n" + hostOptions, "pg1-host=localhost\npg1-host-config=" + server.config + "\n");
        server.startWithoutStanza("cmd-ssh=" + ssh + "\nrepo1-host=localhost\nrepo1-host-config=" + hostConfig + "\n");
        assertThat(server.backups().createStanza(server.plan, LIMIT)).startsWith("created");
    }

    /** Checks that a verification marks the newest backup, whose damaged page pgBackRest has not noticed. */
    private void assertVerificationMarks(String index) throws Exception {
        assertThatThrownBy(server::verify).hasMessageEndingWith("invalid page checksums in " + index);
        assertThat(server.list().getLast().isDamaged()).isTrue();
    }

    @Test
    void a_verification_marks_a_damaged_backup_over_ssh() throws Exception {
        startWithSsh("checksum-page=n\nrepo1-bundle=y\n");
        String index = server.damageIndex();
        assertThat(server.backUp("full")).startsWith("created backup");

        assertVerificationMarks(index);
    }

    @Test
    void the_agent_starts_backups_and_expiry_over_ssh() throws Exception {
        startWithSsh("");

        assertThat(server.backUpIfDue()).isPresent();
        String made = server.backUp("full");

        assertThat(server.list())
                .as("the host's retention applies")
                .singleElement()
                .matches(backup -> made.endsWith(backup.label()));
        verifyAndRestore();
        String index = server.damageIndex();
        assertThatThrownBy(() -> server.backUp("full")).hasMessageContaining(index);
        server.primary.execute("REINDEX INDEX t_pkey; CHECKPOINT");
        assertThat(server.backUp("incr")).startsWith("created backup");
        assertThat(server.list()).extracting(StoredBackup::isDamaged).containsExactly(false, true, false);
    }

    @Test
    void the_agent_monitors_the_backups_of_a_tls_host() throws Exception {
        Path tls = server.directory("tls");
        server.run(
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-days",
                "2",
                "-subj",
                "/CN=localhost",
                "-keyout",
                tls + "/key",
                "-out",
                tls + "/cert");
        int port = FreePorts.next();
        configureHost(
                "tls-server-address=localhost\ntls-server-port=" + port
                        + "\ntls-server-auth=localhost=test\ntls-server-ca-file=" + tls + "/cert\ntls-server-cert-file="
                        + tls + "/cert\ntls-server-key-file=" + tls + "/key\n",
                "");
        Process host = new ProcessBuilder(server.asServerUser("pgbackrest", "--config=" + hostConfig, "server"))
                .redirectErrorStream(true)
                .redirectOutput(tls.resolve("server.log").toFile())
                .start();
        try {
            server.servers.await(() -> accepts(port), () -> "pgBackRest's server listens");
            server.startWithoutStanza("repo1-host=localhost\nrepo1-host-type=tls\nrepo1-host-port=" + port
                    + "\nrepo1-host-config=" + hostConfig + "\nrepo1-host-ca-file=" + tls
                    + "/cert\nrepo1-host-cert-file=" + tls
                    + "/cert\nrepo1-host-key-file=" + tls + "/key\n");
            assertThat(server.backups().createStanza(server.plan, LIMIT)).startsWith("created");

            assertThat(server.backups().list(server.plan, LIMIT).externalHost()).contains("localhost");
            assertThat(server.backUpIfDue()).isEmpty();
            assertThatThrownBy(() -> server.backUp("full")).hasMessageContaining("backup' on that host");
            backUpOnHost();

            assertThat(server.inspect().contents().backups()).singleElement().matches(backup -> !backup.isDamaged());
            verifyAndRestore();
            String segment = server.archiveSegment();
            Files.delete(server.file("archive", segment));
            assertThat(server.inspect().gaps())
                    .singleElement()
                    .matches(gap -> gap.fault().files().equals(segment));
            String index = server.damageIndex();
            backUpOnHost();
            assertNoBackupIsHeld();
            assertVerificationMarks(index);
        } finally {
            host.descendants().forEach(ProcessHandle::destroyForcibly);
            assertThat(host.destroyForcibly().waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    /** Inspects the repository while verifications are scheduled, and a full backup has followed the verified one. */
    private void assertNoBackupIsHeld() throws Exception {
        assertThat(server.backups().verifiedLabels())
                .containsExactly(server.list().getFirst().label());
        Map<String, String> parameters = new HashMap<>(server.parameters());
        parameters.put("backup.proof", "0 4 * * 0");
        List<RepositoryHealth> results = new ArrayList<>();
        server.backups().inspect(BackupPlan.of(parameters).orElseThrow(), Set.of(), results::add, LIMIT);
        assertThat(results.getFirst().heldBackup()).isEmpty();
    }

    private void backUpOnHost() throws Exception {
        server.run(
                "pgbackrest",
                "--config=" + hostConfig,
                "--stanza=test",
                "--start-fast",
                "--exclude=recovery.signal",
                "--exclude=standby.signal",
                "--type=full",
                "--no-checksum-page",
                "--no-expire-auto",
                "backup");
    }

    private static boolean accepts(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException notYet) {
            return false;
        }
    }
}
