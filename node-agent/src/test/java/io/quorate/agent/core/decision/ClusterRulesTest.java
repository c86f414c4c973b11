package io.quorate.agent.core.decision;

import static io.quorate.agent.core.observation.Observations.at;
import static io.quorate.agent.core.observation.Observations.coordinatorView;
import static io.quorate.agent.core.observation.Observations.empty;
import static io.quorate.agent.core.observation.Observations.leadingFor;
import static io.quorate.agent.core.observation.Observations.promised;
import static io.quorate.agent.core.observation.Observations.refusing;
import static io.quorate.agent.core.observation.Observations.seenFrom;
import static io.quorate.agent.core.observation.Observations.silentFor;
import static io.quorate.agent.core.observation.Observations.standby;
import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.ClusterAction.Propose;
import io.quorate.agent.core.decision.ClusterAction.TransferLeadership;
import io.quorate.agent.core.decision.ClusterAction.Wait;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests the coordinator's rules. Every proposed grant is also applied to the state machine, because a rejected grant
 * would cause a livelock.
 */
class ClusterRulesTest {
    private static final String WAITS_FOR_PROMISES = "waiting for the election promises";

    @Test
    void a_healthy_cluster_is_left_alone() {
        assertThat(decide(coordinatorView(ClusterStates.healthy(), standby(NODE_B), standby(NODE_C))))
                .isInstanceOf(Wait.class);
    }

    @Test
    void a_lease_is_expired_only_after_its_whole_duration_without_a_renewal() {
        CoordinatorView view = coordinatorView(ClusterStates.healthy(), standby(NODE_B), standby(NODE_C));
        assertThat(decide(silentFor(view, Duration.ofSeconds(6)))).isInstanceOf(Wait.class);
        assertThat(proposed(silentFor(view, Duration.ofMillis(6001)))).isEqualTo(new ExpireLease(EPOCH, 5));
    }

    @Test
    void a_grant_that_was_never_renewed_is_expired_after_the_longest_election() {
        Lease unused = new Lease(NODE_B, new Epoch(2), Duration.ofSeconds(6), 0, "test", Optional.empty(), 0);
        ClusterState state = ClusterStates.healthy()
                .change()
                .lease(Optional.of(unused))
                .lastEpoch(new Epoch(2))
                .build();
        assertThat(decide(silentFor(coordinatorView(state, standby(NODE_B)), Duration.ofSeconds(3))))
                .isInstanceOf(Wait.class);
        assertThat(proposed(silentFor(coordinatorView(state, standby(NODE_B)), Duration.ofMillis(3001))))
                .isEqualTo(new ExpireLease(new Epoch(2), 0));
    }

    @Test
    void the_lease_does_not_expire_while_the_cluster_is_being_detached() {
        ClusterState state = ClusterStates.healthy()
                .change()
                .release(Optional.of(new ClusterRelease(NODE_A, EPOCH, "ops", false)))
                .build();
        assertThat(decide(silentFor(coordinatorView(state, standby(NODE_B)), Duration.ofHours(1))))
                .isInstanceOf(Wait.class);
    }

    @Test
    void a_paused_cluster_expires_and_grants_nothing() {
        assertThat(decide(silentFor(coordinatorView(ClusterStates.paused(), standby(NODE_B)), Duration.ofHours(1))))
                .isInstanceOf(Wait.class);
        assertThat(decide(silentFor(coordinatorView(ClusterStates.resuming(), standby(NODE_B)), Duration.ofHours(1))))
                .isInstanceOf(Wait.class);
    }

    @Test
    void the_most_advanced_standby_is_chosen_after_an_expiry() {
        CoordinatorView view = coordinatorView(
                ClusterStates.expired(),
                promised(NODE_B, EPOCH, at(2, "0/3000000")),
                promised(NODE_C, EPOCH, at(2, "0/3000200")));
        assertThat(granted(view).holder()).isEqualTo(NODE_C);
    }

