package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.TIMELINE;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.common.PromotionCause;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.StateCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** In these tests, node-a has written timeline 2, and node-b has been reverted to an earlier position on it. */
class AcknowledgementTransitionsTest {
    private static final WalPosition ACKNOWLEDGED = position("0/3000100");
    private static final WalPosition REVERTED = position("0/2800000");
    private static final AcknowledgedWal OWN = new AcknowledgedWal(ACKNOWLEDGED, EPOCH, 0);

    private ClusterState state = ClusterStates.quorum(ClusterStates.healthy())
            .change()
            .formatVersion(Acknowledgements.FORMAT)
            .build();

    @Test
    void enough_promises_do_not_elect_a_node_that_lacks_the_acknowledged_position() {
        apply(renewal(ACKNOWLEDGED));
        apply(renewal(REVERTED));
        expire();

        assertThat(ClusterStateMachine.apply(state, election(REVERTED))
                        .rejection()
                        .map(Rejection::code))
                .contains(Rejection.Code.BEHIND_EVIDENCE);
        apply(election(ACKNOWLEDGED));
        promote(ACKNOWLEDGED);
        assertThat(OWN.isLostIn(state)).isFalse();
        assertThat(state.acknowledgements().position()).contains(ACKNOWLEDGED);
        assertThat(state.acknowledgements().incomplete()).isEmpty();
    }

    @Test
    void a_forced_failover_abandons_the_history_even_if_another_election_follows() throws CodecException {
        apply(renewal(ACKNOWLEDGED));
        force(REVERTED);
        expire();
        apply(election(REVERTED));
        promote(REVERTED);

        assertAbandoned();
    }

    @Test
    void an_election_under_async_abandons_the_history() throws CodecException {
        apply(renewal(ACKNOWLEDGED));
        state = state.change().settings(ClusterStates.ASYNC).build();
        expire();
        apply(election(REVERTED));
        promote(REVERTED);

        assertAbandoned();
    }

    @Test
    void a_delayed_renewal_does_not_restore_the_position_of_a_replaced_database() throws CodecException {
        apply(renewal(ACKNOWLEDGED));
        apply(new ClusterCommand.ReplaceDatabase(
                new DatabaseReplacement(NODE_A, EPOCH, ClusterStates.SYSTEM_IDENTIFIER, 7, 17, "ops")));
        apply(renewal(ACKNOWLEDGED));

        assertAbandoned();
    }

    @Test
    void a_demotion_abandons_the_history() throws CodecException {
        apply(renewal(ACKNOWLEDGED));
        state = SourceTransitions.demoted(state, Optional.empty());

        assertAbandoned();
    }

    @Test
    void a_quorum_recovery_also_abandons_the_promotions_that_it_does_not_know() throws CodecException {
        AcknowledgedWal unknown = new AcknowledgedWal(position(3, "0/4000100"), EPOCH.next(), 5);
        apply(renewal(ACKNOWLEDGED));
        assertThat(unknown.isLostIn(state)).isTrue();
        state = QuorumRecovery.recovered(state, Set.of(NODE_A, NODE_C), "ops");

        assertAbandoned();
        assertThat(unknown.isLostIn(state)).isFalse();
    }

    @Test
    void a_later_forced_failover_does_not_accept_a_loss_that_the_raft_log_had_forgotten() {
        expire();
        apply(election(REVERTED));
        promote(REVERTED);
        assertThat(OWN.isLostIn(state)).isTrue();

        force(position(3, "0/5000000"));
        promote(position(3, "0/5000000"));
        assertThat(OWN.isLostIn(state)).isTrue();
        assertThat(OWN.incompleteTimeline(state)).contains(new Timeline(3));
    }

    @Test
    void a_timeline_that_was_issued_twice_is_told_apart_by_the_id_of_its_promotion() {
        assertThat(OWN.isLostIn(state)).isFalse();
        assertThat(new AcknowledgedWal(ACKNOWLEDGED, EPOCH, 5).isLostIn(state)).isTrue();
    }

    @Test
    void a_loss_stays_recorded_after_its_event_and_the_data_of_its_node_are_gone() throws CodecException {
        state = state.change().formatVersion(10).build();
        apply(new ClusterCommand.RecordDecisions(
                0,
                List.of(new LoggedDecision(
                        NODE_B,
                        EPOCH,
                        "",
                        "keeps flushed WAL that is missing from timeline 2",
                        List.of("code: lost_wal_kept"),
                        "",
                        0))));
        apply(new ClusterCommand.UseFormat(Acknowledgements.FORMAT));
        apply(new RecordKeptWal(NODE_B, true, Optional.of(new Timeline(3))));
        assertThat(StateCodec.decode(StateCodec.encode(state))).isEqualTo(state);
        apply(new RecordKeptWal(NODE_B, false, Optional.empty()));

        assertThat(AcknowledgementTransitions.migrated(
                        state.change().decisions(DecisionLog.EMPTY).build()))
                .isEqualTo(Acknowledgements.NONE.withIncomplete(TIMELINE).withIncomplete(new Timeline(3)));
    }

