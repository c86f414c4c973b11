package io.quorate.agent.core.decision;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.observation.CrashHistory;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.CrashPolicy.Action;
import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.core.observation.Exclusion;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.LoginRepair;
import io.quorate.agent.core.observation.NodeMemory;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.observation.TcpPort;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests the choice between a failover and a restart in place after PostgreSQL has crashed on the primary node-a.
 * {@code CrashScenarioTest} follows these decisions through the control loop.
 */
class CrashRulesTest {
    private static final String FAILS_OVER = "N15";
    private static final String RESTARTS_BY_PREFERENCE = "N70";
    private static final String RESTARTS_TO_KEEP_STANDBY = "N71";
    private static final String RESTARTS_AFTER_FAILOVER = "N72";
    private static final String ABANDONS_RESTART = "N73";
    private static final CrashPolicy POLICY = CrashPolicy.DEFAULT;

    private ClusterState state = ClusterStates.quorum(ClusterStates.healthy());
    private List<NodeId> standbys = List.of(NODE_B, NODE_C);
    private ServerProcess process = ServerProcess.DOWN;
    private CrashHistory history = CrashHistory.empty(POLICY).in(EPOCH);

    @Test
    void a_primary_with_two_standbys_fails_over_unless_the_policy_prefers_a_restart() {
        assertThat(decide()).isEqualTo(FAILS_OVER);

        prefer(Action.RESTART);
        assertThat(decide()).isEqualTo(RESTARTS_BY_PREFERENCE);
    }

    @Test
    void with_async_durability_a_primary_restarts_unless_the_policy_demands_a_failover() {
        state = ClusterStates.healthy();
        assertThat(decide()).isEqualTo(RESTARTS_BY_PREFERENCE);

        prefer(Action.FAILOVER);
        assertThat(decide()).isEqualTo(FAILS_OVER);
    }

    @Test
    void a_primary_restarts_rather_than_fail_over_to_its_only_standby() {
        keepOnlyNodeB();

        assertThat(decide()).isEqualTo(RESTARTS_TO_KEEP_STANDBY);
    }

    @Test
    void a_primary_restarts_within_the_minimum_interval_after_a_failover() {
        history = new CrashHistory(
                POLICY,
                EPOCH,
                Duration.ZERO,
                Optional.of(Duration.ZERO),
                Optional.empty(),
                Optional.empty(),
                false,
                false);
        assertThat(decide()).isEqualTo(RESTARTS_AFTER_FAILOVER);

        history = history.at(POLICY.minFailoverInterval());
        assertThat(decide()).isEqualTo(FAILS_OVER);
    }

    @Test
    void a_server_that_the_agent_has_killed_is_not_restarted_in_place() {
        prefer(Action.RESTART);
        record(NodeAction.KILL_SERVER);

        assertThat(decide()).isEqualTo(FAILS_OVER);
    }

    @Test
    void a_crash_after_the_next_promotion_is_not_mistaken_for_the_earlier_kill() {
        prefer(Action.RESTART);
        record(NodeAction.KILL_SERVER);
        record(NodeAction.PROMOTE);

        assertThat(decide()).isEqualTo(RESTARTS_BY_PREFERENCE);
    }

    @Test
    void a_restart_is_abandoned_after_the_timeout_unless_its_recovery_advances() {
        prefer(Action.RESTART);
        record(NodeAction.START_FENCED);
        process = ServerProcess.STARTING;
        assertThat(decide()).isNotEqualTo(ABANDONS_RESTART);

        history = history.at(POLICY.restartTimeout());
        assertThat(decide()).isEqualTo(ABANDONS_RESTART);

        history = history.recovering();
        assertThat(decide()).isNotEqualTo(ABANDONS_RESTART);
    }

    @Test
    void an_overdue_restart_continues_while_no_standby_can_take_over() {
        prefer(Action.RESTART);
        record(NodeAction.START_FENCED);
        process = ServerProcess.STARTING;
        history = history.at(POLICY.restartTimeout());
        standbys = List.of();

        assertThat(decide()).isNotEqualTo(ABANDONS_RESTART);
    }

    private void prefer(Action action) {
        history = history.withPolicy(new CrashPolicy(action, POLICY.restartTimeout(), POLICY.minFailoverInterval()));
    }

    private void keepOnlyNodeB() {
        standbys = List.of(NODE_B);
        state = state.change()
                .sync(Optional.of(ClusterStates.established(Map.of(NODE_B, ClusterStates.incarnation(NODE_B)), 1)))
                .build();
    }

    private void record(NodeAction action) {
        history = CrashRules.record(view(), NodeFactsReader.read(view(), SyncWork.NONE), action);
    }

    private String decide() {
        return NodeRules.decide(NodeFactsReader.read(view(), SyncWork.NONE)).ruleId();
    }

    private NodeView view() {
        Map<NodeId, SeenStatus> others = new HashMap<>();
        standbys.forEach(node -> others.put(node, new SeenStatus(Observations.standby(node), Duration.ZERO)));
        return new NodeView(
                NODE_A,
                state,
                false,
                true,
                Observations.server(process).build(),
                new LeaseView(true, true),
                GuardView.ARMED,
                RenewalView.NOT_DUE,
                memory(),
                others);
    }

    /** Returns the memory of an idle agent that has seen its server accept clients in this epoch. */
    private NodeMemory memory() {
        return new NodeMemory(
                Optional.empty(),
                false,
                false,
                Optional.of(EPOCH),
                Duration.ZERO,
                Duration.ZERO,
                Optional.empty(),
                false,
                false,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                history,
                LoginRepair.NONE,
                0,
                Optional.empty(),
                Optional.empty(),
                Duration.ZERO,
                Optional.empty(),
                Duration.ZERO,
                Duration.ZERO,
                false,
                false,
                false,
                false,
                Optional.empty(),
                Exclusion.NONE,
                TcpPort.OPEN,
                ServerRequest.NONE,
                false,
                false,
                DetectorResult.NONE,
                Optional.empty());
    }
}
