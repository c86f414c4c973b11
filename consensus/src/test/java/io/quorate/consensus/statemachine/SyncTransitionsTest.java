package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.established;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.inMaintenance;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.witness;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand.EstablishEpoch;
import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.command.ClusterCommand.RecordSync;
import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SyncTransitionsTest {
    private static final SyncSet ANY_OF_BOTH = new SyncSet(Set.of(NODE_B, NODE_C), 1);
    private static final SyncSet ONLY_B = new SyncSet(Set.of(NODE_B), 1);

    /** Returns a state in which node-a is promoted in epoch 1, and the epoch is not yet established. */
    private static ClusterState promoted() {
        return quorum(healthy()).change().sync(Optional.empty()).build();
    }

    private static Map<NodeId, Incarnation> incarnations(NodeId... nodes) {
        Map<NodeId, Incarnation> incarnations = new TreeMap<>();
        for (NodeId node : nodes) {
            incarnations.put(node, incarnation(node));
        }
        return incarnations;
    }

    private static EstablishEpoch establish(int acknowledgements, NodeId... standbys) {
        return new EstablishEpoch(NODE_A, EPOCH, incarnation(NODE_A), incarnations(standbys), acknowledgements);
    }

    private static RecordSync record(SyncSet inEffect, int promises, NodeId... members) {
        return record(1, inEffect, promises, members);
    }

    private static RecordSync record(long revision, SyncSet inEffect, int promises, NodeId... members) {
        return new RecordSync(NODE_A, EPOCH, incarnations(members), promises, inEffect, revision);
    }

    private static ClusterState with(Durability durability, int acknowledgements, ClusterState state) {
        ClusterSettings settings = state.settings();
        return state.change()
                .settings(new ClusterSettings(
                        settings.leaseDuration(),
                        settings.leaseMargin(),
                        settings.renewalInterval(),
                        durability,
                        acknowledgements,
                        settings.maxLagOnFailoverBytes()))
                .build();
    }

    private static SyncReplication sync(ClusterState state) {
        return state.sync().orElseThrow();
    }

    @Test
    void established_epoch_needs_enough_promises_to_overlap_every_acknowledgement() {
        SyncReplication both = sync(applied(promoted(), establish(1, NODE_B, NODE_C)));
        assertThat(both).isEqualTo(established(incarnations(NODE_B, NODE_C), 1));
        assertThat(both.promises()).isEqualTo(2);
        assertThat(sync(applied(promoted(), establish(1, NODE_B))).promises()).isEqualTo(1);
        assertThat(sync(applied(promoted(), establish(0))).isAlone()).isTrue();
    }

    @Test
    void reservations_that_were_never_reported_are_kept_until_a_later_epoch_is_established() {
        ReservedTimeline older = new ReservedTimeline(Epoch.NONE, new Timeline(1));
        ReservedTimeline own = new ReservedTimeline(EPOCH, new Timeline(3));
        ClusterState state = promoted().change().unreported(List.of(older, own)).build();
        assertThat(applied(state, establish(1, NODE_B)).unreported()).containsExactly(own);
    }

    @Test
    void an_epoch_is_established_once() {
        ClusterState state = applied(promoted(), establish(1, NODE_B));
        assertThat(applied(state, establish(1, NODE_B))).isEqualTo(state);
        refused(state, establish(1, NODE_B, NODE_C), Code.NOT_ESTABLISHED);
    }

    @Test
    void an_epoch_is_established_by_its_promoted_holder_only() {
        refused(promoted(), new EstablishEpoch(NODE_B, EPOCH, incarnation(NODE_B), Map.of(), 0), Code.NOT_THE_HOLDER);
        refused(
                promoted(),
                new EstablishEpoch(NODE_A, EPOCH.next(), incarnation(NODE_A), Map.of(), 0),
                Code.STALE_EPOCH);
        refused(promoted().change().history(List.of()).build(), establish(0), Code.NOT_ESTABLISHED);
    }

    @Test
    void standbys_are_other_data_members() {
        ClusterState state = promoted()
                .change()
                .members(List.of(data(NODE_A), data(NODE_B), witness(WITNESS)))
                .build();
        refused(state, establish(1, NODE_A), Code.QUORUM_NOT_SAFE);
        refused(state, establish(1, WITNESS), Code.NOT_A_DATA_MEMBER);
        refused(state, establish(1, NODE_C), Code.UNKNOWN_MEMBER);
    }

    @Test
    void a_later_record_also_names_only_other_data_members() {
        ClusterState state = healthy()
                .change()
                .members(List.of(data(NODE_A), data(NODE_B), witness(WITNESS)))
                .build();
        refused(state, record(SyncSet.BLOCKED, 1, NODE_A), Code.QUORUM_NOT_SAFE);
        refused(state, record(SyncSet.BLOCKED, 1, WITNESS), Code.NOT_A_DATA_MEMBER);
        refused(state, record(SyncSet.BLOCKED, 1, NODE_C), Code.UNKNOWN_MEMBER);
    }

    @Test
    void quorum_lowers_the_acknowledgements_only_when_there_are_fewer_standbys() {
        ClusterState two = with(Durability.QUORUM, 2, promoted());
        applied(two, establish(2, NODE_B, NODE_C));
        applied(two, establish(1, NODE_B));
        applied(two, establish(0));
        refused(two, establish(1, NODE_B, NODE_C), Code.QUORUM_NOT_SAFE);
        refused(two, establish(0, NODE_B), Code.QUORUM_NOT_SAFE);
        refused(promoted(), establish(2, NODE_B, NODE_C), Code.QUORUM_NOT_SAFE);
    }

    @Test
    void strict_is_not_established_with_fewer_acknowledgements() {
        ClusterState strict = with(Durability.STRICT, 1, promoted());
        applied(strict, establish(1, NODE_B));
        refused(strict, establish(0), Code.QUORUM_NOT_SAFE);
        refused(with(Durability.STRICT, 2, promoted()), establish(1, NODE_B), Code.QUORUM_NOT_SAFE);
        refused(with(Durability.STRICT, 2, promoted()), establish(2, NODE_B), Code.QUORUM_NOT_SAFE);
    }

    @Test
    void async_is_established_without_standbys() {
        ClusterState async = with(Durability.ASYNC, 1, promoted());
        applied(async, establish(0));
        refused(async, establish(1, NODE_B), Code.QUORUM_NOT_SAFE);
    }

    @Test
    void accepts_a_record_that_overlaps_the_synchronous_standbys() {
        ClusterState both = applied(promoted(), establish(1, NODE_B, NODE_C));
        assertThat(sync(applied(both, record(ONLY_B, 1, NODE_B))).members()).isEqualTo(incarnations(NODE_B));
        ClusterState one = applied(promoted(), establish(1, NODE_B));
        ClusterState wide = applied(one, record(ONLY_B, 2, NODE_B, NODE_C));
        assertThat(sync(wide).promises()).isEqualTo(2);
        assertThat(sync(wide).epoch()).isEqualTo(EPOCH);
    }

    @Test
    void refuses_a_record_that_does_not_overlap_the_synchronous_standbys() {
        ClusterState both = applied(promoted(), establish(1, NODE_B, NODE_C));
        refused(both, record(ANY_OF_BOTH, 1, NODE_B), Code.QUORUM_NOT_SAFE);
        refused(both, record(ANY_OF_BOTH, 1, NODE_B, NODE_C), Code.QUORUM_NOT_SAFE);
        refused(both, record(SyncSet.ASYNCHRONOUS, 2, NODE_B, NODE_C), Code.QUORUM_NOT_SAFE);
        refused(both, record(ONLY_B, 0, NODE_B), Code.QUORUM_NOT_SAFE);
        refused(both, record(ONLY_B, 2, NODE_B), Code.QUORUM_NOT_SAFE);
    }

    @Test
    void primary_is_recorded_as_alone_before_it_commits_without_standbys() {
        ClusterState both = applied(promoted(), establish(1, NODE_B, NODE_C));
        ClusterState alone = applied(both, record(ANY_OF_BOTH, 0));
        assertThat(sync(alone).isAlone()).isTrue();
        assertThat(sync(alone).isSafeWith(SyncSet.ASYNCHRONOUS)).isTrue();
        assertThat(sync(both).isSafeWith(SyncSet.ASYNCHRONOUS)).isFalse();
        refused(alone, record(2, SyncSet.ASYNCHRONOUS, 1, NODE_B), Code.QUORUM_NOT_SAFE);
        applied(alone, record(2, ONLY_B, 1, NODE_B));
    }

    @Test
    void member_with_a_new_incarnation_must_be_removed_before_it_is_synchronous_again() {
        ClusterState one = applied(promoted(), establish(1, NODE_B));
        Map<NodeId, Incarnation> nextIncarnation = Map.of(NODE_B, incarnation(NODE_B, 2));
        refused(one, new RecordSync(NODE_A, EPOCH, nextIncarnation, 1, ONLY_B, 1), Code.QUORUM_NOT_SAFE);
        applied(applied(one, record(SyncSet.BLOCKED, 0)), new RecordSync(NODE_A, EPOCH, nextIncarnation, 1, ONLY_B, 2));
    }

    @Test
    void a_record_that_comes_late_is_refused() {
        ClusterState one = applied(promoted(), establish(1, NODE_B));
        RecordSync late = record(ANY_OF_BOTH, 2, NODE_B, NODE_C);
        refused(applied(one, new ExpireLease(EPOCH, 5)), late, Code.NO_LEASE);
        ReleaseLease release = new ReleaseLease(NODE_A, EPOCH, 5, Optional.empty(), Optional.empty(), "died");
        refused(applied(one, release), late, Code.NO_LEASE);
        refused(promoted(), late, Code.NOT_ESTABLISHED);
        refused(applied(one, new ExpireLease(EPOCH, 5)), establish(1, NODE_B), Code.NO_LEASE);
    }

    @Test
    void a_record_that_was_overtaken_by_another_is_refused() {
        ClusterState both = applied(promoted(), establish(1, NODE_B, NODE_C));
        RecordSync narrow = record(ONLY_B, 1, NODE_B);
        // The outcome of the narrower record was unknown, so the current record was written again unchanged.
        ClusterState settled = applied(both, record(ANY_OF_BOTH, 2, NODE_B, NODE_C));
        assertThat(sync(settled).members()).isEqualTo(sync(both).members());
        refused(settled, narrow, Code.RECORDED_MEANWHILE);
    }

    @Test
    void sync_record_survives_the_end_of_the_lease() {
        assertThat(quorum(expired()).sync()).contains(established(incarnations(NODE_B, NODE_C), 1));
        assertThat(quorum(expired()).established()).isEmpty();
        assertThat(ClusterStates.quorum(healthy()).established()).isPresent();
    }

    @Test
    void standby_excluded_by_an_operator_never_becomes_synchronous() {
        ClusterState asked = with(NODE_C, inMaintenance(NODE_C));

        refused(asked.change().sync(Optional.empty()).build(), establish(1, NODE_B, NODE_C), Code.QUORUM_NOT_SAFE);
        ClusterState onlyB = applied(asked, record(ONLY_B, 1, NODE_B));

        assertThat(sync(onlyB).members()).containsOnlyKeys(NODE_B);
        refused(onlyB, record(2, ONLY_B, 2, NODE_B, NODE_C), Code.QUORUM_NOT_SAFE);
        refused(
                with(NODE_C, Member.Change.of(NODE_C).withMayAcknowledge(false).appliedTo(data(NODE_C)))
                        .change()
                        .sync(Optional.empty())
                        .build(),
                establish(1, NODE_B, NODE_C),
                Code.QUORUM_NOT_SAFE);
    }

    private static ClusterState with(NodeId node, Member changed) {
        ClusterState state = quorum(healthy());
        return state.change()
                .members(state.members().values().stream()
                        .map(member -> member.id().equals(node) ? changed : member)
                        .toList())
                .build();
    }
}
