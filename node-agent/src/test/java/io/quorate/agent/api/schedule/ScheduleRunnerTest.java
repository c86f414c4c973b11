package io.quorate.agent.api.schedule;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ScheduledOperations.TIME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.UpdateSchedule;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Schedule;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.ScheduledOperation.Phase;
import io.quorate.consensus.model.ScheduledPlan;
import io.quorate.consensus.model.ScheduledTask;
import io.quorate.consensus.model.ScheduledTask.Kind;
import io.quorate.consensus.model.Switchover;
import io.quorate.proto.v1.ServerFigures;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScheduleRunnerTest {
    private static final int PAST_THE_LIMIT = 330;

    private final ScheduledCluster cluster = new ScheduledCluster();

    @Test
    void the_standbys_restart_one_after_another_and_not_before_the_time() {
        cluster.schedule(Kind.RESTART_STANDBYS);
        cluster.restartResult = new CompletableFuture<>();
        cluster.run(9);
        assertThat(cluster.operation().phase()).isEqualTo(Phase.PENDING);
        assertThat(cluster.problemCodes()).contains("operation_scheduled");

        cluster.run(PAST_THE_LIMIT);
        assertThat(cluster.restarted).containsExactly(NODE_B);
        cluster.elect(NODE_A);
        cluster.restartResult.complete(ActionResult.done());
        cluster.run(10);

        assertResult(Phase.SUCCEEDED, "", NODE_B, NODE_C);
        assertThat(cluster.events).hasSize(4);
    }

    @Test
    void a_switchover_begins_once_although_responses_are_lost_and_the_coordinator_changes() {
        cluster.schedule(Kind.SWITCHOVER, NODE_C);
        cluster.losesResponses = true;
        cluster.run(15);
        assertThat(cluster.state.switchover().map(Switchover::to)).contains(NODE_C);
        assertThatThrownBy(cluster::cancel).hasMessageContaining("can no longer be cancelled");

        cluster.elect(NODE_B);
        cluster.apply(new ClusterCommand.EndSwitchover(1, false, "the checkpoint hung"));
        cluster.run(15);

        assertResult(Phase.FAILED, "the checkpoint hung");
        assertThat(cluster.state.lastSwitchoverId()).isEqualTo(1);
    }

    @Test
    void a_switchover_does_not_start_if_unlogged_tables_have_rows_by_then() {
        cluster.schedule(Kind.SWITCHOVER);
        cluster.losses = new SwitchoverLosses(true, Optional.of("app.public.cache has rows"), List.of());
        cluster.run(15);
        cluster.outage(ScheduleRules.MAX_DELAY);
        cluster.run(2);

        assertResult(Phase.FAILED, "app.public.cache has rows");
        assertThat(cluster.state.lastSwitchoverId()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void the_primary_is_restarted_in_place_for_an_unlogged_table_or_an_unprotected_slot(boolean hasTable) {
        cluster.schedule(Kind.RESTART_PRIMARY);
        cluster.losses = new SwitchoverLosses(hasTable, Optional.empty(), hasTable ? List.of() : List.of("changes"));
        cluster.run(20);

        assertResult(Phase.SUCCEEDED, "", ClusterStates.NODE_A);
        assertThat(cluster.state.lastSwitchoverId()).isZero();
    }

    @Test
    void a_restart_does_not_start_unless_its_record_is_confirmed() {
        cluster.schedule(Kind.RESTART_NODE, NODE_B);
        cluster.losesResponses = true;
        cluster.run(20);

        assertResult(Phase.FAILED, "unknown");
    }

    @Test
    void a_new_agent_process_does_not_repeat_a_restart() {
        startSlowRestart();
        cluster.restartAgent(NODE_B);
        cluster.run(10);

        assertResult(Phase.FAILED, "unknown", NODE_B);
    }

    @Test
    void a_node_that_is_lost_during_its_restart_ends_the_operation() {
        startSlowRestart();
        cluster.down.add(NODE_B);
        cluster.run(PAST_THE_LIMIT);

        assertResult(Phase.FAILED, "stopped responding", NODE_B);
    }

    @Test
    void a_missed_time_is_reported_until_it_is_dismissed() {
        cluster.schedule(Kind.RESTART_ALL);
        cluster.outage(Duration.ofHours(6));
        cluster.run(10);

        assertResult(Phase.FAILED, "could not start within 5 minutes");
        assertThat(cluster.problemCodes()).contains("scheduled_operation_failed");
        assertThat(cluster.cancel().getState()).isEqualTo("failed");
        assertThat(cluster.problemCodes()).doesNotContain("scheduled_operation_failed");
    }

    @Test
    void a_rolling_restart_does_not_continue_after_a_long_outage() {
        startSlowRestart();
        cluster.restartResult.complete(ActionResult.done());
        cluster.outage(Duration.ofHours(6));
        cluster.run(10);

        assertResult(Phase.FAILED, "could not start within 5 minutes", NODE_B);
    }

    @Test
    void a_rolling_restart_does_not_continue_in_a_later_epoch() {
        startSlowRestart();
        cluster.set(ClusterStates.expired()
                .change()
                .formatVersion(ClusterState.FORMAT_VERSION)
                .schedule(Schedule.EMPTY.with(cluster.operation()
                        .planned(new ScheduledPlan(
                                Epoch.NONE, cluster.operation().plan().steps(), List.of()))))
                .build());
        cluster.run(10);

        assertResult(Phase.FAILED, "a failover", NODE_B);
    }

    @Test
    void a_cancellation_stops_after_the_current_node() {
        startSlowRestart();
        assertThat(cluster.cancel().getState()).isEqualTo("running");
        cluster.restartResult.complete(ActionResult.done());
        cluster.run(10);

        assertResult(Phase.CANCELLED, "", NODE_B);
    }

    @Test
    void a_failed_restart_is_reported_even_after_a_cancellation() {
        startSlowRestart();
        cluster.cancel();
        cluster.restartResult.complete(ActionResult.failed("could not start"));
        cluster.run(10);

        assertResult(Phase.FAILED, "node-b: could not start", NODE_B);
        assertThat(cluster.operation().needsAttention()).isTrue();
    }

    @Test
    void a_server_that_rejects_its_settings_stops_the_restart() {
        cluster.schedule(Kind.RESTART_ALL);
        cluster.servers.put(
                NODE_B,
                ServerFigures.newBuilder().setSettingsRefusal("out of memory").build());
        cluster.run(20);

        assertResult(Phase.FAILED, "out of memory", NODE_B);
    }

    @Test
    void each_step_repeats_the_preflight_checks() {
        startSlowRestart();
        cluster.apply(new ClusterCommand.PauseCluster("ops"));
        cluster.restartResult.complete(ActionResult.done());
        cluster.run(PAST_THE_LIMIT);

        assertResult(Phase.FAILED, "the cluster is paused", NODE_B);
    }

    @Test
    void a_restart_waits_while_commits_need_the_standby() {
        cluster.schedule(Kind.RESTART_NODE, NODE_C);
        cluster.down.add(NODE_B);
        cluster.run(60);
        assertResult(Phase.PENDING, "writes would block");

        cluster.down.clear();
        cluster.run(10);
        assertResult(Phase.SUCCEEDED, "", NODE_C);
    }

    @Test
    void an_unreachable_target_is_not_replaced() {
        cluster.schedule(Kind.SWITCHOVER, NODE_B);
        cluster.down.add(NODE_B);
        cluster.run(PAST_THE_LIMIT);

        assertResult(Phase.FAILED, "node-b");
        assertThat(cluster.state.lastSwitchoverId()).isZero();
    }

    @Test
    void nothing_runs_while_no_majority_of_clocks_agrees() {
        cluster.schedule(Kind.RESTART_ALL);
        cluster.clockErrors.putAll(Map.of(NODE_A, Duration.ofMinutes(1), NODE_B, Duration.ofMinutes(2)));
        cluster.run(60);

        assertResult(Phase.PENDING, "clocks");
    }

    @ParameterizedTest
    @ValueSource(ints = {-86_400, -20, 20, 86_400})
    void a_wrong_clock_on_the_coordinator_has_no_effect(int seconds) {
        cluster.clockErrors.put(NODE_C, Duration.ofSeconds(seconds));
        cluster.schedule(Kind.RESTART_NODE, NODE_C);
        cluster.run(9);
        assertResult(Phase.PENDING, "");

        cluster.run(5);
        assertResult(Phase.SUCCEEDED, "", NODE_C);
    }

    @ParameterizedTest
    @CsvSource({
        "SWITCHOVER, node-a, SUCCEEDED, already the primary",
        "SWITCHOVER, node-c, FAILED, changed from node-b to node-a",
        "RESTART_NODE, node-a, FAILED, changed from node-b to node-a"
    })
    void a_node_that_became_primary_in_the_meantime_keeps_running(Kind kind, String node, Phase phase, String detail) {
        ScheduledTask task = new ScheduledTask(kind, Optional.of(new NodeId(node)), false, false);
        cluster.apply(UpdateSchedule.of(
                cluster.state,
                ScheduledOperation.pending(1, new ScheduledOperation.Request(task, TIME, NODE_B, "ops"))));
        cluster.run(20);

        assertResult(phase, detail);
        assertThat(cluster.state.lastSwitchoverId()).isZero();
    }

    private void startSlowRestart() {
        cluster.schedule(Kind.RESTART_STANDBYS);
        cluster.restartResult = new CompletableFuture<>();
        cluster.run(15);
    }

    private void assertResult(Phase phase, String detail, NodeId... restarted) {
        assertThat(cluster.operation().phase()).as("%s", cluster.operation()).isEqualTo(phase);
        assertThat(cluster.operation().detail()).contains(detail);
        assertThat(cluster.restarted).containsExactly(restarted);
    }
}
