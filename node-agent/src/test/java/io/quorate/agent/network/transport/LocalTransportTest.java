package io.quorate.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.config.AgentConfig.ListenAddresses;
import io.quorate.agent.config.AgentConfig.RaftSettings;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.IdentityException;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which transport an agent uses at startup, depending on its earlier use of plaintext and TLS. */
@Tag("lengthy")
class LocalTransportTest {
    @TempDir
    private Path root;

    @BeforeEach
    void makeAuthority() throws IOException {
        CertificateAuthority.create(Files.createDirectories(root.resolve("secrets")));
    }

    @Test
    void a_cluster_that_reverted_to_plaintext_can_migrate_to_tls_again_one_agent_at_a_time() throws Exception {
        assertThat(LocalTransport.of(config(false), true).stage()).isEqualTo(TlsMigrationStage.DONE);
        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.DONE);

        assertThat(LocalTransport.of(config(true), false).stage()).isEqualTo(TlsMigrationStage.PLAINTEXT);

        // The other agents still use only plaintext, so using only TLS would isolate this agent.
        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.LISTENS);
    }

    @Test
    void an_agent_that_has_used_tls_does_not_fall_back_to_plaintext_when_its_secrets_are_missing() throws Exception {
        LocalTransport.of(config(false), true);
        Files.move(root.resolve("secrets"), root.resolve("elsewhere"));

        assertThatThrownBy(() -> LocalTransport.of(config(false), false))
                .hasMessageContaining("authority.pem is missing, but this agent has used TLS before")
                .hasMessageContaining("transport: plaintext");
        assertThat(LocalTransport.of(config(true), false).stage()).isEqualTo(TlsMigrationStage.PLAINTEXT);
        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.PLAINTEXT);
    }

    @Test
    void a_joining_node_adopts_the_transport_of_the_members() throws Exception {
        // The node was started with --bootstrap by mistake, or was previously a member of another cluster.
        assertThat(LocalTransport.of(config(false), true).stage()).isEqualTo(TlsMigrationStage.DONE);

        try (ApiServer member = member(AgentTransport.plaintext())) {
            LocalTransport joining = LocalTransport.forJoiningNode(config(false), List.of(address(member)));

            assertThat(joining.stage()).isEqualTo(TlsMigrationStage.LISTENS);
        }
    }

    @Test
    void the_migration_does_not_advance_until_all_members_are_known() throws Exception {
        LocalTransport own = LocalTransport.of(config(false), false);

        assertThat(own.advance(List.of(), false)).isEmpty();
        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.LISTENS);

        assertThat(own.advance(List.of(), true)).isPresent();
        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.DIALS);
    }

    @Test
    void reports_which_agents_must_be_restarted_to_accept_tls() throws Exception {
        Path secrets = root.resolve("secrets");
        Path elsewhere = Files.move(secrets, root.resolve("elsewhere"));
        LocalTransport early = LocalTransport.of(config(false), false);
        assertThat(early.advance(List.of(), true)).isEmpty();

        Files.move(elsewhere, secrets);
        assertThat(early.advance(List.of(), true))
                .hasValueSatisfying(message ->
                        assertThat(message).contains("a certificate authority is now available: restart the agent"));
        assertThat(LocalTransport.of(config(true), false).advance(List.of(), true))
                .as("plaintext is configured explicitly")
                .isEmpty();

        try (ApiServer other = member(AgentTransport.plaintext())) {
            // A probe that times out on a busy machine reports nothing, and the agent repeats it.
            LocalTransport own = LocalTransport.of(config(false), false);
            Optional<String> report = Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> own.advance(List.of(address(other)), true), Optional::isPresent);
            assertThat(report)
                    .hasValueSatisfying(message -> assertThat(message)
                            .contains("the agent at " + address(other) + " does not", "restart its agent"));
        }
    }

    @Test
    void an_agent_with_a_certificate_starts_on_a_full_disk() throws Exception {
        LocalTransport.of(config(false), true);
        byte[] before = Files.readAllBytes(root.resolve("state/tls/node.pem"));
        // This directory makes any attempt to write the certificate fail.
        Files.createDirectories(root.resolve("state/tls/node.pem.next/x"));

        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.DONE);
        assertThat(Files.readAllBytes(root.resolve("state/tls/node.pem"))).isEqualTo(before);
    }

    @Test
    void a_truncated_certificate_is_regenerated_if_the_ca_key_is_present() throws Exception {
        LocalTransport.of(config(false), true);
        Path file = root.resolve("state/tls/node.pem");
        byte[] whole = Files.readAllBytes(file);
        Path key = root.resolve("secrets").resolve(CertificateAuthority.KEY);

        Files.write(file, Arrays.copyOf(whole, whole.length / 2));
        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.DONE);

        // The regenerated file must be complete, because without the CA key it cannot be regenerated again.
        Path elsewhere = Files.move(key, root.resolve("elsewhere"));
        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.DONE);
        Files.write(file, Arrays.copyOf(whole, whole.length / 2));
        assertThatThrownBy(() -> LocalTransport.of(config(false), false))
                .isInstanceOf(IdentityException.class)
                .hasMessageContaining(file.toString());
        Files.move(elsewhere, key);
        assertThat(LocalTransport.of(config(false), false).stage()).isEqualTo(TlsMigrationStage.DONE);
    }

    private static Address address(ApiServer server) {
        return new Address("127.0.0.1", server.port());
    }

    private static ApiServer member(AgentTransport transport) throws Exception {
        return ApiServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "listen.api",
                List.of(new Peers()),
                transport);
    }

    @Test
    void a_new_host_without_the_ca_key_is_reported_until_a_start_with_the_key() throws Exception {
        Path key = root.resolve("secrets/authority.key");
        Path offline = root.resolve("offline.key");
        AgentConfig moved = config(false, "[::1]:2");
        LocalTransport.of(config(false), true);
        Files.move(key, offline);
        assertThat(LocalTransport.outdatedCertificate(config(false))).isEmpty();
        assertThat(LocalTransport.outdatedCertificate(moved).orElseThrow())
                .contains("does not name ::1", key.toString());

        Files.move(offline, key);
        assertThat(LocalTransport.outdatedCertificate(moved)).isEmpty();
        LocalTransport.of(moved, false);
        Files.delete(key);

        assertThat(LocalTransport.outdatedCertificate(moved)).isEmpty();
    }

    private AgentConfig config(boolean isPlaintext) {
        return config(isPlaintext, "127.0.0.1:2");
    }

    private AgentConfig config(boolean isPlaintext, String api) {
        Path state = root.resolve("state");
        Member self =
                new Member(new NodeId("n1"), MemberKind.WITNESS, "127.0.0.1:1", api, "", 50, Member.FIRST_INCARNATION);
        return new AgentConfig(
                "demo",
                self.id(),
                new Directories(state, state.resolve("raft"), root.resolve("secrets"), state.resolve("lease")),
                List.of(self),
                new ListenAddresses(
                        new Address("127.0.0.1", 1),
                        new Address("127.0.0.1", 2),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()),
                Optional.empty(),
                new AgentConfig.Hooks(Optional.empty(), Duration.ofSeconds(10)),
                CrashPolicy.DEFAULT,
                ClusterSettings.DEFAULT,
                LeaseArithmetic.GUARD_STOP_TIME,
                new RaftSettings(Duration.ofMillis(500), Duration.ofMillis(900), 0),
                Duration.ofMillis(500),
                Set.of(),
                Map.of(),
                isPlaintext);
    }

    private static final class Peers extends PeerServiceGrpc.PeerServiceImplBase {
        @Override
        public void probe(ProbeRequest request, StreamObserver<ProbeReply> reply) {
            reply.onNext(ProbeReply.getDefaultInstance());
            reply.onCompleted();
        }
    }
}
