package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.AccessSamples.NEW_AUTHORITY;
import static io.quorate.consensus.model.AccessSamples.OLD_AUTHORITY;
import static io.quorate.consensus.model.AccessSamples.certificate;
import static io.quorate.consensus.model.AccessSamples.rotation;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.RecordCertificate;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.RevokeAccess;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.command.UpdateRotation;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.AuthorityRotation;
import io.quorate.consensus.model.AuthorityRotation.Step;
import io.quorate.consensus.model.ClientCertificate;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Revocation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AccessTransitionsTest {
    private static final Revocation ALICE = new Revocation("alice", "", 5, "ops");

    private ClusterState state = ClusterStates.healthy()
            .change()
            .formatVersion(ClusterCommand.RECONFIGURATION_FORMAT)
            .build();

    @Test
    void a_pool_certificate_is_listed_only_when_no_agent_would_store_it_as_an_operators() {
        RecordCertificate pool = new RecordCertificate(new ClientCertificate("1", "web", false, 1, 2, "ca", true), 1);
        state = state.change().formatVersion(12).build();
        assertThat(rejection(pool)).isPresent();

        state = state.change().formatVersion(13).build();
        accept(pool);
    }

    @Test
    void revoking_a_name_covers_unlisted_certificates_but_not_later_ones() {
        accept(new RevokeAccess(ALICE));
        accept(new RevokeAccess(ALICE));

        AccessState access = state.access();
        assertThat(access.revocations()).containsExactly(ALICE);
        assertThat(access.revocationOf(certificate("alice", 0, OLD_AUTHORITY))).contains(ALICE);
        assertThat(access.revocationOf(certificate("alice", 5, OLD_AUTHORITY))).contains(ALICE);
        assertThat(access.revocationOf(certificate("alice", 6, OLD_AUTHORITY))).isEmpty();
        assertThat(access.revocationOf(certificate("bob", 1, OLD_AUTHORITY))).isEmpty();
    }

    @Test
    void a_full_list_drops_only_a_revoked_or_expired_certificate_and_keeps_the_revocation() {
        for (int serial = 1; serial <= AccessState.MAX_CERTIFICATES; serial++) {
            accept(new RecordCertificate(certificate("user", serial, OLD_AUTHORITY), 1));
        }
        RecordCertificate extra = new RecordCertificate(certificate("extra", 900, OLD_AUTHORITY), 1);
        assertThat(rejection(extra)).contains(Code.LIST_IS_FULL);
        assertThat(rejection(new RecordCertificate(extra.certificate(), 10_001)))
                .isEmpty();

        accept(new RevokeAccess(new Revocation("user", "9", 1, "ops")));
        accept(extra);

        assertThat(state.access().certificates())
                .hasSize(AccessState.MAX_CERTIFICATES)
                .contains(extra.certificate())
                .doesNotContain(certificate("user", 9, OLD_AUTHORITY));
        assertThat(state.access().revocationOf(certificate("user", 9, OLD_AUTHORITY)))
                .isPresent();
    }

    @Test
    void a_full_list_of_revocations_drops_only_those_of_expired_certificates() {
        accept(new RecordCertificate(certificate("bob", 1, OLD_AUTHORITY), 1));
        accept(new RevokeAccess(new Revocation("bob", "1", 1, "ops")));
        for (int i = 1; i < AccessState.MAX_REVOCATIONS; i++) {
            accept(new RevokeAccess(new Revocation("user" + i, "", 1, "ops")));
        }

        assertThat(rejection(new RevokeAccess(ALICE))).contains(Code.LIST_IS_FULL);
        accept(new RevokeAccess(new Revocation("alice", "", 10_001, "ops")));
        assertThat(state.access().revocations())
                .hasSize(AccessState.MAX_REVOCATIONS)
                .noneMatch(each -> each.name().equals("bob"));
        assertThat(rejection(new RevokeAccess(new Revocation("carol", "", 10_001, "ops"))))
                .contains(Code.LIST_IS_FULL);
    }

    @Test
    void a_completed_rotation_drops_only_what_belongs_to_the_previous_authority() {
        prepare();
        Revocation later = new Revocation("bob", "", 9, "ops");
        accept(new RevokeAccess(later));
        List.of(Step.TRUSTING, Step.SWITCHING, Step.RETIRING).forEach(step -> accept(to(step)));
        accept(UpdateRotation.of(state, Optional.empty()));

        assertThat(state.access())
                .isEqualTo(new AccessState(
                        List.of(certificate("bob", 2, NEW_AUTHORITY)),
                        List.of(later),
                        Optional.empty(),
                        NEW_AUTHORITY));
        assertThat(rejection(UpdateRotation.of(
                        state,
                        Optional.of(new AuthorityRotation(Step.TRUSTING, NEW_AUTHORITY, List.of(OLD_AUTHORITY), 0)))))
                .as("a repeated start")
                .contains(Code.RECORDED_MEANWHILE);
    }

    @Test
    void a_cancelled_rotation_keeps_the_revocations() {
        prepare();
        accept(to(Step.CANCELLING));
        accept(UpdateRotation.of(state, Optional.empty()));

        assertThat(state.access())
                .isEqualTo(new AccessState(
                        List.of(certificate("alice", 1, OLD_AUTHORITY)), List.of(ALICE), Optional.empty(), ""));
    }

    @Test
    void a_rotation_skips_no_step_and_cannot_be_cancelled_after_the_switch_has_begun() {
        prepare();
        assertThat(List.of(to(Step.SWITCHING), to(Step.RETIRING), UpdateRotation.of(state, Optional.empty())))
                .allSatisfy(update -> assertThat(rejection(update)).contains(Code.RECORDED_MEANWHILE));

        accept(to(Step.TRUSTING));
        UpdateRotation staleCancellation = to(Step.CANCELLING);
        accept(to(Step.SWITCHING));

        assertThat(List.of(staleCancellation, to(Step.CANCELLING), to(Step.TRUSTING)))
                .allSatisfy(update -> assertThat(rejection(update)).contains(Code.RECORDED_MEANWHILE));
    }

    @Test
    void a_step_does_not_end_if_a_member_was_added_since_the_confirmations() {
        prepare();
        accept(to(Step.TRUSTING));
        UpdateRotation confirmed = to(Step.SWITCHING);
        state = state.change()
                .lastRaftIncarnation(state.lastRaftIncarnation() + 1)
                .build();

        assertThat(rejection(confirmed)).contains(Code.RECORDED_MEANWHILE);
    }

    @Test
    void the_commands_wait_for_the_format_that_all_agents_must_support() {
        state = ClusterStates.healthy().change().formatVersion(6).build();

        assertThat(rejection(new RevokeAccess(ALICE))).contains(Code.NOT_UNDERSTOOD);
    }

    private void prepare() {
        accept(new RecordCertificate(certificate("alice", 1, OLD_AUTHORITY), 1));
        accept(new RevokeAccess(ALICE));
        accept(to(Step.PREPARING));
        accept(to(Step.PREPARED));
        accept(new RecordCertificate(certificate("bob", 2, NEW_AUTHORITY), 1));
    }

    private UpdateRotation to(Step step) {
        return UpdateRotation.of(state, Optional.of(rotation(step)));
    }

    private void accept(ClusterCommand command) {
        Transition transition = ClusterStateMachine.apply(state, command);
        assertThat(transition.rejection()).isEmpty();
        state = transition.state();
    }

    private Optional<Code> rejection(ClusterCommand command) {
        return ClusterStateMachine.apply(state, command).rejection().map(Rejection::code);
    }

    @Test
    void the_first_expiry_ignores_revoked_and_renewed_certificates() {
        AccessState access = AccessState.EMPTY.withCertificates(List.of(
                new ClientCertificate("1", "pool", false, 5, 10, "ca"),
                new ClientCertificate("2", "pool", false, 5, 90, "ca"),
                new ClientCertificate("3", "alice", false, 0, 20, "ca"),
                new ClientCertificate("4", "alice", false, 0, 30, "ca")));

        assertThat(AccessState.EMPTY.firstExpiryMs()).isEmpty();
        assertThat(access.firstExpiryMs()).contains(20L);
        assertThat(access.withRevocations(List.of(new Revocation("alice", "3", 6, "root")))
                        .firstExpiryMs())
                .contains(30L);
    }
}