    @Test
    void an_async_failover_reports_that_the_loss_may_be_larger_than_is_known() {
        NodeStatus b = promised(NODE_B, EPOCH, at(2, "0/3000000"));
        NodeStatus c = promised(NODE_C, EPOCH, at(2, "0/3000000"));
        assertThat(granted(coordinatorView(ClusterStates.expired(), b, c)).reason())
                .isEqualTo("the lease of node-a expired; it may have had more WAL than any standby received");
        assertThat(granted(coordinatorView(ClusterStates.quorum(ClusterStates.expired()), b, c))
                        .reason())
                .isEqualTo("the lease of node-a expired");
    }

    @Test
    void with_equal_wal_the_standby_with_the_higher_priority_is_elected() {
        ClusterState state = ClusterStates.expired();
        ClusterState preferred = state.change()
                .members(state.members().values().stream()
                        .map(member -> member.id().equals(NODE_C) ? withPriority(member, 90) : member)
                        .toList())
                .build();
        CoordinatorView view = coordinatorView(
                preferred, promised(NODE_B, EPOCH, at(2, "0/3000000")), promised(NODE_C, EPOCH, at(2, "0/3000000")));
        assertThat(granted(view).holder()).isEqualTo(NODE_C);
    }

    @Test
    void with_equal_wal_the_standby_that_has_replayed_it_is_elected() {
        NodeStatus busy = StatusBuilder.standby("node-b", "node-a")
                .system(ClusterStates.SYSTEM_IDENTIFIER)
                .position(2, 64L << 20)
                .replayed(32L << 20)
                .cut(new ElectionPromise(EPOCH, at(2, "0/4000000"), ClusterStates.incarnation(NODE_B)))
                .build();
        CoordinatorView view =
                coordinatorView(ClusterStates.expired(), busy, promised(NODE_C, EPOCH, at(2, "0/4000000")));
        assertThat(granted(view).holder()).isEqualTo(NODE_C);
    }

    @Test
    void a_delayed_standby_is_not_elected_unless_it_was_primary() {
        assertThat(reason(coordinatorView(ClusterStates.expired(), Duration.ofSeconds(6), delayed(NODE_B))))
                .contains("node-b has delayed WAL replay");
        CoordinatorView view =
                coordinatorView(ClusterStates.expired(), delayed(NODE_B), promised(NODE_C, EPOCH, at(2, "0/4000000")));
        assertThat(granted(view).holder()).isEqualTo(NODE_C);
        NodeStatus silent = StatusBuilder.standby("node-b", "node-a")
                .system(ClusterStates.SYSTEM_IDENTIFIER)
                .replayDelay("1h")
                .build();
        assertThat(granted(coordinatorView(
                                ClusterStates.expired(), silent, promised(NODE_C, EPOCH, at(2, "0/4000000"))))
                        .holder())
                .as("when the delayed standby has not promised")
                .isEqualTo(NODE_C);
        assertThat(granted(coordinatorView(ClusterStates.expired(), Duration.ofSeconds(6), delayed(NODE_A)))
                        .holder())
                .isEqualTo(NODE_A);
    }

    @Test
    void the_last_holder_is_awaited_even_if_it_now_has_a_replay_delay() {
        NodeStatus back = StatusBuilder.standby("node-a", "node-b")
                .system(ClusterStates.SYSTEM_IDENTIFIER)
                .replayDelay("1h")
                .build();
        CoordinatorView view =
                coordinatorView(ClusterStates.expired(), back, promised(NODE_C, EPOCH, at(2, "0/4000000")));
        assertThat(reason(view)).contains(WAITS_FOR_PROMISES).contains("node-a");
    }

    private static NodeStatus delayed(NodeId node) {
        return StatusBuilder.standby(node.name(), "node-a")
                .system(ClusterStates.SYSTEM_IDENTIFIER)
                .replayDelay("1h")
                .cut(new ElectionPromise(EPOCH, at(2, "0/4000000"), ClusterStates.incarnation(node)))
                .build();
    }

    @Test
    void a_newer_epoch_beats_a_greater_lsn() {
        CoordinatorView view = coordinatorView(
                ClusterStates.expired(),
                promised(NODE_B, EPOCH, at(1, "0/9000000")),
                promised(NODE_C, EPOCH, at(2, "0/3000000")));
        assertThat(granted(view).holder()).isEqualTo(NODE_C);
    }

