package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.GuardStopTime;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.observation.AdoptionObstacle;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StatusWriterTest {
    private static final NodeId SELF = ClusterStates.NODE_B;
    private static final ClusterState VACANT = ClusterStates.expired();
    private static final Timeline RESERVED = VACANT.lastTimeline().orElseThrow().timeline();
    private static final Timeline BY_HAND = new Timeline(RESERVED.number() + 1);

    private final LeaseMargin margin = new LeaseMargin(
            () -> new GuardStopTime(LeaseArithmetic.GUARD_STOP_TIME, List.of(Duration.ofMillis(20)), Optional.empty()));
    private final StatusWriter writer = new StatusWriter("word", "test", false, Optional::empty, margin::report);

    @Test
    void reports_a_promise() {
        assertThat(status(VACANT, RESERVED).promise()).contains(promise(RESERVED));
        assertThat(status(VACANT, RESERVED).problems()).isEmpty();
    }

    @Test
    void withholds_a_promise_on_a_manually_created_timeline_and_explains_why() {
        NodeStatus status = status(VACANT, BY_HAND);

        assertThat(status.promise()).isEmpty();
        assertThat(status.problems())
                .singleElement()
                .asString()
                .contains("timeline " + BY_HAND, "clusterctl failover --to node-b");
    }

    @Test
    void reports_that_promise_only_for_a_forced_failover_to_this_node() {
        assertThat(status(asked(Switchover.Kind.FAILOVER, SELF), BY_HAND).promise())
                .contains(promise(BY_HAND));
        assertThat(status(asked(Switchover.Kind.FAILOVER, ClusterStates.NODE_C), BY_HAND)
                        .promise())
                .isEmpty();
        assertThat(status(asked(Switchover.Kind.SWITCHOVER, SELF), BY_HAND).promise())
                .isEmpty();
    }

    @Test
    void a_server_that_waits_for_its_adoption_is_running_and_is_reported_once() {
        StatusWriter adopting = new StatusWriter(
                "word", "test", false, () -> Optional.of(AdoptionObstacle.RUNNING_SERVER), margin::report);
        Remarks foreign = new Remarks(
                Optional.empty(),
                List.of(ProblemCode.DATA_UNMANAGED.remark("move it away")),
                List.of(),
                false,
                BackupReport.NONE);

        NodeStatus status = adopting.write(
                view(ClusterStates.bootstrapped(), ServerProcess.FOREIGN, RESERVED, new LoopMemoryBuilder()),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                foreign);

        assertThat(status.state()).isEqualTo(NodeState.RUNNING);
        assertThat(status.notElectable()).contains(AdoptionObstacle.RUNNING_SERVER.reason());
        assertThat(status.problems()).isEmpty();
    }

    @Test
    void reports_client_admission_only_for_a_responsive_server() {
        assertThat(status(VACANT, RESERVED).admitsClients()).contains(false);
        assertThat(writer.write(
                                view(VACANT, RESERVED, ServerProcess.UNRESPONSIVE),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Remarks.NONE)
                        .admitsClients())
                .isEmpty();
    }

    @Test
    void a_slow_server_keeps_its_role_and_state() {
        NodeStatus primary = status(ServerProcess.SLOW_PRIMARY);
        assertThat(primary.role()).isEqualTo(NodeRole.PRIMARY);
        assertThat(primary.state()).isEqualTo(NodeState.RUNNING);
        assertThat(primary.admitsClients()).isPresent();

        NodeStatus standby = status(ServerProcess.SLOW_STANDBY);
        assertThat(standby.role()).isEqualTo(NodeRole.STANDBY);
        assertThat(standby.state()).isEqualTo(status(ServerProcess.IN_RECOVERY).state());
    }

    @Test
    void a_server_that_refuses_its_agent_serves_as_a_primary_and_is_not_to_be_chosen_as_a_standby() {
        NodeStatus primary = status(ServerProcess.REFUSING_PRIMARY);
        assertThat(primary.role()).isEqualTo(NodeRole.PRIMARY);
        assertThat(primary.state()).isEqualTo(NodeState.RUNNING);
        assertThat(primary.admitsClients()).contains(false);
        assertThat(primary.timeline()).contains(RESERVED);
        assertThat(primary.lsn()).as("the end of its WAL is unknown").isEmpty();

        NodeStatus standby = status(ServerProcess.REFUSING);
        assertThat(standby.role()).isEqualTo(NodeRole.UNKNOWN);
        assertThat(standby.notElectable().map(Remark::code)).contains(ProblemCode.AGENT_LOGIN_REFUSED);
        assertThat(standby.admitsClients()).isEmpty();
    }

    @Test
    void prefers_the_standbys_own_error_as_the_cause_when_the_upstream_is_ready() {
        assertThat(cause(Verdict.READY, Optional.of("no space left"))).contains("no space left");
        assertThat(cause(Verdict.READY, Optional.empty())).contains("it would get what follows");
        assertThat(cause(Verdict.FITS, Optional.of("connection refused"))).contains("it would get what follows");
    }

    private Optional<String> cause(Verdict verdict, Optional<String> serverError) {
        WalPosition end = new WalPosition(RESERVED, new Lsn(1));
        NodeView view = view(
                VACANT,
                ServerProcess.IN_RECOVERY,
                RESERVED,
                new LoopMemoryBuilder()
                        .withUpstreamAnswer(
                                new UpstreamAnswer(VACANT.lastEpoch(), end, verdict, "it would get what follows")));
        Remarks serverRemarks =
                new Remarks(serverError.map(ProblemCode.WAL_RECEIVER_ERROR::remark), List.of(), List.of(), false);
        return writer.write(view, Optional.empty(), Optional.empty(), Optional.empty(), serverRemarks)
                .remarks()
                .cause()
                .map(Remark::text);
    }

    private NodeStatus status(ServerProcess process) {
        return writer.write(
                view(VACANT, RESERVED, process), Optional.empty(), Optional.empty(), Optional.empty(), Remarks.NONE);
    }

    private static ClusterState asked(Switchover.Kind kind, NodeId to) {
        return VACANT.change()
                .switchover(Optional.of(new Switchover(1, kind, Optional.empty(), to, "ops")))
                .build();
    }

    private static ElectionPromise promise(Timeline timeline) {
        return new ElectionPromise(
                VACANT.lastEpoch(), new WalPosition(timeline, new Lsn(1)), ClusterStates.incarnation(SELF));
    }

    private NodeStatus status(ClusterState state, Timeline timeline) {
        NodeView view = view(state, timeline, ServerProcess.IN_RECOVERY);
        return writer.write(view, Optional.empty(), Optional.empty(), Optional.empty(), Remarks.NONE);
    }

    private static NodeView view(ClusterState state, Timeline timeline, ServerProcess process) {
        return view(state, process, timeline, new LoopMemoryBuilder().cutAt(promise(timeline)));
    }

    private static NodeView view(ClusterState state, ServerProcess process, Timeline timeline, LoopMemoryBuilder past) {
        return new NodeView(
                SELF,
                state,
                false,
                true,
                standby(timeline, process),
                LeaseView.NONE,
                GuardView.IDLE,
                RenewalView.NOT_DUE,
                past.remembered(),
                Map.of());
    }

    private static ServerObservation standby(Timeline timeline, ServerProcess process) {
        return Observations.server(process)
                .incarnation(Optional.of(ClusterStates.incarnation(SELF)))
                .position(new WalPosition(timeline, new Lsn(1)))
                .build();
    }
}