    @Test
    void an_earlier_format_stores_nothing() {
        state = state.change().formatVersion(Acknowledgements.FORMAT - 1).build();
        assertThat(ClusterStateMachine.apply(state, renewal(ACKNOWLEDGED)).rejection())
                .isPresent();
        force(REVERTED);

        assertThat(state.acknowledgements()).isEqualTo(Acknowledgements.NONE);
    }

    @Test
    void stored_fields_take_precedence_over_the_sentence_from_the_command_to_the_snapshot() throws CodecException {
        ReasonFields fields =
                ReasonFields.of(PromotionCause.LEASE_EXPIRED).relyingOn(Optional.of(NODE_A), List.of(NODE_C));
        apply(new ClusterCommand.BeginSwitchover(
                1,
                Switchover.Kind.SWITCHOVER,
                Optional.of(NODE_A),
                NODE_B,
                "ops, accepting the loss of slots",
                false,
                ReasonFields.NONE.in(state)));
        apply(new ClusterCommand.ReleaseLease(
                NODE_A,
                EPOCH,
                5,
                Optional.empty(),
                Optional.empty(),
                "reworded",
                ReasonFields.NONE.with(Flag.DECLARED_DOWN).in(state)));
        apply(new ClusterCommand.GrantLease(
                NODE_B,
                EPOCH.next(),
                new Evidence.Promises(promises(ACKNOWLEDGED)),
                "failover to node-b by ops",
                fields.in(state)));
        promote(ACKNOWLEDGED);

        assertThat(StateCodec.decode(StateCodec.encode(state))).isEqualTo(state);
        assertThat(state.primary().map(Promotion::fields)).contains(fields);
        assertThat(state.lease().flatMap(Lease::predecessor).orElseThrow().wasDeclaredDown())
                .isTrue();
        assertThat(state.lastSwitchover().orElseThrow().switchover().fields().flags())
                .isEmpty();
    }

    @Test
    void the_position_of_a_contradicted_node_blocks_the_election_or_marks_its_promotion() {
        RecordKeptWal report = new RecordKeptWal(NODE_A, true, Optional.empty(), Optional.of(ACKNOWLEDGED));
        expire();
        assertThat(ClusterStateMachine.apply(state, report).state().acknowledgedBeyond(REVERTED))
                .isPresent();

        apply(election(REVERTED));
        apply(report);
        promote(REVERTED);
        assertThat(state.acknowledgements().incomplete()).containsExactly(new Timeline(3));
    }

    @Test
    void an_election_under_async_does_not_abandon_the_commits_of_a_forgotten_later_policy() {
        state = state.change().settings(ClusterStates.ASYNC).build();
        expire();
        apply(election(REVERTED));
        promote(REVERTED);

        assertThat(OWN.under(1).isLostIn(state)).isTrue();
    }

    private void assertAbandoned() throws CodecException {
        ClusterState stored = StateCodec.decode(StateCodec.encode(state));
        assertThat(stored.acknowledgements().position()).isEmpty();
        assertThat(OWN.isAbandonedIn(stored)).isTrue();
        assertThat(OWN.isLostIn(stored)).isFalse();
    }

    private static ClusterCommand renewal(WalPosition acknowledged) {
        return new ClusterCommand.RenewLease(
                NODE_A, EPOCH, Optional.empty(), Optional.empty(), Optional.of(acknowledged));
    }

    private void expire() {
        apply(new ClusterCommand.ExpireLease(
                state.lastEpoch(), state.lease().orElseThrow().renewals()));
    }

    private List<Promise> promises(WalPosition end) {
        return Stream.of(NODE_B, NODE_C)
                .map(node -> new Promise(
                        node, end, incarnation(node), state.lastEpoch().next()))
                .toList();
    }

    private ClusterCommand election(WalPosition end) {
        return new ClusterCommand.GrantLease(
                NODE_B, state.lastEpoch().next(), new Evidence.Promises(promises(end)), "elected");
    }

    private void force(WalPosition end) {
        expire();
        apply(new ClusterCommand.BeginSwitchover(1, Switchover.Kind.FAILOVER, Optional.empty(), NODE_B, "ops"));
        apply(new ClusterCommand.GrantLease(
                NODE_B, state.lastEpoch().next(), new Evidence.OperatorChoice(1, promises(end)), "forced"));
    }

    private void promote(WalPosition fork) {
        Timeline next = new Timeline(fork.timeline().number() + 1);
        apply(new ClusterCommand.RenewLease(NODE_B, state.lastEpoch(), Optional.empty(), Optional.empty()));
        apply(new ClusterCommand.ReserveTimeline(NODE_B, state.lastEpoch(), next));
        apply(new ClusterCommand.ReportPromoted(
                NODE_B, state.lastEpoch(), next, fork.timeline(), fork.lsn(), 9, false));
    }

    private void apply(ClusterCommand command) {
        Transition transition = ClusterStateMachine.apply(state, command);
        assertThat(transition.rejection()).isEmpty();
        state = transition.state();
    }
}