    @Test
    void a_standby_that_has_not_stopped_receiving_is_waited_for() {
        CoordinatorView view =
                coordinatorView(ClusterStates.expired(), promised(NODE_B, EPOCH, at(2, "0/3000000")), standby(NODE_C));
        assertThat(reason(view)).contains(WAITS_FOR_PROMISES).contains("node-c");
    }

    @Test
    void a_position_from_an_earlier_election_is_ignored() {
        CoordinatorView view = coordinatorView(
                ClusterStates.expired(),
                promised(NODE_B, EPOCH, at(2, "0/3000000")),
                promised(NODE_C, Epoch.NONE, at(2, "0/9000000")));
        assertThat(reason(view)).contains("node-c");
    }

    @Test
    void the_wait_for_positions_is_bounded() {
        CoordinatorView view = coordinatorView(
                ClusterStates.expired(),
                Duration.ofSeconds(6),
                promised(NODE_B, EPOCH, at(2, "0/3000000")),
                standby(NODE_C));
        assertThat(granted(view).holder()).isEqualTo(NODE_B);
    }

    @Test
    void a_new_coordinator_waits_briefly_for_nodes_that_have_never_reported() {
        CoordinatorView view = coordinatorView(ClusterStates.expired(), promised(NODE_B, EPOCH, at(2, "0/3000000")));
        assertThat(reason(leadingFor(view, Duration.ofSeconds(1)))).contains(WAITS_FOR_PROMISES);
        assertThat(granted(leadingFor(view, Duration.ofSeconds(4))).holder()).isEqualTo(NODE_B);
    }

    @Test
    void a_node_that_reports_itself_as_not_electable_is_not_elected() {
        CoordinatorView view = coordinatorView(
                ClusterStates.expired(),
                promised(NODE_B, EPOCH, at(2, "0/3000000")),
                refusing(promised(NODE_C, EPOCH, at(2, "0/3000100")), "WAL replay is paused"));
        assertThat(granted(view).holder()).isEqualTo(NODE_B);
    }

    @Test
    void excessive_data_loss_blocks_the_election_with_a_hint_to_fail_over() {
        CoordinatorView view = coordinatorView(
                ClusterStates.expired(), Duration.ofSeconds(10), promised(NODE_B, EPOCH, at(2, "0/1000000")));
        assertThat(reason(view)).contains("lacks at least").contains("clusterctl failover --to node-b");
    }

    @Test
    void after_its_server_died_the_last_holder_is_not_waited_for() {
        Vacancy died = new Vacancy(
                EPOCH,
                NODE_A,
                true,
                Optional.of(at(2, "0/3000000")),
                false,
                "PostgreSQL has crashed",
                Optional.empty(),
                Optional.empty());
        CoordinatorView view = coordinatorView(
                ClusterStates.vacant(died),
                Duration.ofMillis(50),
                standby(NODE_A),
                promised(NODE_B, EPOCH, at(2, "0/3000000")),
                promised(NODE_C, EPOCH, at(2, "0/3000000")));
        assertThat(granted(view).holder()).isEqualTo(NODE_B);
    }

    @Test
    void a_last_holder_that_reports_and_is_not_in_recovery_is_not_awaited() {
        NodeStatus hangs = StatusBuilder.primary(NODE_A.name()).build();
        assertThat(reason(afterExpiry(ClusterSettings.DEFAULT, hangs))).doesNotContain(WAITS_FOR_PROMISES);
    }

    @Test
    void a_last_holder_in_recovery_is_waited_for() {
        assertThat(reason(afterExpiry(ClusterSettings.DEFAULT, standby(NODE_A))))
                .contains(WAITS_FOR_PROMISES);
    }

    @Test
    void with_async_a_reporting_last_holder_is_awaited_because_it_may_have_more_wal() {
        NodeStatus hangs = StatusBuilder.primary(NODE_A.name()).build();
        assertThat(reason(afterExpiry(ClusterStates.ASYNC, hangs))).contains(WAITS_FOR_PROMISES);
    }

    private static CoordinatorView afterExpiry(ClusterSettings settings, NodeStatus lastHolder) {
        return coordinatorView(
                ClusterStates.expired().change().settings(settings).build(),
                Duration.ofMillis(50),
                lastHolder,
                promised(NODE_B, EPOCH, at(2, "0/3000000")),
                promised(NODE_C, EPOCH, at(2, "0/3000000")));
    }

