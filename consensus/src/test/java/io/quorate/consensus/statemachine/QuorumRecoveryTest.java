package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.TIMELINE;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.bootstrapped;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.paused;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.switchingOver;
import static io.quorate.consensus.model.ClusterStates.witness;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.ReserveTimeline;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.StateBuilder;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class QuorumRecoveryTest {
    private static final Epoch FIRST = new Epoch(1_000_000_001);

    private static ClusterState withoutA() {
        ClusterState five = quorum(healthy())
                .change()
                .members(List.of(
                        data(NODE_A), data(NODE_B), data(NODE_C), witness(WITNESS), witness(new NodeId("node-x"))))
                .build();
        return QuorumRecovery.recovered(five, Set.of(NODE_A, WITNESS, new NodeId("node-x")), "ops");
    }

    private static ClusterState begun(ClusterState recovered) {
        return applied(ClusterState.EMPTY, new RecoverCluster(recovered, "ops", 4, 1234));
    }

    private static Promise promise(ClusterState state, NodeId node, WalPosition at) {
        return new Promise(node, at, incarnation(node), state.lastEpoch().next());
    }

    private static GrantLease grant(ClusterState state, NodeId to, Promise... promises) {
        return new GrantLease(to, state.lastEpoch().next(), new Evidence.Promises(List.of(promises)), "rule C09");
    }

    @Test
    void recovery_starts_above_every_epoch_that_the_lost_majority_may_have_granted() {
        ClusterState recovered = withoutA();

        assertThat(recovered.lastEpoch()).isEqualTo(FIRST);
        assertThat(recovered.recovery()).isEqualTo(1);
        assertThat(FIRST).isGreaterThan(new Epoch(999_999_999));
        assertThat(QuorumRecovery.recovered(recovered, Set.of(NODE_B), "ops").lastEpoch())
                .isEqualTo(new Epoch(2_000_000_001));
    }

    @Test
    void recovered_state_has_no_lease_holder_and_only_survivors_as_members() {
        ClusterState recovered = withoutA();

        assertThat(recovered.members().keySet()).containsExactly(NODE_B, NODE_C);
        assertThat(recovered.lease()).isEmpty();
        assertThat(recovered.vacancy().orElseThrow().lastHolder()).isEqualTo(NODE_A);
        assertThat(recovered.vacancy().orElseThrow().reason()).contains("without", "node-a", "ops");
        assertThat(recovered.history()).isEqualTo(healthy().history());
    }

    @Test
    void recovery_clears_a_pause_and_a_pending_switchover() {
        assertThat(QuorumRecovery.recovered(paused(), Set.of(NODE_A, NODE_C), "ops")
                        .pause()
                        .blocksLeaseChanges())
                .isFalse();
        ClusterState asked = switchingOver(Switchover.Kind.SWITCHOVER);
        assertThat(QuorumRecovery.recovered(asked, Set.of(NODE_A, NODE_C), "ops")
                        .switchover())
                .isEmpty();
    }

    @Test
    void unknown_timeline_ranks_above_the_recorded_ones() {
        ClusterState recovered = withoutA();
        long known = TIMELINE.number();
        WalPosition far = position("F/0");
        WalPosition unknown = new WalPosition(new Timeline(known + 1), Lsn.parse("0/100"));
        WalPosition laterUnknown = new WalPosition(new Timeline(known + 99), Lsn.parse("0/10"));

        assertThat(recovered.walHistory().compare(unknown, far)).isPositive();
        assertThat(recovered.walHistory().compare(laterUnknown, unknown)).isPositive();
    }

    @Test
    void new_timelines_skip_the_numbers_that_the_lost_majority_may_have_used() {
        ClusterState begun = begun(withoutA());
        WalPosition at = position("0/3000000");
        ClusterState granted = applied(
                begun,
                grant(begun, NODE_B, promise(begun, NODE_B, at), promise(begun, NODE_C, at)),
                new RenewLease(NODE_B, FIRST.next(), Optional.empty(), Optional.empty()));
        long gap = TIMELINE.number() + QuorumRecovery.TIMELINE_GAP;

        refused(granted, new ReserveTimeline(NODE_B, FIRST.next(), new Timeline(gap)), Code.TIMELINE_IN_USE);
        applied(granted, new ReserveTimeline(NODE_B, FIRST.next(), new Timeline(gap + 1)));
    }

    @Test
    void every_surviving_data_node_must_promise_before_the_election() {
        ClusterState begun = begun(withoutA());
        Promise ofB = promise(begun, NODE_B, position("0/3000000"));
        Promise ofC = promise(begun, NODE_C, position("0/2000000"));

        refused(begun, grant(begun, NODE_B, ofB), Code.TOO_FEW_PROMISES);
        refused(begun, grant(begun, NODE_C, ofB, ofC), Code.BEHIND_EVIDENCE);
        assertThat(applied(begun, grant(begun, NODE_B, ofB, ofC))
                        .lease()
                        .orElseThrow()
                        .possibleLossBytes())
                .isZero();
    }

    @Test
    void every_surviving_data_node_must_promise_with_async_durability_too() {
        ClusterState begun =
                begun(withoutA().change().settings(ClusterStates.ASYNC).build());
        Promise ofB = promise(begun, NODE_B, position("0/3000000"));

        refused(begun, grant(begun, NODE_B, ofB), Code.TOO_FEW_PROMISES);
        applied(begun, grant(begun, NODE_B, ofB, promise(begun, NODE_C, position("0/2000000"))));
    }

    @Test
    void forced_failover_needs_the_promise_of_a_surviving_lease_holder() {
        ClusterState five = quorum(healthy())
                .change()
                .members(List.of(data(NODE_A), data(NODE_B), data(NODE_C), witness(WITNESS)))
                .build();
        ClusterState asked = applied(
                begun(QuorumRecovery.recovered(five, Set.of(NODE_C, WITNESS), "ops")),
                new ClusterCommand.BeginSwitchover(1, Switchover.Kind.FAILOVER, Optional.empty(), NODE_B, "ops"));
        Promise ofA = promise(asked, NODE_A, position("0/3000000"));
        Promise ofB = promise(asked, NODE_B, position("0/2000000"));

        refused(asked, choice(asked, ofB), Code.TOO_FEW_PROMISES);
        applied(asked, choice(asked, ofA, ofB));
        assertThat(asked.hasJustBeenRecovered()).isTrue();
        assertThat(applied(asked, choice(asked, ofA, ofB)).hasJustBeenRecovered())
                .isFalse();
    }

    private static GrantLease choice(ClusterState state, Promise... promises) {
        return new GrantLease(
                NODE_B, state.lastEpoch().next(), new Evidence.OperatorChoice(1, List.of(promises)), "operator");
    }

    /**
     * node-b was promoted onto timeline 3, acknowledged what it had recovered, and failed before it could report the
     * promotion.
     */
    @Test
    void wal_on_a_timeline_that_has_been_forgotten_ranks_with_the_one_below_it() {
        ClusterState last = quorum(expired())
                .change()
                .lastTimeline(Optional.of(new ReservedTimeline(EPOCH, new Timeline(4))))
                .build();
        ClusterState begun = begun(QuorumRecovery.recovered(last, Set.of(NODE_A, NODE_C), "ops"));

        assertThat(begun.walHistory()
                        .compare(new WalPosition(new Timeline(3), Lsn.parse("0/3000000")), position("0/2000000")))
                .isPositive();
    }

    @Test
    void wal_that_only_the_last_primary_had_is_recorded_as_lost() {
        ClusterState begun = begun(QuorumRecovery.recovered(quorum(expired()), Set.of(NODE_A, NODE_C), "ops"));

        ClusterState granted = applied(begun, grant(begun, NODE_B, promise(begun, NODE_B, position("0/2FFFF00"))));

        assertThat(granted.lease().orElseThrow().possibleLossBytes()).isEqualTo(0x100);
    }

    @Test
    void new_group_refuses_commands_of_the_previous_group() {
        ClusterState begun = begun(withoutA());

        refused(
                begun,
                new RenewLease(NODE_A, EPOCH, Optional.of(position("0/4000000")), Optional.empty()),
                Code.NO_LEASE);
        GrantLease late = new GrantLease(
                NODE_B,
                EPOCH.next(),
                new Evidence.Promises(
                        List.of(new Promise(NODE_B, position("0/3000000"), incarnation(NODE_B), EPOCH.next()))),
                "rule C09");
        refused(begun, late, Code.STALE_EPOCH);
    }

    @Test
    void recovery_is_accepted_only_as_the_first_command_of_a_group() {
        RecoverCluster command = new RecoverCluster(withoutA(), "ops", 4, 1234);

        refused(begun(withoutA()), command, Code.ALREADY_FOUNDED);
        refused(healthy(), command, Code.ALREADY_FOUNDED);
    }

    @Test
    void refuses_a_state_that_a_recovery_cannot_produce() {
        List<ClusterState> wrong = Arrays.asList(
                healthy(),
                withoutA().change().systemIdentifier(Optional.empty()).build(),
                withoutA()
                        .change()
                        .sync(Optional.of(SyncReplication.established(
                                EPOCH, NODE_A, incarnation(NODE_A), Map.<NodeId, Incarnation>of(), 0)))
                        .build(),
                withoutA().change().lastTimeline(healthy().lastTimeline()).build());

        wrong.forEach(state ->
                refused(ClusterState.EMPTY, new RecoverCluster(state, "ops", 4, 1234), Code.RECOVERY_NOT_VALID));
        ClusterCommand.FoundCluster bootstrap = new ClusterCommand.FoundCluster(
                "orders", List.of(data(NODE_A)), healthy().settings());
        applied(ClusterState.EMPTY, bootstrap);
    }

    @Test
    void refuses_a_recovered_state_in_which_a_node_may_be_writable_or_an_old_epoch_continues() {
        ClusterState valid = withoutA();
        Optional<ReservedTimeline> ofOldEpoch = healthy().lastTimeline();
        for (StateBuilder wrong : List.of(
                valid.change().cluster(""),
                valid.change().lastEpoch(EPOCH).lastTimeline(ofOldEpoch).unreported(List.of()),
                valid.change().lease(healthy().lease()),
                valid.change().release(Optional.of(new ClusterRelease(NODE_A, EPOCH, "ops", true))),
                valid.change()
                        .switchover(switchingOver(Switchover.Kind.FAILOVER).switchover()),
                valid.change().pause(paused().pause()),
                valid.change().unreported(List.of(new ReservedTimeline(FIRST, new Timeline(3)))))) {
            refused(ClusterState.EMPTY, new RecoverCluster(wrong.build(), "ops", 4, 1234), Code.RECOVERY_NOT_VALID);
        }
    }

    @Test
    void lost_members_are_remembered_so_that_no_other_machine_takes_their_names() {
        Member removed = data(new NodeId("node-d"));
        ClusterState last = healthy().change().departed(List.of(removed)).build();

        assertThat(QuorumRecovery.recovered(last, Set.of(NODE_A, NODE_C), "ops").departed())
                .containsExactlyInAnyOrder(removed, data(NODE_A), data(NODE_C));
    }

    @Test
    void a_damaged_minority_justifies_a_recovery_only_in_a_format_that_cannot_repair_a_voter() {
        assertThat(withDamagedC(ClusterCommand.REPAIR_FORMAT - 1).survivors()).containsExactly(NODE_A, NODE_B, NODE_C);
        assertThatThrownBy(() -> withDamagedC(ClusterCommand.REPAIR_FORMAT))
                .hasMessageContaining("the lost or damaged members [node-c] are not a majority");
    }

    private static ClusterState withDamagedC(int format) {
        return QuorumRecovery.recovered(
                healthy().change().formatVersion(format).build(), Set.of(), Set.of(NODE_C), Map.of(), "ops");
    }

    @Test
    void explains_why_a_recovery_is_impossible() {
        assertThatThrownBy(() -> QuorumRecovery.recovered(healthy(), Set.of(NODE_A), "ops"))
                .hasMessageContaining("[node-a] are not a majority of [node-a, node-b, node-c]");
        assertThatThrownBy(() -> QuorumRecovery.recovered(healthy(), Set.of(NODE_A, WITNESS), "ops"))
                .hasMessageContaining("node-w is not a cluster member");
        assertThatThrownBy(() -> QuorumRecovery.recovered(bootstrapped(), Set.of(NODE_A, NODE_B), "ops"))
                .hasMessageContaining("does not record any primary");
        assertThatThrownBy(() -> QuorumRecovery.recovered(ClusterState.EMPTY, Set.of(NODE_A), "ops"))
                .hasMessageContaining("does not contain a cluster");
        assertThatThrownBy(() -> QuorumRecovery.recovered(healthy(), Set.of(NODE_A, NODE_B, NODE_C), "ops"))
                .hasMessageContaining("no surviving member runs PostgreSQL");
    }

    @Test
    void recovery_keeps_only_the_count_of_logged_decisions() {
        LoggedDecision decision = CommandSamples.decision("a long description");
        ClusterState last = quorum(healthy())
                .change()
                .decisions(new DecisionLog(7, List.of(decision)))
                .build();

        ClusterState recovered = QuorumRecovery.recovered(last, Set.of(NODE_A, NODE_C), "ops");

        assertThat(recovered.decisions()).isEqualTo(new DecisionLog(7, List.of()));
    }

    private static ClusterState renumbered(int format, Set<NodeId> lost, String raft) {
        return QuorumRecovery.recovered(
                quorum(healthy()).change().formatVersion(format).build(),
                lost,
                Map.of(NODE_A, data(NODE_A).movedTo(raft, "new:2", "new:3")),
                "ops");
    }

    @Test
    void after_new_addresses_the_election_needs_every_data_node() {
        ClusterState state = begun(renumbered(7, Set.of(), "new:1"));
        WalPosition at = new WalPosition(state.history().get(0).timeline(), Lsn.parse("0/9000000"));
        Promise b = promise(state, NODE_B, at);
        Promise c = promise(state, NODE_C, at);

        assertThat(QuorumRecovery.keepsAllMembers(state)).isTrue();
        assertThat(MoveCounts.in(state).counts()).isEqualTo(Map.of(NODE_A, 1));
        refused(state, grant(state, NODE_B, b, c), Code.TOO_FEW_PROMISES);
        assertThat(applied(state, grant(state, NODE_B, promise(state, NODE_A, at), b, c))
                        .lease())
                .isPresent();
        assertThat(QuorumRecovery.keepsAllMembers(renumbered(7, Set.of(NODE_C), "new:1")))
                .isFalse();
    }

    @Test
    void a_minority_can_be_declared_lost_only_until_the_first_election_after_a_recovery() {
        ClusterState first = begun(renumbered(7, Set.of(), "new:1"));
        WalPosition at = position("0/9000000");

        ClusterState second = begun(QuorumRecovery.recovered(first, Set.of(NODE_A), "ops"));
        applied(second, grant(second, NODE_B, promise(second, NODE_B, at), promise(second, NODE_C, at)));

        assertThatThrownBy(() -> QuorumRecovery.recovered(first, Set.of(), "ops"))
                .hasMessageContaining("are not a majority");
        ClusterState elected = applied(
                first,
                grant(
                        first,
                        NODE_B,
                        promise(first, NODE_A, at),
                        promise(first, NODE_B, at),
                        promise(first, NODE_C, at)));
        assertThatThrownBy(() -> QuorumRecovery.recovered(elected, Set.of(NODE_A), "ops"))
                .hasMessageContaining("are not a majority");
    }

    @Test
    void invalid_moves_are_refused() {
        assertThatThrownBy(() -> renumbered(6, Set.of(), "new:1")).hasMessageContaining("requires Raft log format 7");
        assertThatThrownBy(() -> renumbered(7, Set.of(NODE_A), "new:1")).hasMessageContaining("both lost and moved");
        assertThatThrownBy(() -> renumbered(7, Set.of(), data(NODE_B).raftAddress()))
                .hasMessageContaining("used by both node-a and node-b");
    }
}
