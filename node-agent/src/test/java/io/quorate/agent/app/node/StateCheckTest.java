package io.quorate.agent.app.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.app.bootstrap.FirstStart;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.feature.detach.DetachFile;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.network.transport.ClientAccess;
import io.quorate.agent.network.transport.LocalTransport;
import io.quorate.agent.network.transport.TlsMigrationStage;
import io.quorate.agent.os.FileFault;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests damage to the files that the agent reads before it opens the Raft log, and runs the commands that it names. */
class StateCheckTest {
    @TempDir
    private Path root;

    private AgentConfig config;
    private Path state;

    @BeforeEach
    void create() throws Exception {
        Path file = Files.writeString(
                root.resolve("agent.yaml"),
                "cluster: demo\nnode: a\nstate_directory: " + root + "/state\nsecrets_directory: " + root + "/secrets\n"
                        + "peers:\n  - {name: a, raft: \"127.0.0.1:7400\", api: \"127.0.0.1:7401\", postgres: \"127.0.0.1:5432\"}\n"
                        + "postgres:\n  data: " + root + "/data\n  binaries: /opt/pg/bin\n");
        CertificateAuthority.create(Files.createDirectories(root.resolve("secrets")));
        config = ConfigFile.read(file, Map.of()).config();
        state = config.directories().state();
        ClientAccess clients =
                LocalTransport.of(config, true).credentials().orElseThrow().clients();
        clients.markComplete();
        clients.store();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "MISSING")
    void a_node_without_the_ca_key_keeps_its_certificate_and_still_rejects_plaintext(FileFault fault) throws Exception {
        Files.delete(root.resolve("secrets/authority.key"));
        fault.applyTo(state.resolve("tls/node.pem"));
        fault.applyTo(state.resolve("speaks-tls"));

        assertThat(StateCheck.run(config)).isEmpty();
        assertThat(LocalTransport.of(config, false).stage()).isEqualTo(TlsMigrationStage.DONE);
    }

    @Test
    void the_loss_of_the_tls_marker_does_not_allow_plaintext() throws Exception {
        Files.delete(state.resolve("speaks-tls"));

        assertThat(LocalTransport.of(config, false).stage()).isEqualTo(TlsMigrationStage.DONE);
        assertThat(state.resolve("speaks-tls")).hasContent("done");
    }

    @Test
    void a_lost_certificate_needs_the_ca_key() throws Exception {
        Path key = Files.move(root.resolve("secrets/authority.key"), root.resolve("offline.key"));
        Files.delete(state.resolve("tls/node.pem"));

        repair(command("tls/node.pem", false).replace("KEY_FILE", key.toString()));

        assertThat(LocalTransport.of(config, false).stage()).isEqualTo(TlsMigrationStage.DONE);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "MISSING")
    void a_recovery_order_without_a_copy_is_taken_from_another_member(FileFault fault) throws Exception {
        Path original = Path.of("src/test/resources/golden/recovery-order.txt").toAbsolutePath();
        fault.applyTo(Files.copy(original, state.resolve("recovery-order")));

        repair(command("recovery-order", true).replaceFirst("scp MEMBER:\\S+", "cp " + original));

        assertThat(new RecoveryFiles(state).readOrder()).isPresent();
    }

    @Test
    void an_unknown_recovery_number_is_supplied_by_the_operator() throws Exception {
        Files.write(state.resolve("left-behind-by"), new byte[] {(byte) 0xb2, '\n'});

        repair(command("left-behind-by", true).replace("NUMBER", "2"));

        assertThat(new RecoveryFiles(state).readLeftBehindBy()).isEqualTo(2);
    }

    @Test
    void a_detached_server_is_never_killed_because_of_damage() throws Exception {
        Files.writeString(state.resolve("left-behind-by"), "");
        Files.writeString(state.resolve("released"), "a\n");
        assertThat(command("released", false)).contains("quorate-agent detach-data");

        new DetachFile(state).write(new DetachFile.Note(new NodeId("a"), "olga", true, true));
        assertThat(StateCheck.run(config)).isEmpty();
    }

    @Test
    void a_read_error_is_not_damage() throws Exception {
        Files.createDirectory(state.resolve("recovery-order"));

        assertThat(StateCheck.run(config)).isEmpty();
    }

    @Test
    void an_invalid_line_makes_the_revocations_unknown() throws Exception {
        Path file = state.resolve("tls/revocations");
        Files.delete(file);
        Files.write(file, new byte[20]);

        assertThat(StateCheck.run(config)).isEmpty();
        assertThat(LocalTransport.of(config, false)
                        .credentials()
                        .orElseThrow()
                        .clients()
                        .isComplete())
                .isFalse();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "MISSING")
    void a_damaged_first_start_is_prepared_again(FileFault fault) throws Exception {
        FirstStart start = new FirstStart(config);
        start.prepare(Integer.MAX_VALUE);
        fault.applyTo(state.resolve("founding"));

        repair(command("founding", false));

        start.prepare(Integer.MAX_VALUE);
        assertThat(start.isPrepared()).isTrue();
    }

    private String command(String file, boolean needsFence) throws Exception {
        StateCheck.Damage damage = StateCheck.run(config).orElseThrow();
        assertThat(damage.message()).startsWith("file " + state.resolve(file));
        assertThat(damage.needsFence()).isEqualTo(needsFence);
        return damage.message().substring(damage.message().lastIndexOf(": ") + 2);
    }

    private void repair(String command) throws Exception {
        assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor())
                .as(command)
                .isZero();
        assertThat(StateCheck.run(config)).isEmpty();
    }
}