    @Test
    void a_successor_that_holds_everything_is_granted_without_waiting_for_others() {
        CoordinatorView view = coordinatorView(
                ClusterStates.released(),
                Duration.ofMillis(20),
                standby(NODE_A),
                promised(NODE_B, EPOCH, at(2, "0/3000100")),
                standby(NODE_C));
        assertThat(granted(view).holder()).isEqualTo(NODE_B);
    }

    @Test
    void a_successor_that_lacks_the_final_wal_is_skipped_after_its_timeout() {
        CoordinatorView view = coordinatorView(
                ClusterStates.released(),
                Duration.ofSeconds(6),
                promised(NODE_B, EPOCH, at(2, "0/3000000")),
                promised(NODE_C, EPOCH, at(2, "0/3000100")));
        assertThat(granted(view).holder()).isEqualTo(NODE_C);
    }

    @Test
    void a_successor_that_lacks_the_final_wal_is_awaited_but_not_granted() {
        CoordinatorView view = coordinatorView(
                ClusterStates.released(),
                promised(NODE_B, EPOCH, at(2, "0/3000000")),
                promised(NODE_C, EPOCH, at(2, "0/3000100")));
        assertThat(reason(view)).contains("waiting for the switchover target node-b");
    }

    @Test
    void a_successor_that_lacks_the_acknowledged_position_is_not_granted() {
        ClusterState state = ClusterStates.quorum(ClusterStates.released())
                .change()
                .acknowledgements(Acknowledgements.NONE.withPosition(Optional.of(at(2, "0/3000200"))))
                .build();
        assertThat(reason(coordinatorView(state, promised(NODE_B, EPOCH, at(2, "0/3000100")))))
                .contains("waiting for the switchover target node-b");
    }

    @Test
    void after_a_stop_of_the_cluster_a_reachable_last_primary_is_awaited_for_a_limited_time() {
        WalPosition end = at(2, "0/3000100");
        ClusterState stopped = ClusterStates.vacant(new Vacancy(
                EPOCH, NODE_A, true, Optional.of(end), true, "stopped", Optional.of(NODE_A), Optional.empty()));
        NodeStatus ready = promised(NODE_B, EPOCH, end);
        Duration soon = Duration.ofSeconds(29);

        assertThat(reason(coordinatorView(stopped, soon, standby(NODE_A), ready)))
                .contains("waiting for the last primary node-a");
        assertThat(granted(coordinatorView(stopped, soon, promised(NODE_A, EPOCH, end), ready))
                        .holder())
                .isEqualTo(NODE_A);
        assertThat(granted(coordinatorView(stopped, soon, ready)).holder()).isEqualTo(NODE_B);
        assertThat(granted(coordinatorView(stopped, Duration.ofSeconds(30), standby(NODE_A), ready))
                        .holder())
                .isEqualTo(NODE_B);
    }

    @Test
    void a_stalled_switchover_is_cancelled_even_in_a_pause() {
        ClusterState running = ClusterStates.switchingOver(Switchover.Kind.SWITCHOVER);
        ClusterState paused =
                running.change().pause(ClusterStates.paused().pause()).build();
        Duration timeout = ClusterRules.SWITCHOVER_STALL_TIMEOUT;

        for (ClusterState state : List.of(running, paused)) {
            assertThat(decide(switchingFor(state, timeout))).isInstanceOf(Wait.class);
            assertThat(proposed(switchingFor(state, timeout.plusMillis(1)))).isInstanceOf(EndSwitchover.class);
        }
    }

    private static CoordinatorView switchingFor(ClusterState state, Duration time) {
        CoordinatorView view = coordinatorView(state, standby(NODE_B));
        return new CoordinatorView(
                view.self(),
                view.cluster(),
                view.leadingFor(),
                view.leaseSilence(),
                view.withoutHolderFor(),
                time,
                view.sinceTransfer(),
                view.detectorResult(),
                false);
    }

