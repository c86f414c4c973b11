package io.quorate.agent.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.loop.LoopMemoryBuilder;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeMemory;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import io.quorate.consensus.statemachine.QuorumRecovery;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NodeFactsReaderTest {
    private static final NodeId SELF = new NodeId("node-a");
    private static final Epoch EPOCH = new Epoch(3);
    private static final Epoch NEXT = ClusterStates.EPOCH.next();
    private static final Timeline RECORDED = new Timeline(5);
    private static final Duration LIMIT = NodeFactsReader.MAX_SILENCE;
    /** A state in which node-b is the only synchronous standby of node-a. */
    private static final ClusterState ONLY_B = with(
            ClusterStates.quorum(ClusterStates.healthy()),
            ClusterStates.established(
                    Map.of(ClusterStates.NODE_B, ClusterStates.incarnation(ClusterStates.NODE_B)), 1));

    private static final LeaseView SAFE = new LeaseView(true, true);
    private static final LeaseView PASSED = new LeaseView(true, false);

    @Test
    void an_agent_that_starts_with_a_suspended_guard_keeps_the_primary_running() {
        NodeFacts facts = NodeFactsReader.read(
                view(state(PauseState.Kind.PAUSED), false, LeaseView.NONE, GuardView.PAUSED, RECORDED), SyncWork.NONE);

        assertThat(facts.standing()).isEqualTo(Standing.NOT_TOLD_SAFE);
        assertThat(NodeRules.decide(facts).action()).isEqualTo(NodeAction.WAIT);
    }

    @Test
    void an_agent_that_starts_without_a_deadline_and_without_a_pause_kills_a_primary() {
        NodeFacts facts = NodeFactsReader.read(
                view(state(PauseState.Kind.RUNNING), false, LeaseView.NONE, GuardView.ARMED, RECORDED), SyncWork.NONE);

        assertThat(NodeRules.decide(facts).action()).isEqualTo(NodeAction.KILL_SERVER);
    }

    @Test
    void before_its_renewal_is_sent_a_resume_leaves_the_right_to_write() {
        NodeFacts facts = NodeFactsReader.read(
                view(state(PauseState.Kind.RESUMING), true, LeaseView.NONE, GuardView.PAUSED, RECORDED), SyncWork.NONE);

        assertThat(NodeRules.decide(facts).action()).isEqualTo(NodeAction.RENEW_TO_RESUME);
    }

    @Test
    void a_resume_whose_renewal_was_not_answered_in_its_time_ends_the_right_to_write() {
        NodeFacts facts = NodeFactsReader.read(
                view(state(PauseState.Kind.RESUMING), true, PASSED, GuardView.ARMED, RECORDED), SyncWork.NONE);

        assertThat(facts.standing()).isEqualTo(Standing.MINE_PASSED);
        assertThat(NodeRules.decide(facts).action()).isEqualTo(NodeAction.KILL_SERVER);
    }

    @Test
    void a_restart_in_place_is_recorded_only_by_a_promotion_to_its_own_timeline() {
        ClusterState state = state(PauseState.Kind.RUNNING);

        NodeFacts recorded = NodeFactsReader.read(view(state, true, SAFE, GuardView.ARMED, RECORDED), SyncWork.NONE);
        NodeFacts unrecorded =
                NodeFactsReader.read(view(state, true, SAFE, GuardView.ARMED, new Timeline(6)), SyncWork.NONE);

        assertThat(recorded.is(Fact.PROMOTION_RECORDED)).isTrue();
        assertThat(unrecorded.is(Fact.PROMOTION_RECORDED)).isFalse();
        assertThat(NodeRules.decide(unrecorded).ruleId()).isEqualTo("N05");
    }

    @Test
    void a_primary_whose_writes_hang_is_stalled_and_becomes_hung_after_the_timeout() {
        assertThat(server(ServerProcess.PRIMARY, true, LIMIT)).isEqualTo(Server.STALLED);
        assertThat(server(ServerProcess.PRIMARY, true, LIMIT.plusMillis(1))).isEqualTo(Server.HUNG);
        assertThat(server(ServerProcess.PRIMARY, false, LIMIT.plusMillis(1))).isEqualTo(Server.PRIMARY);
    }

    @Test
    void a_session_that_outlives_its_postmaster_is_killed_within_100_ms() {
        ServerObservation orphan = Observations.server(ServerProcess.UNRESPONSIVE)
                .withoutPostmaster()
                .build();
        LoopMemoryBuilder memory = new LoopMemoryBuilder()
                .saw(Observations.server(ServerProcess.PRIMARY).build(), Duration.ZERO)
                .saw(orphan, Duration.ofMillis(100))
                .saw(orphan, Duration.ZERO);
        NodeView view = view(state(PauseState.Kind.RUNNING), true, SAFE, GuardView.ARMED, orphan, memory.remembered());

        assertThat(NodeRules.decide(NodeFactsReader.read(view, SyncWork.NONE)).ruleId())
                .isEqualTo("N03");
    }

    @Test
    void a_slow_standby_is_hung_only_if_it_delays_a_failover() {
        ClusterState own = state(PauseState.Kind.RUNNING);
        ClusterState vacant = own.change().lease(Optional.empty()).build();
        Lease lease = new Lease(new NodeId("other"), EPOCH, Duration.ofSeconds(6), 9, "a test", Optional.empty(), 0);
        ClusterState others = own.change().lease(Optional.of(lease)).build();
        Duration tooLong = LIMIT.plusMillis(1);

        assertThat(server(vacant, ServerProcess.SLOW_STANDBY, false, LIMIT)).isEqualTo(Server.SLOW_STANDBY);
        assertThat(server(vacant, ServerProcess.SLOW_STANDBY, false, tooLong)).isEqualTo(Server.HUNG);
        assertThat(server(own, ServerProcess.SLOW_STANDBY, false, tooLong)).isEqualTo(Server.HUNG);
        assertThat(server(others, ServerProcess.SLOW_STANDBY, false, tooLong)).isEqualTo(Server.SLOW_STANDBY);
    }

    @Test
    void a_slow_primary_is_hung_only_if_its_writes_hang() {
        Duration ages = LIMIT.multipliedBy(1000);

        assertThat(server(ServerProcess.SLOW_PRIMARY, false, ages)).isEqualTo(Server.SLOW_PRIMARY);
        assertThat(server(ServerProcess.SLOW_PRIMARY, true, LIMIT)).isEqualTo(Server.STALLED);
        assertThat(server(ServerProcess.SLOW_PRIMARY, true, ages)).isEqualTo(Server.HUNG);
    }

    @Test
    void a_server_that_refuses_the_agent_is_not_hung_however_long_it_does_unless_its_writes_hang() {
        Duration ages = LIMIT.multipliedBy(1000);
        assertThat(server(ServerProcess.REFUSING, false, ages)).isEqualTo(Server.REFUSING);
        assertThat(server(ServerProcess.REFUSING_PRIMARY, false, ages)).isEqualTo(Server.REFUSING_PRIMARY);
        assertThat(server(ServerProcess.REFUSING_PRIMARY, true, LIMIT)).isEqualTo(Server.STALLED);
        assertThat(server(ServerProcess.REFUSING_PRIMARY, true, ages)).isEqualTo(Server.HUNG);
    }

    @Test
    void the_start_timeout_applies_to_the_lease_holder_but_not_to_a_standby() {
        Duration bound = NodeFactsReader.MAX_START_TIME;
        ClusterState vacant =
                state(PauseState.Kind.RUNNING).change().lease(Optional.empty()).build();

        assertThat(server(ServerProcess.STARTING, false, bound)).isEqualTo(Server.STARTING);
        assertThat(server(ServerProcess.STARTING, false, bound.plusMillis(1))).isEqualTo(Server.HUNG);
        assertThat(server(vacant, ServerProcess.STARTING, false, bound.multipliedBy(60)))
                .isEqualTo(Server.STARTING);
    }

    @Test
    void a_holder_has_failed_if_its_incarnation_differs_from_the_one_that_established_its_epoch() {
        ClusterState state = ClusterStates.quorum(ClusterStates.healthy());

        assertThat(hasFailed(state, Optional.of(ClusterStates.incarnation(SELF))))
                .isFalse();
        assertThat(hasFailed(state, Optional.of(ClusterStates.incarnation(SELF, 2))))
                .isTrue();
        assertThat(hasFailed(state, Optional.empty())).isFalse();
        assertThat(hasFailed(
                        ClusterStates.quorum(ClusterStates.expired()), Optional.of(ClusterStates.incarnation(SELF, 2))))
                .isFalse();
    }

    @Test
    void before_establishment_a_holder_has_failed_if_its_incarnation_differs_from_the_elected_one() {
        ClusterState established = ClusterStates.quorum(ClusterStates.healthy());
        ClusterState chosen = established
                .change()
                .lastEpoch(NEXT)
                .lease(Optional.of(lease(SELF, Optional.of(ClusterStates.incarnation(SELF, 2)))))
                .build();

        assertThat(hasFailed(chosen, Optional.of(ClusterStates.incarnation(SELF, 2))))
                .isFalse();
        assertThat(hasFailed(chosen, Optional.of(ClusterStates.incarnation(SELF))))
                .isTrue();
    }

    @Test
    void in_an_established_epoch_the_recorded_standbys_are_counted() {
        ClusterState both = ClusterStates.quorum(ClusterStates.healthy());

        assertThat(isCounted(both, ClusterStates.NODE_C)).isTrue();
        assertThat(isCounted(ONLY_B, ClusterStates.NODE_B)).isTrue();
        assertThat(isCounted(ONLY_B, ClusterStates.NODE_C)).isFalse();
        assertThat(isCounted(with(both, Durability.STRICT), ClusterStates.NODE_C))
                .isTrue();
    }

    @Test
    void until_the_next_epoch_is_established_the_last_holder_is_counted_too_except_in_strict_mode() {
        ClusterState next = promoted(ClusterStates.quorum(ClusterStates.healthy()), ClusterStates.NODE_C);

        assertThat(isCounted(next, ClusterStates.NODE_A)).isTrue();
        assertThat(isCounted(next, ClusterStates.NODE_B)).isTrue();
        assertThat(isCounted(with(next, Durability.STRICT), ClusterStates.NODE_A))
                .isFalse();
        assertThat(isCounted(with(next, Durability.STRICT), ClusterStates.NODE_B))
                .isFalse();
    }

    @Test
    void after_a_recovery_every_node_with_data_is_counted_until_an_epoch_is_established() {
        ClusterState begun = QuorumRecovery.recovered(
                ClusterStates.quorum(ClusterStates.expired()),
                Set.of(ClusterStates.NODE_A, ClusterStates.NODE_C),
                "ops");
        Epoch next = begun.lastEpoch().next();
        ClusterState promoted = begun.change()
                .lease(Optional.of(
                        new Lease(ClusterStates.NODE_C, next, Duration.ofSeconds(6), 1, "rule", Optional.empty(), 0)))
                .history(List.of(new Promotion(
                        next,
                        1,
                        ClusterStates.NODE_C,
                        new Timeline(103),
                        new Timeline(2),
                        ClusterStates.FORK,
                        "rule",
                        0)))
                .build();

        assertThat(isCounted(promoted, ClusterStates.NODE_B)).isTrue();
        assertThat(isCounted(with(promoted, Durability.STRICT), ClusterStates.NODE_B))
                .isFalse();
    }

    @Test
    void a_primary_can_hand_over_while_enough_recorded_standbys_are_available_for_an_election() {
        ClusterState both = ClusterStates.quorum(ClusterStates.healthy());
        NodeStatus b = Observations.standby(ClusterStates.NODE_B);
        NodeStatus c = Observations.standby(ClusterStates.NODE_C);
        NodeStatus otherIncarnationOfC =
                StatusBuilder.standby("node-c", "node-a").build();

        assertThat(canHandOver(both, fresh(b), fresh(c))).isTrue();
        assertThat(canHandOver(both, fresh(b))).isFalse();
        assertThat(canHandOver(both, fresh(b), fresh(otherIncarnationOfC))).isFalse();
        assertThat(canHandOver(both, fresh(b), new SeenStatus(c, SeenStatus.FRESH.plusMillis(1))))
                .isFalse();
        assertThat(canHandOver(ClusterStates.healthy(), fresh(b))).isTrue();
    }

    @Test
    void a_successor_is_evaluated_only_when_the_server_is_down() {
        SeenStatus standby = fresh(Observations.standby(ClusterStates.NODE_B));

        assertThat(ServerProcess.values())
                .filteredOn(process -> canHandOver(process, ClusterStates.healthy(), standby))
                .containsExactly(ServerProcess.DOWN);
    }

    @Test
    void a_crashed_primary_restarts_rather_than_hand_over_to_a_node_entering_maintenance() {
        ClusterState leaving = ClusterStateMachine.apply(
                        ONLY_B,
                        new ClusterCommand.ChangeMember(
                                Member.Change.of(ClusterStates.NODE_B).withMaintenance(true), "anna"))
                .state();
        SeenStatus b = fresh(Observations.standby(ClusterStates.NODE_B));

        assertThat(leaving.isReliedOn(ClusterStates.NODE_B)).isTrue();
        assertThat(canHandOver(ONLY_B, b)).isTrue();
        assertThat(canHandOver(leaving, b)).isFalse();
    }

    @Test
    void a_primary_that_alone_has_every_acknowledged_write_comes_back_with_them_while_a_failover_is_pending() {
        ClusterState alone = with(ONLY_B, ClusterStates.established(Map.of(), 1));
        SeenStatus b = fresh(Observations.standby(ClusterStates.NODE_B));

        assertThat(canHandOver(withFailoverToB(ONLY_B), b)).isTrue();
        assertThat(canHandOver(withFailoverToB(alone), b)).isFalse();
    }

    private static ClusterState withFailoverToB(ClusterState state) {
        return ClusterStateMachine.apply(
                        state,
                        new ClusterCommand.BeginSwitchover(
                                state.lastSwitchoverId() + 1,
                                Switchover.Kind.FAILOVER,
                                Optional.of(SELF),
                                ClusterStates.NODE_B,
                                "anna"))
                .state();
    }

    @Test
    void with_async_a_primary_does_not_hand_over_to_a_standby_that_lacks_more_than_a_failover_may_give_up() {
        ClusterState state = ClusterStates.healthy();
        Lease ahead = state.lease()
                .orElseThrow()
                .renewed(Optional.of(ClusterStates.position("0/9000000")), Duration.ofSeconds(6));

        assertThat(canHandOver(
                        state.change().lease(Optional.of(ahead)).build(),
                        fresh(Observations.standby(ClusterStates.NODE_B))))
                .isFalse();
    }

    private static boolean hasFailed(ClusterState state, Optional<Incarnation> incarnation) {
        return read(SELF, state, incarnation, new LoopMemoryBuilder().remembered())
                .is(Fact.FAILED);
    }

    private static boolean isCounted(ClusterState state, NodeId self) {
        return read(self, state, Optional.of(ClusterStates.incarnation(self)), new LoopMemoryBuilder().remembered())
                .is(Fact.COUNTED);
    }

    private static boolean canHandOver(ClusterState state, SeenStatus... others) {
        return canHandOver(ServerProcess.DOWN, state, others);
    }

    private static boolean canHandOver(ServerProcess process, ClusterState state, SeenStatus... others) {
        NodeMemory served = new LoopMemoryBuilder().served(ClusterStates.EPOCH).remembered();
        ServerObservation seen =
                seen(process, ClusterStates.TIMELINE, false, Optional.of(ClusterStates.incarnation(SELF)));
        return read(SELF, state, seen, served, others).is(Fact.CAN_HAND_OVER);
    }

    private static SeenStatus fresh(NodeStatus status) {
        return new SeenStatus(status, Duration.ZERO);
    }

    private static ClusterState with(ClusterState state, SyncReplication record) {
        return state.change().sync(Optional.of(record)).build();
    }

    private static ClusterState with(ClusterState state, Durability durability) {
        ClusterSettings settings = state.settings();
        return state.change()
                .settings(new ClusterSettings(
                        settings.leaseDuration(),
                        settings.leaseMargin(),
                        settings.renewalInterval(),
                        durability,
                        settings.acknowledgements(),
                        settings.maxLagOnFailoverBytes()))
                .build();
    }

    private static Lease lease(NodeId holder, Optional<Incarnation> chosen) {
        return new Lease(
                holder,
                NEXT,
                Duration.ofSeconds(6),
                1,
                "a test",
                Optional.empty(),
                0,
                Optional.empty(),
                chosen,
                Optional.empty(),
                false);
    }

    /** Returns the state after the given node was promoted in the next epoch, on the next timeline. */
    private static ClusterState promoted(ClusterState state, NodeId holder) {
        Promotion promotion = new Promotion(
                NEXT, 1, holder, new Timeline(3), ClusterStates.TIMELINE, Lsn.parse("0/3000000"), "a test", 0);
        return state.change()
                .lastEpoch(NEXT)
                .lease(Optional.of(lease(holder, Optional.empty())))
                .history(Stream.concat(state.history().stream(), Stream.of(promotion))
                        .toList())
                .build();
    }

    private static NodeFacts read(
            NodeId self,
            ClusterState state,
            Optional<Incarnation> incarnation,
            NodeMemory memory,
            SeenStatus... others) {
        return read(self, state, ClusterStates.TIMELINE, incarnation, memory, others);
    }

    private static NodeFacts read(
            NodeId self,
            ClusterState state,
            Timeline timeline,
            Optional<Incarnation> incarnation,
            NodeMemory memory,
            SeenStatus... others) {
        return read(self, state, seen(ServerProcess.IN_RECOVERY, timeline, false, incarnation), memory, others);
    }

    private static NodeFacts read(
            NodeId self, ClusterState state, ServerObservation seen, NodeMemory memory, SeenStatus... others) {
        NodeView view = new NodeView(
                self,
                state,
                false,
                true,
                seen,
                SAFE,
                GuardView.ARMED,
                RenewalView.DUE,
                memory,
                Stream.of(others).collect(Collectors.toMap(each -> each.status().node(), each -> each)));
        return NodeFactsReader.read(view, SyncWork.NONE);
    }

    private static Server server(ServerProcess process, boolean writesHang, Duration time) {
        return server(state(PauseState.Kind.RUNNING), process, writesHang, time);
    }

    /** Returns the server state that results when this observation has lasted for the given time. */
    private static Server server(ClusterState state, ServerProcess process, boolean writesHang, Duration time) {
        ServerObservation seen = seen(process, RECORDED, writesHang);
        NodeMemory memory = new LoopMemoryBuilder().saw(seen, time).remembered();
        return NodeFactsReader.read(view(state, true, SAFE, GuardView.ARMED, seen, memory), SyncWork.NONE)
                .server();
    }

    private static ClusterState state(PauseState.Kind pause) {
        Lease lease = new Lease(SELF, EPOCH, Duration.ofSeconds(6), 9, "a test", Optional.empty(), 0);
        Promotion promotion = new Promotion(EPOCH, 1, SELF, RECORDED, new Timeline(4), new Lsn(100), "a test", 0);
        return ClusterState.EMPTY
                .change()
                .cluster("test")
                .members(List.of(new Member(SELF, MemberKind.DATA, "localhost:1", "localhost:2", "localhost:3", 1, 1)))
                .systemIdentifier(Optional.of(77L))
                .lease(Optional.of(lease))
                .lastEpoch(EPOCH)
                .history(List.of(promotion))
                .pause(new PauseState(pause, 1, "a test"))
                .build();
    }

    private static NodeView view(
            ClusterState state, boolean isCaughtUp, LeaseView lease, GuardView guard, Timeline timeline) {
        return view(
                state,
                isCaughtUp,
                lease,
                guard,
                seen(ServerProcess.PRIMARY, timeline, false),
                new LoopMemoryBuilder().remembered());
    }

    private static ServerObservation seen(ServerProcess process, Timeline timeline, boolean writesHang) {
        return seen(process, timeline, writesHang, Optional.empty());
    }

    private static ServerObservation seen(
            ServerProcess process, Timeline timeline, boolean writesHang, Optional<Incarnation> incarnation) {
        return Observations.server(process)
                .systemIdentifier(77)
                .incarnation(incarnation)
                .position(new WalPosition(timeline, new Lsn(200)))
                .admitsClients(true)
                .writesHang(writesHang)
                .build();
    }

    private static NodeView view(
            ClusterState state,
            boolean isCaughtUp,
            LeaseView lease,
            GuardView guard,
            ServerObservation seen,
            NodeMemory memory) {
        return new NodeView(SELF, state, false, isCaughtUp, seen, lease, guard, RenewalView.DUE, memory, Map.of());
    }
}
