package io.quorate.agent.feature.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.IdentityException;
import io.quorate.consensus.model.AuthorityRotation.Step;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.IssuePoolCertificateRequest;
import io.quorate.proto.v1.RenewCertificateRequest;
import io.quorate.proto.v1.RevokeAccessRequest;
import io.quorate.proto.v1.RotateAuthorityRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RenewalTest {
    private static final NodeId N1 = TlsAgents.N1;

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
    void a_certificate_is_renewed_after_half_of_its_lifetime_if_it_is_renewable() throws Exception {
        assertThat(renew(issue(Caller.Role.OPERATOR, 182, 183))).isEmpty();
        assertThatThrownBy(() -> renew(agents.issue("alice"))).hasMessageContaining("--renewable");
        assertThatThrownBy(() -> renew(agents.localOperator())).hasMessageContaining("--renewable");

        String successor = renew(issue(Caller.Role.OPERATOR, 3000, 182));

        assertThat(Duration.between(
                                Instant.now(),
                                ClientCertificateFile.certificateOf(successor)
                                        .getNotAfter()
                                        .toInstant())
                        .toDays())
                .isEqualTo(364);
        assertThat(renew(successor)).isEmpty();
    }

    @Test
    void a_viewer_and_an_expired_or_revoked_certificate_get_no_successor() throws Exception {
        String due = issue(Caller.Role.OPERATOR, 300, 10);
        String successor = renew(due);
        assertThatThrownBy(() -> renew(issue(Caller.Role.VIEWER, 300, 10)))
                .hasMessageContaining("requires the operator role");
        assertThatThrownBy(() -> renew(issue(Caller.Role.OPERATOR, 300, -1))).hasMessageContaining("expired");

        assertThat(agents.call(N1, agents.localOperator())
                        .revokeAccess(RevokeAccessRequest.newBuilder()
                                .setName("pool1")
                                .setUnlisted(true)
                                .setRequestedBy("root")
                                .build())
                        .hasRevocation())
                .isTrue();

        assertThatThrownBy(() -> renew(due)).hasMessageContaining("revoked");
        assertThatThrownBy(() -> renew(successor)).hasMessageContaining("revoked");
    }

    @Test
    void no_certificate_is_exchanged_for_one_of_a_new_authority() throws Exception {
        String due = issue(Caller.Role.OPERATOR, 300, 10);

        assertThat(agents.call(N1, agents.localOperator())
                        .rotateAuthority(RotateAuthorityRequest.newBuilder()
                                .setGoal(RotateAuthorityRequest.Goal.GOAL_PREPARE)
                                .setRequestedBy("root")
                                .build())
                        .getAuthority())
                .isNotEmpty();

        assertThatThrownBy(() -> renew(due)).hasMessageContaining("is being replaced");
    }

    @Test
    void a_renewal_keeps_the_name_and_the_role_of_a_pool() throws Exception {
        String due = issue(Caller.Role.POOL, 300, 10);

        assertThat(names(renew(due))).isEqualTo(names(due)).contains("quorate://orders/pool/pool1");
        assertThatThrownBy(() -> renew(issue(Caller.Role.POOL, 300, -1))).hasMessageEndingWith("access pool1 --pool");
    }

    @Test
    void an_operator_obtains_a_pool_certificate_that_is_revoked_with_its_name() throws Exception {
        String operator = issue(Caller.Role.OPERATOR, 1, 364);
        String pool = agents.call(N1, operator)
                .issuePoolCertificate(IssuePoolCertificateRequest.getDefaultInstance())
                .getFile();

        assertThat(names(pool)).isEqualTo(names(operator).replace("/operator/", "/pool/"));
        assertThat(renew(pool)).isEmpty();
        var _ = agents.call(N1, agents.localOperator())
                .revokeAccess(RevokeAccessRequest.newBuilder()
                        .setName("pool1")
                        .setUnlisted(true)
                        .setRequestedBy("root")
                        .build());
        assertThatThrownBy(() -> renew(pool)).hasMessageContaining("revoked").hasMessageEndingWith("--pool");
    }

    @Test
    void repeated_renewals_return_the_same_successor() throws Exception {
        String due = issue(Caller.Role.POOL, 300, 10);
        String first = renew(due);

        assertThat(renew(due)).isEqualTo(first);
    }

    @Test
    void an_operator_of_the_new_authority_obtains_a_pool_certificate_during_a_rotation() throws Exception {
        var _ = agents.call(N1, agents.localOperator())
                .rotateAuthority(RotateAuthorityRequest.newBuilder()
                        .setGoal(RotateAuthorityRequest.Goal.GOAL_PREPARE)
                        .setRequestedBy("root")
                        .build());
        await().atMost(Duration.ofSeconds(30))
                .until(() -> agents.state().rotation().orElseThrow().step() == Step.PREPARED);
        String operator = ClientCertificateFile.of(
                agents.credentials(N1).files().readForClients(),
                new Caller(TlsAgents.CLUSTER, Caller.Role.OPERATOR, "pool1"),
                Instant.now(),
                Instant.now().plus(Duration.ofDays(9)),
                Optional.of(Duration.ofDays(9)),
                List.of());

        assertThat(renew(agents.call(N1, operator)
                        .issuePoolCertificate(IssuePoolCertificateRequest.getDefaultInstance())
                        .getFile()))
                .isEmpty();

        await().atMost(Duration.ofSeconds(30))
                .until(() -> agents.state().certificates().stream()
                        .anyMatch(each -> each.isPool()
                                && each.authority()
                                        .equals(agents.state()
                                                .rotation()
                                                .orElseThrow()
                                                .authority())));
    }

    private static String names(String file) throws Exception {
        return String.valueOf(ClientCertificateFile.certificateOf(file).getSubjectAlternativeNames());
    }

    private String issue(Caller.Role role, int daysOld, int daysLeft) throws IdentityException {
        Instant now = Instant.now();
        return ClientCertificateFile.of(
                CertificateAuthority.read(agents.secrets(N1)),
                new Caller(TlsAgents.CLUSTER, role, "pool1"),
                now.minus(Duration.ofDays(daysOld)),
                now.plus(Duration.ofDays(daysLeft)),
                Optional.of(Duration.ofDays(365)),
                List.of());
    }

    private String renew(String file) throws Exception {
        return agents.call(N1, file)
                .renewCertificate(RenewCertificateRequest.getDefaultInstance())
                .getFile();
    }
}
