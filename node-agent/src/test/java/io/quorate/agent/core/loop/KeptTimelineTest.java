package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.Fact;
import io.quorate.agent.core.decision.NodeAction;
import io.quorate.agent.core.decision.NodeFacts;
import io.quorate.agent.core.decision.NodeFactsReader;
import io.quorate.agent.core.decision.NodeRules;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests after which histories rule N38 starts a stopped primary without recovery. */
class KeptTimelineTest {
    private static final ClusterState ESTABLISHED = ClusterStates.quorum(ClusterStates.healthy());

    private final LoopMemory memory = new LoopMemory(() -> 1, () -> 1, CrashPolicy.DEFAULT);

    @ParameterizedTest
    @EnumSource(
            value = OperationCode.class,
            names = {"RESTART", "SWITCHOVER", "DETACH"})
    void a_planned_stop_allows_one_start_without_recovery(OperationCode stop) {
        serveAndStop(2, stop);
        assertThat(decide(ESTABLISHED, true)).isEqualTo(NodeAction.START_AS_PRIMARY);

        run(OperationCode.START);

        assertThat(decide(ESTABLISHED, true)).isEqualTo(NodeAction.START_FENCED);
    }

    @Test
    void a_crashed_server_is_started_fenced() {
        see(ServerProcess.PRIMARY, 2);

        assertThat(decide(ESTABLISHED, true)).isEqualTo(NodeAction.START_FENCED);
    }

    @Test
    void a_server_that_was_in_recovery_since_the_stop_is_started_fenced() {
        serveAndStop(2, OperationCode.RESTART);
        see(ServerProcess.IN_RECOVERY, 2);

        assertThat(decide(ESTABLISHED, true)).isEqualTo(NodeAction.START_FENCED);
    }

    @Test
    void a_lease_that_has_been_unsafe_since_the_stop_needs_a_promotion() {
        serveAndStop(2, OperationCode.RESTART);

        assertThat(decide(ESTABLISHED, false)).isEqualTo(NodeAction.WAIT);
        assertThat(decide(ESTABLISHED, true)).isEqualTo(NodeAction.START_FENCED);
    }

    @Test
    void only_the_recorded_timeline_of_an_established_epoch_is_continued() {
        serveAndStop(2, OperationCode.RESTART);
        ClusterState notEstablished =
                ESTABLISHED.change().sync(Optional.empty()).build();
        assertThat(facts(view(notEstablished, true)).is(Fact.MAY_KEEP_TIMELINE)).isFalse();

        serveAndStop(1, OperationCode.RESTART);
        assertThat(decide(ESTABLISHED, true)).isEqualTo(NodeAction.START_FENCED);
    }

    private void serveAndStop(long timeline, OperationCode stop) {
        see(ServerProcess.PRIMARY, timeline);
        memory.markRestartInPlace();
        run(stop);
    }

    private void run(OperationCode code) {
        memory.operationStarted(code.operation(), false);
        memory.operationSucceeded();
    }

    private void see(ServerProcess process, long timeline) {
        memory.recordObservation(observation(process, timeline), true);
    }

    private static ServerObservation observation(ServerProcess process, long timeline) {
        return Observations.server(process)
                .systemIdentifier(ClusterStates.SYSTEM_IDENTIFIER)
                .incarnation(Optional.of(ClusterStates.incarnation(ClusterStates.NODE_A)))
                .position(ClusterStates.position(timeline, "0/3000000"))
                .build();
    }

    private NodeAction decide(ClusterState state, boolean isLeaseSafe) {
        NodeView view = view(state, isLeaseSafe);
        NodeAction action = NodeRules.decide(facts(view)).action();
        memory.decided(view, facts(view), action);
        return action;
    }

    private static NodeFacts facts(NodeView view) {
        return NodeFactsReader.read(view, SyncWork.NONE);
    }

    private NodeView view(ClusterState state, boolean isLeaseSafe) {
        return new NodeView(
                ClusterStates.NODE_A,
                state,
                false,
                true,
                observation(ServerProcess.DOWN, 2),
                new LeaseView(true, isLeaseSafe),
                GuardView.ARMED,
                RenewalView.NOT_DUE,
                memory.view(),
                Map.of());
    }
}
