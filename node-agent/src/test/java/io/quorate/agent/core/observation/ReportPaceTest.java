package io.quorate.agent.core.observation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReportPaceTest {
    private static final ClusterState HEALTHY = ClusterStates.quorum(ClusterStates.healthy());
    private static final NodeStatus IDLE = StatusBuilder.primary("node-a").build();
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final ReportPace pace = new ReportPace();

    @Test
    void an_unchanged_status_is_sent_once_a_second() {
        assertThat(pace.canWait(IDLE, HEALTHY, Map.of(), SECOND)).isFalse();
        pace.sent(IDLE, 0);
        assertThat(pace.canWait(IDLE, HEALTHY, peer(NodeState.STREAMING, 1), SECOND))
                .isTrue();
        assertThat(pace.canWait(IDLE, HEALTHY, Map.of(), SECOND * 6 / 5)).isFalse();
    }

    @Test
    void no_report_is_left_out_after_a_change_or_while_another_node_may_need_it() {
        pace.sent(IDLE, 0);
        assertThat(List.of(
                        pace.canWait(
                                IDLE.withNote(ProblemCode.POSTGRES_SLOW.remark("slow")), HEALTHY, Map.of(), SECOND),
                        pace.canWait(IDLE, ClusterStates.expired(), Map.of(), SECOND),
                        pace.canWait(IDLE, ClusterStates.eager(), Map.of(), SECOND),
                        pace.canWait(IDLE, ClusterStates.switchingOver(Switchover.Kind.SWITCHOVER), Map.of(), SECOND),
                        pace.canWait(IDLE, HEALTHY, peer(NodeState.STARTING, 0), SECOND),
                        pace.canWait(IDLE, HEALTHY, peer(NodeState.STREAMING, 3), SECOND)))
                .containsOnly(false);
    }

    @Test
    void no_report_is_left_out_after_a_late_round_trip() {
        NodeStatus status = IDLE.withHealth(HealthReport.UNCHECKED);
        pace.sent(status.withLinks(Map.of(ClusterStates.NODE_B, new Latency(0, 0, 0, 0, 2))), 0);
        assertThat(pace.canWait(status, HEALTHY, Map.of(), SECOND)).isFalse();
    }

    private static Map<NodeId, SeenStatus> peer(NodeState state, int ageSeconds) {
        return Map.of(
                ClusterStates.NODE_B,
                new SeenStatus(StatusBuilder.primary("node-b").state(state).build(), Duration.ofSeconds(ageSeconds)));
    }
}
