package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.sync.SyncStep;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.StandbyProgress;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.ClusterCommand.RecordSync;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SynchronousStandbysTest {
    private final AtomicLong now = new AtomicLong();
    private final SynchronousStandbys coordinator =
            new SynchronousStandbys(ClusterStates.NODE_A, now::get, () -> Fitness.UNKNOWN);
    private boolean isTimingConfirmed = true;

    /**
     * Returns a state in which node-a has no synchronous standbys in the established epoch 1, and no other node has
     * ever reported.
     */
    private static ClusterState alone() {
        return ClusterStates.quorum(ClusterStates.healthy())
                .change()
                .sync(Optional.of(ClusterStates.established(Map.of(), 0)))
                .build();
    }

    private SyncWork work(ClusterState state, Optional<SyncSet> configured, boolean admitsClients) {
        return work(state, new Replication(configured, List.of()), admitsClients, Map.of());
    }

    private SyncWork work(
            ClusterState state, Replication replication, boolean admitsClients, Map<NodeId, SeenStatus> others) {
        ServerObservation seen = Observations.server(ServerProcess.PRIMARY, replication, admitsClients);
        coordinator.update(seen, state);
        return coordinator.work(
                new NodeView(
                        ClusterStates.NODE_A,
                        state,
                        false,
                        true,
                        seen,
                        new LeaseView(true, true),
                        GuardView.ARMED,
                        RenewalView.NOT_DUE,
                        new LoopMemoryBuilder().remembered(),
                        others),
                isTimingConfirmed);
    }

    /** Returns a replication state in which both standbys have flushed up to the given position. */
    private static Replication confirmed(SyncSet configured, Lsn flushed) {
        return new Replication(
                Optional.of(configured),
                Stream.of(ClusterStates.NODE_B, ClusterStates.NODE_C)
                        .map(node -> new StandbyProgress(node, ClusterStates.EPOCH, Optional.of(flushed), true))
                        .toList());
    }

    private static Map<NodeId, SeenStatus> statusesOf(NodeStatus... statuses) {
        return Stream.of(statuses)
                .collect(Collectors.toMap(NodeStatus::node, status -> new SeenStatus(status, Duration.ZERO)));
    }

    private static SyncStep.Record rewriteRecord(ClusterState state) {
        SyncReplication record = state.established().orElseThrow();
        return new SyncStep.Record(record.members(), record.promises());
    }

    @Test
    void an_agent_that_was_restarted_leaves_a_primary_that_serves_as_it_is() {
        SyncWork work = work(alone(), Optional.of(SyncSet.ASYNCHRONOUS), true);

        assertThat(work.isDue()).isFalse();
    }

    @Test
    void an_agent_restarted_before_admission_verifies_the_configured_set_and_admits_clients() {
        assertThat(work(alone(), Optional.of(SyncSet.ASYNCHRONOUS), false).step())
                .isEqualTo(rewriteRecord(alone()));
        coordinator.settled();
        assertThat(work(alone(), Optional.of(SyncSet.ASYNCHRONOUS), false).step())
                .isEqualTo(new SyncStep.Apply(SyncSet.ASYNCHRONOUS));
        coordinator.applied(SyncSet.ASYNCHRONOUS, Lsn.parse("0/3000100"), Map.of());

        SyncWork verified = work(alone(), Optional.of(SyncSet.ASYNCHRONOUS), false);

        assertThat(verified.isDue()).isFalse();
        assertThat(verified.mayAdmitClients()).isTrue();
    }

    @Test
    void a_newly_promoted_primary_admits_clients_as_soon_as_its_epoch_is_established() {
        ClusterState promoted = alone().change().sync(Optional.empty()).build();
        coordinator.promoted(SyncSet.BLOCKED, Map.of());
        assertThat(work(promoted, Optional.of(SyncSet.BLOCKED), false).mayAdmitClients())
                .isFalse();

        SyncWork established = work(alone(), Optional.of(SyncSet.BLOCKED), false);

        assertThat(established.mayAdmitClients()).isTrue();
        assertThat(established.step()).isEqualTo(new SyncStep.Apply(SyncSet.ASYNCHRONOUS));
    }

    @Test
    void a_standby_that_comes_unexpectedly_soon_does_not_hold_the_establishment_up() {
        ClusterState promoted = alone().change().sync(Optional.empty()).build();
        SyncSet expected = new SyncSet(Set.of(ClusterStates.NODE_B), 1);
        Map<NodeId, SeenStatus> both =
                statusesOf(Observations.standby(ClusterStates.NODE_B), Observations.standby(ClusterStates.NODE_C));
        coordinator.promoted(expected, both);

        SyncWork work = work(promoted, confirmed(expected, Observations.POSITION.lsn()), false, both);

        assertThat(work.step())
                .isEqualTo(new SyncStep.Establish(
                        Map.of(ClusterStates.NODE_B, ClusterStates.incarnation(ClusterStates.NODE_B)), 1));
    }

    @Test
    void a_slow_primary_waits_for_disconnected_standbys_only_while_their_agents_report_that_they_follow() {
        ClusterState state = ClusterStates.quorum(ClusterStates.healthy());
        SyncSet both = new SyncSet(Set.of(ClusterStates.NODE_B, ClusterStates.NODE_C), 1);
        Replication disconnected = new Replication(Optional.of(both), List.of());
        NodeStatus second = Observations.standby(ClusterStates.NODE_C);
        Map<NodeId, SeenStatus> following = statusesOf(Observations.standby(ClusterStates.NODE_B), second);
        work(state, disconnected, true, following);
        coordinator.settled();
        coordinator.applied(both, Observations.POSITION.lsn(), following);

        now.addAndGet(Duration.ofSeconds(20).toNanos());
        coordinator.update(Observations.server(ServerProcess.SLOW_PRIMARY, Replication.NONE, true), state);

        assertThat(work(state, disconnected, true, following).isDue()).isFalse();
        assertThat(work(state, disconnected, true, statusesOf(second)).isDue()).isTrue();

        now.addAndGet(Duration.ofSeconds(20).toNanos());

        assertThat(work(state, disconnected, true, following).isDue())
                .as("once the primary answers in time")
                .isTrue();
    }

    @Test
    void a_restart_in_place_settles_what_was_proposed_before_it() {
        coordinator.promoted(SyncSet.BLOCKED, Map.of());

        assertThat(work(alone(), Optional.of(SyncSet.BLOCKED), false).step()).isEqualTo(rewriteRecord(alone()));
    }

    @Test
    void an_externally_set_standby_list_is_replaced_by_one_that_blocks() {
        SyncWork work = work(alone(), Optional.empty(), true);

        assertThat(work.step()).isEqualTo(new SyncStep.Apply(SyncSet.BLOCKED));
        assertThat(work.mayAdmitClients()).isFalse();
    }

    @Test
    void nothing_is_done_about_standbys_under_a_lease_of_another_epoch() {
        ClusterState later = alone().change()
                .lastEpoch(ClusterStates.EPOCH.next())
                .lease(Optional.empty())
                .build();

        assertThat(work(later, Optional.of(SyncSet.ASYNCHRONOUS), true)).isEqualTo(SyncWork.NONE);
    }

    @Test
    void replacing_the_data_directory_of_a_standby_invalidates_the_verification() {
        ClusterState state = ClusterStates.quorum(ClusterStates.healthy());
        SyncSet both = new SyncSet(Set.of(ClusterStates.NODE_B, ClusterStates.NODE_C), 1);
        Lsn end = Lsn.parse("0/3000000");
        NodeStatus second = Observations.standby(ClusterStates.NODE_C);
        Map<NodeId, SeenStatus> before = statusesOf(Observations.standby(ClusterStates.NODE_B), second);
        Map<NodeId, SeenStatus> after =
                statusesOf(StatusBuilder.standby("node-b", "node-a").build(), second);
        work(state, confirmed(both, end), false, before);
        coordinator.settled();
        coordinator.applied(both, end, before);

        // The confirmation of node-c alone satisfies the record.
        assertThat(work(state, confirmed(both, end), false, before).mayAdmitClients())
                .isTrue();
        assertThat(work(state, confirmed(both, end), false, after).mayAdmitClients())
                .isFalse();
    }

    @Test
    void a_rejection_settles_only_the_rejected_command() {
        assertThat(work(alone(), Optional.of(SyncSet.ASYNCHRONOUS), false).step())
                .isEqualTo(rewriteRecord(alone()));
        coordinator.markUnsettled(new RecordSync(
                ClusterStates.NODE_A,
                ClusterStates.EPOCH,
                Map.of(),
                0,
                SyncSet.BLOCKED,
                SyncReplication.FIRST_REVISION));
        assertThat(work(alone(), Optional.of(SyncSet.ASYNCHRONOUS), false).isUnsettled())
                .isTrue();

        coordinator.refused();

        assertThat(coordinator.unsettled()).isEmpty();
        assertThat(work(alone(), Optional.of(SyncSet.ASYNCHRONOUS), false).step())
                .isEqualTo(rewriteRecord(alone()));
        coordinator.settled();
        assertThat(work(alone(), Optional.of(SyncSet.ASYNCHRONOUS), false).step())
                .isEqualTo(new SyncStep.Apply(SyncSet.ASYNCHRONOUS));
    }

    @Test
    void the_verification_of_a_promotion_does_not_apply_to_a_later_server_process() {
        coordinator.promoted(SyncSet.BLOCKED, Map.of());
        coordinator.update(Observations.server(ServerProcess.DOWN, Replication.NONE, false), alone());
        work(alone(), Optional.of(SyncSet.BLOCKED), false);
        coordinator.settled();

        assertThat(work(alone(), Optional.of(SyncSet.BLOCKED), false).mayAdmitClients())
                .isFalse();
    }

    @Test
    void a_policy_is_activated_only_after_earlier_holders_have_stopped_and_with_a_verified_set_and_lease() {
        PolicyVersion eager = new PolicyVersion(0, alone().settings().withEagerFailover(true), "", 0);
        PolicyVersion desired = new PolicyVersion(1, alone().settings(), "ops", 1);
        ClusterState state = alone().change()
                .policies(new PolicyLog(List.of(eager, desired), Optional.of(eager), List.of()))
                .build();
        Optional<SyncSet> configured = Optional.of(SyncSet.ASYNCHRONOUS);
        assertThat(work(state, configured, true).isDue()).isFalse();

        now.addAndGet(eager.settings().leaseDuration().toNanos());
        assertThat(work(state, configured, true).step()).isEqualTo(rewriteRecord(state));
        coordinator.settled();
        assertThat(work(state, configured, true).step()).isEqualTo(new SyncStep.Apply(SyncSet.ASYNCHRONOUS));
        coordinator.applied(SyncSet.ASYNCHRONOUS, Lsn.parse("0/3000100"), Map.of());
        assertThat(work(state, configured, true).step()).isEqualTo(new SyncStep.Activate());

        assertThat(work(state, configured, false).isDue())
                .as("while clients wait")
                .isFalse();
        isTimingConfirmed = false;
        assertThat(work(state, configured, true).isDue()).isFalse();
    }

    @Test
    void an_observation_from_before_a_move_leads_to_no_step() {
        ClusterState moved = alone().change()
                .members(List.of(
                        ClusterStates.data(ClusterStates.NODE_A),
                        ClusterStates.data(ClusterStates.NODE_B).movedTo("new:1", "new:2", "new:3")))
                .build();

        assertThat(work(moved, Optional.empty(), true).isDue()).isFalse();
        assertThat(work(moved, new Replication(Optional.empty(), List.of(), MoveCounts.in(moved)), true, Map.of())
                        .step())
                .isEqualTo(new SyncStep.Apply(SyncSet.BLOCKED));
    }
}
