package io.quorate.agent.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.ApiServer;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.config.AgentConfig.ListenAddresses;
import io.quorate.agent.config.AgentConfig.RaftSettings;
import io.quorate.agent.observation.CrashPolicy;
import io.quorate.agent.pki.Authority;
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
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which transport an agent uses at startup, depending on its earlier use of plaintext and TLS. */
class OwnTransportTest {
    @TempDir
    private Path root;

    @BeforeEach
    void makeAuthority() throws IOException {
        Authority.make(Files.createDirectories(root.resolve("secrets")));
    }

    @Test
    void a_cluster_that_went_back_to_plaintext_can_go_over_to_tls_again_one_agent_at_a_time() throws Exception {
        assertThat(OwnTransport.of(config(false), true).stage()).isEqualTo(Stage.DONE);
        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.DONE);

        assertThat(OwnTransport.of(config(true), false).stage()).isEqualTo(Stage.PLAINTEXT);

        // The other agents still use only plaintext, so using only TLS would isolate this agent.
        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.LISTENS);
    }

    @Test
    void an_agent_that_has_spoken_tls_does_not_fall_back_to_plaintext_when_its_secrets_are_not_there()
            throws Exception {
        OwnTransport.of(config(false), true);
        Files.move(root.resolve("secrets"), root.resolve("elsewhere"));

        assertThatThrownBy(() -> OwnTransport.of(config(false), false))
                .hasMessageContaining("authority.pem is missing, and this agent has spoken TLS")
                .hasMessageContaining("transport: plaintext");
        assertThat(OwnTransport.of(config(true), false).stage()).isEqualTo(Stage.PLAINTEXT);
        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.PLAINTEXT);
    }

    @Test
    void who_joins_speaks_as_the_members_do_whatever_it_spoke_before() throws Exception {
        // The node was started with --bootstrap by mistake, or was previously a member of another cluster.
        assertThat(OwnTransport.of(config(false), true).stage()).isEqualTo(Stage.DONE);

        try (ApiServer member = member(AgentTransport.plaintext())) {
            OwnTransport joining = OwnTransport.ofJoining(config(false), List.of(address(member)));

            assertThat(joining.stage()).isEqualTo(Stage.LISTENS);
        }
    }

    @Test
    void nobody_goes_on_while_it_may_not_know_all_members() throws Exception {
        OwnTransport own = OwnTransport.of(config(false), false);

        assertThat(own.goOn(List.of(), false)).isEmpty();
        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.LISTENS);

        assertThat(own.goOn(List.of(), true)).isPresent();
        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.DIALS);
    }

    @Test
    void a_person_is_told_who_has_to_be_restarted_before_all_agents_take_tls() throws Exception {
        Path secrets = root.resolve("secrets");
        Path elsewhere = Files.move(secrets, root.resolve("elsewhere"));
        OwnTransport early = OwnTransport.of(config(false), false);
        assertThat(early.goOn(List.of(), true)).isEmpty();

        Files.move(elsewhere, secrets);
        assertThat(early.goOn(List.of(), true))
                .hasValueSatisfying(told -> assertThat(told).contains("has an authority by now: restart it"));
        assertThat(OwnTransport.of(config(true), false).goOn(List.of(), true))
                .as("plaintext is configured explicitly")
                .isEmpty();

        try (ApiServer other = member(AgentTransport.plaintext())) {
            assertThat(OwnTransport.of(config(false), false).goOn(List.of(address(other)), true))
                    .hasValueSatisfying(
                            told -> assertThat(told).contains("that at " + address(other) + " does not", "restart it"));
        }
    }

    @Test
    void a_full_disk_keeps_no_agent_from_its_start_that_has_a_certificate() throws Exception {
        OwnTransport.of(config(false), true);
        byte[] before = Files.readAllBytes(root.resolve("state/tls/node.pem"));
        // This directory makes any attempt to write the certificate fail.
        Files.createDirectories(root.resolve("state/tls/node.pem.next/x"));

        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.DONE);
        assertThat(Files.readAllBytes(root.resolve("state/tls/node.pem"))).isEqualTo(before);
    }

    @Test
    void a_cut_off_certificate_is_made_anew_where_the_authoritys_key_is() throws Exception {
        OwnTransport.of(config(false), true);
        Path file = root.resolve("state/tls/node.pem");
        byte[] whole = Files.readAllBytes(file);
        Path key = root.resolve("secrets").resolve(Authority.KEY);

        Files.write(file, Arrays.copyOf(whole, whole.length / 2));
        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.DONE);

        // The regenerated file must be complete, because without the CA key it cannot be regenerated again.
        Path elsewhere = Files.move(key, root.resolve("elsewhere"));
        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.DONE);
        Files.write(file, Arrays.copyOf(whole, whole.length / 2));
        assertThatThrownBy(() -> OwnTransport.of(config(false), false))
                .isInstanceOf(IdentityException.class)
                .hasMessageContaining(file.toString());
        Files.move(elsewhere, key);
        assertThat(OwnTransport.of(config(false), false).stage()).isEqualTo(Stage.DONE);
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

    private AgentConfig config(boolean isPlaintext) {
        Path state = root.resolve("state");
        Member self = new Member(
                new NodeId("n1"), MemberKind.WITNESS, "127.0.0.1:1", "127.0.0.1:2", "", 50, Member.FIRST_INCARNATION);
        return new AgentConfig(
                "demo",
                self.id(),
                new Directories(state, state.resolve("raft"), root.resolve("secrets"), state.resolve("lease")),
                List.of(self),
                new ListenAddresses(
                        new Address("127.0.0.1", 1), new Address("127.0.0.1", 2), Optional.empty(), Optional.empty()),
                Optional.empty(),
                new AgentConfig.Hooks(Optional.empty(), Duration.ofSeconds(10)),
                CrashPolicy.DEFAULT,
                ClusterSettings.DEFAULT,
                LeaseArithmetic.GUARD_STOP_TIME,
                new RaftSettings(Duration.ofMillis(500), Duration.ofMillis(900), 0),
                Duration.ofMillis(500),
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
