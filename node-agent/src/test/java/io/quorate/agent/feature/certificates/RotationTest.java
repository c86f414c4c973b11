package io.quorate.agent.feature.certificates;

import static io.quorate.agent.feature.certificates.TlsAgents.ALL;
import static io.quorate.agent.feature.certificates.TlsAgents.N1;
import static io.quorate.agent.feature.certificates.TlsAgents.N2;
import static io.quorate.agent.feature.certificates.TlsAgents.N3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.quorate.agent.pki.AuthorityFiles;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.NextAuthority;
import io.quorate.consensus.model.AuthorityRotation;
import io.quorate.consensus.model.AuthorityRotation.Step;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.GetNodeAccessRequest;
import io.quorate.proto.v1.RotateAuthorityRequest;
import io.quorate.proto.v1.RotateAuthorityRequest.Goal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("lengthy")
class RotationTest {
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
    void a_rotation_replaces_the_authority_everywhere_and_can_be_repeated() throws Exception {
        String alice = agents.issue("alice");
        CompletableFuture<Status> stream = TlsAgents.openStream(agents.connect(N2, alice));

        awaitOnly(rotate(Goal.GOAL_COMPLETE));

        assertThat(stream).succeedsWithin(TIMEOUT);
        assertThatThrownBy(() -> agents.call(N2, alice).getNodeAccess(GET))
                .hasMessageContaining("was not signed by this node's certificate authority");
        // The nodes must now reach each other with their new certificates, and not resume their TLS sessions.
        awaitOnly(rotate(Goal.GOAL_COMPLETE));
    }

    @Test
    void a_certificate_that_is_issued_after_the_preparation_works_before_and_after_the_rotation() throws Exception {
        String earlier = agents.issue("alice");
        String authority = prepare();
        String later = agents.issue("alice");
        for (String certificate : List.of(earlier, later)) {
            assertThat(agents.call(N3, certificate).getNodeAccess(GET).getRotationObstaclesList())
                    .isEmpty();
        }
        assertThatThrownBy(() -> agents.call(N1, earlier).rotateAuthority(request(Goal.GOAL_COMPLETE)))
                .hasMessageContaining("would invalidate the client certificate of alice");

        assertThat(agents.call(N1, later)
                        .rotateAuthority(request(Goal.GOAL_COMPLETE))
                        .getAuthority())
                .isEqualTo(authority);

        awaitOnly(authority);
        assertThat(agents.call(N3, later).getNodeAccess(GET).getRevocationsCount())
                .isZero();
    }

    @Test
    void a_rotation_waits_for_a_stopped_node_and_gives_it_a_missing_key() throws Exception {
        String authority = prepare();
        agents.stop(N3);
        Files.delete(agents.secrets(N3).resolve(AuthorityFiles.NEXT));
        Files.delete(agents.secrets(N3).resolve(CertificateAuthority.KEY));

        rotate(Goal.GOAL_COMPLETE);

        var coordinator = agents.call(N1, agents.localOperator());
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(coordinator.getNodeAccess(GET).getRotationObstaclesList())
                        .singleElement()
                        .asString()
                        .startsWith("n3: the agent does not respond: ")
                        .contains("Connection refused"));
        assertThat(step()).contains(Step.TRUSTING);
        agents.start(N3, agents.log(N3));
        awaitOnly(authority);
    }

    @Test
    void a_node_that_lacks_the_prepared_key_gets_it_from_another_node() throws Exception {
        String authority = prepare();
        agents.stop(N3);
        Files.delete(agents.secrets(N3).resolve(AuthorityFiles.NEXT));
        agents.start(N3, agents.log(N3));

        agents.stop(N2);
        agents.start(N2, agents.log(N2));

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                new AuthorityFiles(agents.secrets(N3)).next().map(NextAuthority::fingerprint))
                        .contains(authority));
        assertThat(step()).contains(Step.PREPARED);
    }

    @Test
    void a_rotation_does_not_start_without_every_member() throws Exception {
        List<String> before = agents.credentials(N1).trusted();
        agents.stop(N3);

        assertThatThrownBy(() -> rotate(Goal.GOAL_COMPLETE)).hasMessageContaining("n3: the agent does not respond");

        assertThat(step()).isEmpty();
        assertThat(new AuthorityFiles(agents.secrets(N1)).readForClients().fingerprints())
                .isEqualTo(before);
    }

    @Test
    void a_cancellation_returns_to_the_previous_authority() throws Exception {
        String previous = agents.credentials(N1).trusted().get(0);
        assertThatThrownBy(() -> rotate(Goal.GOAL_CANCEL)).hasMessageContaining("no rotation");
        prepare();

        rotate(Goal.GOAL_CANCEL);

        awaitOnly(previous);
    }

    private String prepare() throws Exception {
        String authority = rotate(Goal.GOAL_PREPARE);
        await().atMost(TIMEOUT).until(() -> step().equals(Optional.of(Step.PREPARED)));
        return authority;
    }

    private Optional<Step> step() {
        return agents.state().rotation().map(AuthorityRotation::step);
    }

    private void awaitOnly(String authority) throws Exception {
        await().atMost(TIMEOUT).until(() -> step().isEmpty());
        for (NodeId node : ALL) {
            assertThat(agents.credentials(node).trusted()).containsExactly(authority);
            assertThat(CertificateAuthority.read(agents.secrets(node)).fingerprints())
                    .containsExactly(authority);
            assertThat(agents.secrets(node).resolve(AuthorityFiles.NEXT)).doesNotExist();
            assertThat(agents.call(node, agents.localOperator())
                            .getNodeAccess(GET)
                            .getRevocationsCount())
                    .isZero();
        }
    }

    private String rotate(Goal goal) throws Exception {
        return agents.call(N1, agents.localOperator())
                .rotateAuthority(request(goal))
                .getAuthority();
    }

    private static RotateAuthorityRequest request(Goal goal) {
        return RotateAuthorityRequest.newBuilder().setGoal(goal).build();
    }
}