    @Test
    void an_operators_choice_is_granted_also_to_a_node_that_is_never_chosen_otherwise() {
        ClusterState state = failoverToB();
        ClusterState never = state.change()
                .members(state.members().values().stream()
                        .map(member -> member.id().equals(NODE_B) ? withPriority(member, 0) : member)
                        .toList())
                .build();
        assertThat(granted(coordinatorView(never, promised(NODE_B, EPOCH, at(2, "0/3000000"))))
                        .holder())
                .isEqualTo(NODE_B);
    }

    private static ClusterState failoverToB() {
        Switchover asked = new Switchover(1, Switchover.Kind.FAILOVER, Optional.empty(), NODE_B, "ops@desk");
        return ClusterStates.expired()
                .change()
                .switchover(Optional.of(asked))
                .lastSwitchoverId(1)
                .build();
    }

    @Test
    void an_operators_choice_is_granted_whatever_it_lacks() {
        ClusterState state = failoverToB();
        CoordinatorView view = coordinatorView(
                state, promised(NODE_B, EPOCH, at(2, "0/1000000")), promised(NODE_C, EPOCH, at(2, "0/3000000")));
        assertThat(granted(view).holder()).isEqualTo(NODE_B);
        assertThat(granted(view).reason()).contains("ops@desk");
    }

    @Test
    void the_first_primary_is_chosen_when_every_data_member_has_reported() {
        assertThat(reason(coordinatorView(ClusterStates.bootstrapped(), empty(NODE_A), empty(NODE_B))))
                .contains("node-c");
        assertThat(granted(coordinatorView(ClusterStates.bootstrapped(), empty(NODE_A), empty(NODE_B), empty(NODE_C)))
                        .holder())
                .isEqualTo(NODE_A);
    }

    @Test
    void the_only_node_with_existing_data_is_the_first_primary() {
        assertThat(granted(coordinatorView(ClusterStates.bootstrapped(), empty(NODE_A), empty(NODE_B), standby(NODE_C)))
                        .holder())
                .isEqualTo(NODE_C);
    }

    @Test
    void two_nodes_with_existing_data_block_the_choice_and_are_named() {
        assertThat(reason(
                        coordinatorView(ClusterStates.bootstrapped(), empty(NODE_A), standby(NODE_B), standby(NODE_C))))
                .contains("node-b", "node-c", "more than one node has existing data");
    }

    @Test
    void leadership_is_moved_off_the_primarys_node() {
        CoordinatorView view = coordinatorView(ClusterStates.healthy(), standby(NODE_B), standby(NODE_C));
        assertThat(decide(seenFrom(view, NODE_A))).isEqualTo(new TransferLeadership(NODE_B));
        assertThat(decide(view)).isInstanceOf(Wait.class);
    }

    @Test
    void leadership_stays_where_it_is_until_the_primarys_epoch_is_established() {
        ClusterState promoted =
                ClusterStates.healthy().change().sync(Optional.empty()).build();
        assertThat(decide(seenFrom(coordinatorView(promoted, standby(NODE_B), standby(NODE_C)), NODE_A)))
                .isInstanceOf(Wait.class);
    }

    @Test
    void leadership_stays_where_it_is_until_the_primary_accepts_clients() {
        NodeStatus closed =
                StatusBuilder.primary(NODE_A.name()).refusesClients().build();
        assertThat(decide(seenFrom(
                        coordinatorView(ClusterStates.healthy(), closed, standby(NODE_B), standby(NODE_C)), NODE_A)))
                .isInstanceOf(Wait.class);
    }

    @Test
    void leadership_stays_where_it_is_until_the_new_primarys_second_renewal() {
        Lease first = new Lease(NODE_A, EPOCH, Duration.ofSeconds(6), 1, "a test", Optional.empty(), 0);
        ClusterState state =
                ClusterStates.healthy().change().lease(Optional.of(first)).build();
        assertThat(decide(seenFrom(coordinatorView(state, standby(NODE_B), standby(NODE_C)), NODE_A)))
                .isInstanceOf(Wait.class);
    }

