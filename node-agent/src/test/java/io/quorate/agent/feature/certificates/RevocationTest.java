package io.quorate.agent.feature.certificates;

import static io.quorate.agent.feature.certificates.TlsAgents.ALL;
import static io.quorate.agent.feature.certificates.TlsAgents.N1;
import static io.quorate.agent.feature.certificates.TlsAgents.N2;
import static io.quorate.agent.feature.certificates.TlsAgents.N3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.consensus.model.ClientCertificate;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.GetNodeAccessRequest;
import io.quorate.proto.v1.RevokeAccessReply;
import io.quorate.proto.v1.RevokeAccessRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevocationTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final GetNodeAccessRequest GET = GetNodeAccessRequest.getDefaultInstance();

    private TlsAgents agents;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        agents = new TlsAgents(directory);
    }

    @AfterEach
    void stop() {
        agents.close();
    }

    @Test
    void a_revocation_ends_open_streams_and_covers_certificates_that_were_never_used() throws Exception {
        String unused = agents.issue("alice");
        ManagedChannel alice = use(N2, agents.issue("alice"), 1);
        ManagedChannel bob = use(N2, agents.issue("bob"), 2);

        CompletableFuture<Status> streamOfAlice = TlsAgents.openStream(alice);
        CompletableFuture<Status> streamOfBob = TlsAgents.openStream(bob);

        assertThat(revoke(request("alice")).getCertificatesCount()).isOne();

        assertThat(streamOfAlice).succeedsWithin(TIMEOUT);
        assertThat(streamOfBob).isNotDone();
        awaitStored();
        String later = agents.issue("alice");
        for (NodeId node : ALL) {
            assertRevoked(node, unused);
            assertThat(agents.call(node, later).getNodeAccess(GET).getRevocationsCount())
                    .isOne();
        }
    }

    @Test
    void a_serial_number_revokes_only_one_certificate_of_a_name() throws Exception {
        String first = agents.issue("alice");
        String second = agents.issue("alice");
        use(N1, first, 1);
        use(N1, second, 2);
        ClientCertificate listed = agents.state().certificates().get(0);
        assertThat(listed.serial()).matches("01[0-9A-F]{30}");

        revoke(request("alice").setSerial(listed.serial().toLowerCase(Locale.ROOT)));

        awaitStored();
        assertRevoked(N3, first);
        assertThat(agents.call(N3, second).getNodeAccess(GET).getRevocationsCount())
                .isOne();
    }

    @Test
    void a_restarted_agent_rejects_the_certificate_before_it_has_replayed_the_raft_log() throws Exception {
        String alice = agents.issue("alice");
        revoke(request("alice").setUnlisted(true));
        awaitStored();

        agents.stop(N2);
        agents.start(N2, new ScriptedLog().state(ClusterState.EMPTY));

        assertRevoked(N2, alice);
    }

    @Test
    void a_new_member_serves_no_user_before_it_has_read_the_earlier_revocations() throws Exception {
        Path file = agents.secrets(N2).resolveSibling("tls").resolve("revocations");
        await().atMost(TIMEOUT).until(() -> Files.exists(file));
        agents.stop(N2);
        Files.delete(file);
        agents.start(N2, new ScriptedLog().state(ClusterState.EMPTY), 2, true);

        assertThatThrownBy(() -> agents.call(N2, agents.issue("alice")).getNodeAccess(GET))
                .hasMessageContainingAll("UNAVAILABLE", "has not read the revoked certificates");
        use(N2, agents.localOperator(), 0);
    }

    @Test
    void a_node_that_accepts_plaintext_neither_confirms_nor_accepts_a_revocation() throws Exception {
        revoke(request("alice").setUnlisted(true));
        awaitStored();
        agents.stop(N1);
        agents.start(N1, agents.log(N1), 1, false);

        assertThat(agents.call(N1, agents.localOperator()).getNodeAccess(GET).getRevocationsList())
                .isEmpty();
        assertThatThrownBy(() -> revoke(request("bob").setUnlisted(true)))
                .hasMessageContaining("complete the migration to TLS");
    }

    @Test
    void a_mistyped_name_or_serial_number_and_a_dry_run_revoke_nothing() throws Exception {
        String alice = agents.issue("alice");
        use(N1, alice, 1);

        assertThatThrownBy(() -> revoke(request("alicia"))).hasMessageContainingAll("\"alicia\"", "--unlisted");
        assertThatThrownBy(() -> revoke(request("a b").setUnlisted(true)))
                .hasMessageContaining("invalid value \"a b\" for NAME");
        assertThatThrownBy(() -> revoke(request("alice").setSerial("01")))
                .hasMessageContaining("invalid value \"01\" for --serial");
        assertThatThrownBy(() ->
                        agents.call(N1, alice).revokeAccess(request("alice").build()))
                .hasMessageContaining("which this command uses");
        revoke(request("alice").setDryRun(true));

        assertThat(agents.state().revocations()).isEmpty();
    }

    @Test
    void the_certificate_on_a_node_is_neither_listed_nor_revoked_with_its_name() throws Exception {
        String namesake = agents.issue("operator");
        revoke(request("operator").setUnlisted(true));

        awaitStored();
        assertRevoked(N1, namesake);
        use(N1, agents.localOperator(), 0);
    }

    /** Makes a call, and waits until the cluster lists the given number of certificates. */
    private ManagedChannel use(NodeId node, String certificate, int listed) throws Exception {
        ManagedChannel channel = agents.connect(node, certificate);
        assertThat(TlsAgents.call(channel).getNodeAccess(GET).getRotationObstaclesList())
                .isEmpty();
        await().atMost(TIMEOUT).until(() -> agents.state().certificates().size() == listed);
        return channel;
    }

    private void awaitStored() {
        await().atMost(TIMEOUT)
                .until(() -> ALL.stream()
                        .noneMatch(node ->
                                agents.credentials(node).clients().stored().isEmpty()));
    }

    private void assertRevoked(NodeId node, String certificate) {
        assertThatThrownBy(() -> agents.call(node, certificate).getNodeAccess(GET))
                .hasMessageContainingAll("UNAUTHENTICATED", "was revoked on");
    }

    private static RevokeAccessRequest.Builder request(String name) {
        return RevokeAccessRequest.newBuilder().setName(name);
    }

    private RevokeAccessReply revoke(RevokeAccessRequest.Builder request) throws Exception {
        return agents.call(N1, agents.localOperator()).revokeAccess(request.build());
    }
}
