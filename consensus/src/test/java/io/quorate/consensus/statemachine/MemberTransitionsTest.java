package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.eager;
import static io.quorate.consensus.model.ClusterStates.established;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.switchingOver;
import static io.quorate.consensus.model.ClusterStates.witness;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.AddMember;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.command.ClusterCommand.RecordSync;
import io.quorate.consensus.command.ClusterCommand.RemoveMember;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemberTransitionsTest {
    private static final NodeId NODE_D = new NodeId("node-d");

    /** Returns a state in which only the promises of node-b and of the lease holder count. */
    private static ClusterState withoutC() {
        ClusterState state = quorum(healthy());
        SyncReplication recorded = state.established().orElseThrow();
        return state.change()
                .sync(Optional.of(recorded.changed(Map.of(NODE_B, incarnation(NODE_B)), 1)))
                .build();
    }

    private static AddMember add(Member member) {
        return new AddMember(member, Optional.empty(), "ops");
    }

    @Test
    void a_new_node_becomes_a_member_under_the_next_raft_incarnation() {
        Member member = data(NODE_D).withRaftIncarnation(2);

        ClusterState after = applied(quorum(healthy()), add(member));

        assertThat(after.members()).containsEntry(NODE_D, member).containsKeys(NODE_A, NODE_B, NODE_C);
        assertThat(after.lastRaftIncarnation()).isEqualTo(2);
        assertThat(applied(after, add(member))).isEqualTo(after);
    }

    @Test
    void names_addresses_and_raft_incarnations_belong_to_one_node() {
        ClusterState state = quorum(healthy());
        Member elsewhere = new Member(NODE_D, data(NODE_D).kind(), data(NODE_B).raftAddress(), "new:1", "new:2", 50, 2);

        refused(state, add(data(NODE_D)), Code.MEMBER_EXISTS);
        refused(state, add(data(NODE_B).withRaftIncarnation(2)), Code.MEMBER_EXISTS);
        refused(state, add(elsewhere), Code.MEMBER_EXISTS);
    }

    @Test
    void no_node_joins_while_there_is_no_lease_holder() {
        refused(expired(), add(data(NODE_D).withRaftIncarnation(2)), Code.NO_LEASE);
    }

    @Test
    void a_lost_node_is_replaced_by_itself_or_by_another_one() {
        ClusterState state = withoutC();

        ClusterState itself =
                applied(state, new AddMember(data(NODE_C).withRaftIncarnation(2), Optional.of(NODE_C), "ops"));
        ClusterState other =
                applied(state, new AddMember(data(NODE_D).withRaftIncarnation(2), Optional.of(NODE_C), "ops"));

        assertThat(itself.members().get(NODE_C)).isEqualTo(data(NODE_C).withRaftIncarnation(2));
        assertThat(other.members()).containsKey(NODE_D).doesNotContainKey(NODE_C);
    }

    @Test
    void removed_node_rejoins_only_with_a_new_raft_incarnation() {
        ClusterState without = applied(withoutC(), new RemoveMember(NODE_C, "ops"));

        refused(without, add(data(NODE_C)), Code.MEMBER_EXISTS);
        assertThat(applied(without, add(data(NODE_C).withRaftIncarnation(2))).members())
                .containsKey(NODE_C);
    }

    @Test
    void node_name_is_reused_only_with_the_same_addresses() {
        ClusterState without = applied(withoutC(), new RemoveMember(NODE_C, "ops"));
        Member elsewhere = new Member(NODE_C, data(NODE_C).kind(), "new:1", "new:2", "new:3", 50, 2);

        refused(without, add(elsewhere), Code.MEMBER_EXISTS);
        refused(withoutC(), new AddMember(elsewhere, Optional.of(NODE_C), "ops"), Code.MEMBER_EXISTS);
    }

    @Test
    void rejects_a_raft_address_that_ratis_cannot_use() {
        for (String raft : List.of("c:07401", "c", "c:70000", "")) {
            refused(
                    quorum(healthy()),
                    add(new Member(NODE_D, data(NODE_D).kind(), raft, "d:2", "d:3", 50, 2)),
                    Code.TOPOLOGY_NOT_VALID);
        }
    }

    @Test
    void refuses_to_remove_a_member_that_is_still_needed() {
        ClusterState state = withoutC();

        refused(state, new RemoveMember(NODE_A, "ops"), Code.LEASE_IS_HELD);
        refused(state, new RemoveMember(NODE_B, "ops"), Code.QUORUM_NOT_SAFE);
        refused(expired(), new RemoveMember(NODE_C, "ops"), Code.NOT_ESTABLISHED);
        refused(state, new RemoveMember(NODE_D, "ops"), Code.UNKNOWN_MEMBER);
        assertThat(applied(state, new RemoveMember(NODE_C, "ops")).members()).doesNotContainKey(NODE_C);
    }

    @Test
    void witness_can_be_removed_at_any_time() {
        ClusterState vacant = expired()
                .change()
                .members(List.of(data(NODE_A), data(NODE_B), witness(WITNESS)))
                .build();

        assertThat(applied(vacant, new RemoveMember(WITNESS, "ops")).members()).containsOnlyKeys(NODE_A, NODE_B);
    }

    private static ChangeMember maintenance(NodeId node, boolean isOn) {
        return new ChangeMember(Member.Change.of(node).withMaintenance(isOn), "ops");
    }

    @Test
    void member_change_keeps_the_attributes_that_it_does_not_set() {
        Member.Change never = Member.Change.of(NODE_A).withPriority(0);
        Member.Change notWaitedFor = Member.Change.of(NODE_A).withMayAcknowledge(false);

        ClusterState after =
                applied(applied(withoutC(), new ChangeMember(never, "ops")), new ChangeMember(notWaitedFor, "ops"));

        assertThat(after.members())
                .containsEntry(NODE_A, notWaitedFor.withPriority(0).appliedTo(data(NODE_A)));
        refused(after, new ChangeMember(Member.Change.of(NODE_D).withPriority(1), "ops"), Code.UNKNOWN_MEMBER);
    }

    @Test
    void maintenance_begins_when_no_write_depends_on_the_node() {
        ClusterState asked = applied(quorum(healthy()), maintenance(NODE_C, true));
        assertThat(asked.isInMaintenance(NODE_C)).as("a write may wait for it").isFalse();

        ClusterState begun = applied(withoutC(), maintenance(NODE_C, true));

        assertThat(begun.isInMaintenance(NODE_C)).isTrue();
        assertThat(applied(begun, maintenance(NODE_C, false)).isInMaintenance(NODE_C))
                .isFalse();
    }

    @Test
    void lease_holder_and_switchover_target_cannot_enter_maintenance() {
        refused(withoutC(), maintenance(NODE_A, true), Code.LEASE_IS_HELD);
        refused(switchingOver(Switchover.Kind.SWITCHOVER), maintenance(NODE_B, true), Code.SWITCHOVER_PENDING);
        assertThat(applied(expired(), maintenance(NODE_A, true)).isInMaintenance(NODE_A))
                .as("the last holder may be the only node that has all writes")
                .isFalse();
    }

    @Test
    void a_pending_switchover_protects_only_its_two_nodes() {
        ClusterState vacant =
                applied(switchingOver(Switchover.Kind.SWITCHOVER), new ClusterCommand.ExpireLease(EPOCH, 5));

        refused(vacant, maintenance(NODE_A, true), Code.SWITCHOVER_PENDING);
        refused(vacant, new ChangeMember(Member.Change.of(NODE_B).withPriority(0), "ops"), Code.SWITCHOVER_PENDING);
        applied(vacant, maintenance(NODE_C, true));
    }

    @Test
    void sync_record_is_refused_after_standby_eligibility_has_changed() {
        ClusterState alone = quorum(healthy())
                .change()
                .sync(Optional.of(established(Map.of(), 0)))
                .build();
        RecordSync late = new RecordSync(
                NODE_A, EPOCH, Map.of(NODE_B, incarnation(NODE_B)), 1, new SyncSet(Set.of(NODE_B), 1), 1);

        ClusterState back = applied(applied(alone, maintenance(NODE_B, true)), maintenance(NODE_B, false));

        refused(back, late, Code.RECORDED_MEANWHILE);
        assertThat(back.established().orElseThrow().isAlone()).isTrue();
    }

    @Test
    void node_entering_maintenance_cannot_be_a_switchover_target() {
        ClusterState state = applied(withoutC(), maintenance(NODE_C, true));

        refused(
                state,
                new BeginSwitchover(1, Switchover.Kind.SWITCHOVER, Optional.of(NODE_A), NODE_C, "ops"),
                Code.EVIDENCE_DOES_NOT_FIT);
    }

    private static ClusterState movable() {
        return withoutC()
                .change()
                .formatVersion(ClusterCommand.RECONFIGURATION_FORMAT)
                .build();
    }

    private static AddMember move(NodeId node) {
        return replace(data(node).movedTo("new:1", "new:2", "new:3"), 2);
    }

    private static AddMember replace(Member member, int incarnation) {
        return new AddMember(member.withRaftIncarnation(incarnation), Optional.of(member.id()), "ops");
    }

    @Test
    void a_move_needs_the_format_and_a_member_that_no_election_needs() {
        refused(withoutC().change().formatVersion(6).build(), move(NODE_C), Code.NOT_UNDERSTOOD);
        refused(movable(), move(NODE_A), Code.LEASE_IS_HELD);
        refused(movable(), move(NODE_B), Code.QUORUM_NOT_SAFE);
        refused(
                movable(),
                replace(data(NODE_C).movedTo(data(NODE_B).raftAddress(), "new:2", "new:3"), 2),
                Code.MEMBER_EXISTS);
    }

    @Test
    void a_member_does_not_move_while_the_lease_holder_is_suspected() {
        ClusterState state =
                applied(movable().change().settings(eager().settings()).build(), new DoubtLease(EPOCH, 5));

        refused(state, move(NODE_C), Code.LEASE_IS_DOUBTED);
        applied(state, add(data(NODE_D).withRaftIncarnation(2)));
    }

    @Test
    void a_move_rejects_a_pending_record_that_counts_the_old_copy() {
        RecordSync late = new RecordSync(
                NODE_A,
                EPOCH,
                Map.of(NODE_B, incarnation(NODE_B), NODE_C, incarnation(NODE_C)),
                2,
                new SyncSet(Set.of(NODE_B), 1),
                movable().established().orElseThrow().revision());
        assertThat(applied(movable(), late).isReliedOn(NODE_C)).isTrue();
        refused(applied(movable(), move(NODE_C)), late, Code.RECORDED_MEANWHILE);
    }

    @Test
    void a_moved_member_still_keeps_its_lost_commits_but_a_replaced_one_does_not() {
        ClusterState keeping = applied(
                movable(),
                new ClusterCommand.UseFormat(Acknowledgements.FORMAT),
                new RecordKeptWal(NODE_C, true, Optional.empty()));

        assertThat(applied(keeping, move(NODE_C)).acknowledgements().keptBy()).containsExactly(NODE_C);
        assertThat(applied(keeping, replace(data(NODE_C), 2)).acknowledgements().keptBy())
                .isEmpty();
    }

    @Test
    void a_name_keeps_its_moves_when_it_is_replaced_or_added_again() {
        Member moved = move(NODE_C).member();
        Member reset = new Member(NODE_C, moved.kind(), "new:1", "new:2", "new:3", 50, 3);
        ClusterState state = applied(movable(), move(NODE_C));
        assertThat(MoveCounts.in(applied(state, replace(moved, 3))).counts()).isEqualTo(Map.of(NODE_C, 1));
        refused(state, replace(reset, 3), Code.MEMBER_EXISTS);

        ClusterState removed = applied(state, new RemoveMember(NODE_C, "ops"));
        refused(removed, add(reset), Code.MEMBER_EXISTS);
        assertThat(applied(removed, add(moved.withRaftIncarnation(3))).members())
                .containsKey(NODE_C);
    }
}