    @Test
    void leadership_is_moved_to_a_reachable_witness_rather_than_to_a_standby() {
        ClusterState state = withWitness(ClusterStates.healthy());
        assertThat(decide(seenFrom(coordinatorView(state, standby(NODE_B), witness()), NODE_A)))
                .isEqualTo(new TransferLeadership(WITNESS));

        NodeId fourth = new NodeId("node-d");
        List<Member> five = new ArrayList<>(ClusterStates.healthy().members().values());
        five.addAll(List.of(ClusterStates.data(fourth), ClusterStates.witness(WITNESS)));
        ClusterState larger = state.change().members(five).build();
        assertThat(decide(seenFrom(coordinatorView(larger, standby(NODE_B), standby(NODE_C), standby(fourth)), NODE_A)))
                .isEqualTo(new TransferLeadership(NODE_B));
        assertThat(decide(seenFrom(coordinatorView(larger, standby(NODE_B), witness()), NODE_A)))
                .as("two of five")
                .isInstanceOf(Wait.class);
    }

    @Test
    void leadership_is_moved_to_a_standby_that_streams_rather_than_to_one_that_has_just_come_back() {
        NodeStatus primary = StatusBuilder.primary(NODE_A.name()).build();
        CoordinatorView view = coordinatorView(ClusterStates.healthy(), primary, empty(NODE_B), standby(NODE_C));
        assertThat(decide(seenFrom(view, NODE_A))).isEqualTo(new TransferLeadership(NODE_C));
    }

    @Test
    void leadership_stays_where_it_is_while_the_others_are_no_majority_without_the_primary() {
        assertThat(decide(seenFrom(coordinatorView(ClusterStates.healthy(), standby(NODE_B)), NODE_A)))
                .isInstanceOf(Wait.class);
    }

    @Test
    void a_witness_is_neither_chosen_nor_waited_for() {
        ClusterState bootstrapped = withWitness(ClusterStates.bootstrapped());
        assertThat(granted(coordinatorView(bootstrapped, empty(NODE_A), empty(NODE_B)))
                        .holder())
                .isEqualTo(NODE_A);
        ClusterState expired = withWitness(ClusterStates.expired());
        assertThat(granted(coordinatorView(expired, promised(NODE_B, EPOCH, at(2, "0/3000000")), witness()))
                        .holder())
                .isEqualTo(NODE_B);
        CoordinatorView bothData = coordinatorView(
                expired, promised(NODE_A, EPOCH, at(2, "0/3000000")), promised(NODE_B, EPOCH, at(2, "0/3000200")));
        assertThat(granted(leadingFor(bothData, Duration.ZERO)).holder()).isEqualTo(NODE_B);
    }

    /** Returns the state with the witness node-w in place of node-c. */
    private static ClusterState withWitness(ClusterState state) {
        return state.change()
                .members(
                        List.of(ClusterStates.data(NODE_A), ClusterStates.data(NODE_B), ClusterStates.witness(WITNESS)))
                .build();
    }

    private static NodeStatus witness() {
        return StatusBuilder.witness(WITNESS.name()).build();
    }

    @Test
    void a_member_in_maintenance_is_neither_chosen_nor_waited_for() {
        ClusterState state = ClusterStates.expired();
        ClusterState without = state.change()
                .members(state.members().values().stream()
                        .map(member -> member.id().equals(NODE_C) ? ClusterStates.inMaintenance(NODE_C) : member)
                        .toList())
                .build();
        CoordinatorView view = coordinatorView(without, promised(NODE_B, EPOCH, at(2, "0/3000000")), standby(NODE_C));

        assertThat(granted(view).holder()).isEqualTo(NODE_B);
        assertThat(reason(coordinatorView(without, standby(NODE_C)))).contains("node-c is in maintenance");
    }

    private static Member withPriority(Member member, int priority) {
        return Member.Change.of(member.id()).withPriority(priority).appliedTo(member);
    }

    private static ClusterAction decide(CoordinatorView view) {
        return ClusterRules.decide(view).action();
    }

    private static ClusterCommand proposed(CoordinatorView view) {
        ClusterAction action = decide(view);
        assertThat(action).isInstanceOf(Propose.class);
        ClusterCommand command = ((Propose) action).command();
        assertThat(ClusterStateMachine.apply(view.state(), command).rejection()).isEmpty();
        return command;
    }

    private static GrantLease granted(CoordinatorView view) {
        return (GrantLease) proposed(view);
    }

    private static String reason(CoordinatorView view) {
        ClusterAction action = decide(view);
        assertThat(action).isInstanceOf(Wait.class);
        return ((Wait) action).reason();
    }
}
