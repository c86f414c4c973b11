package io.quorate.agent.api.schedule;

import static io.quorate.agent.api.schedule.ScheduledCluster.request;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ScheduledOperations.TIME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ScheduledTask.Kind;
import io.quorate.proto.v1.AddScheduledRequest;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScheduleCallsTest {
    private final ScheduledCluster cluster = new ScheduledCluster();

    @Test
    void a_cluster_with_an_earlier_format_refuses_even_a_dry_run() {
        cluster.set(cluster.state.change().formatVersion(6).build());

        assertRefused(request(Kind.SWITCHOVER), "requires Raft log format 7, but the cluster uses format 6");
    }

    @Test
    void a_dry_run_converts_a_delay_and_records_nothing() {
        assertThat(cluster.calls()
                        .add(request(Kind.SWITCHOVER)
                                .setDelayMs(10_000)
                                .setDryRun(true)
                                .build())
                        .join()
                        .getAtMs())
                .isEqualTo(TIME);
        assertThat(cluster.state.schedule().operations()).isEmpty();
        assertThat(cluster.events).isEmpty();
    }

    @Test
    void the_time_must_be_within_the_next_year() {
        for (long time : List.of(Long.MIN_VALUE, 0L, TIME - 10_000, Long.MAX_VALUE)) {
            assertRefused(request(Kind.SWITCHOVER).setAtMs(time), "the cluster's time is 2027-01-09T00:59:50+00:00");
            assertRefused(request(Kind.SWITCHOVER).setDelayMs(time), "expected a time in the next 366 days");
        }
        assertRefused(request(Kind.SWITCHOVER).clearTime(), "the time is missing");
    }

    @Test
    void the_task_must_be_valid_and_possible_now() {
        assertRefused(request(Kind.SWITCHOVER).clearTask(), "kind of the scheduled task");
        assertRefused(request(Kind.RESTART_NODE, new NodeId("n9")), "does not exist");
        assertRefused(request(Kind.SWITCHOVER, NODE_A), "already the primary");
        assertThatThrownBy(cluster::cancel).hasMessageContaining("scheduled operation 1 does not exist");
    }

    @Test
    void a_switchover_that_would_lose_a_slot_cannot_be_scheduled() {
        cluster.losses = new SwitchoverLosses(false, Optional.empty(), List.of("changes"));

        assertRefused(request(Kind.SWITCHOVER), "clusterctl slot protect changes");
    }

    @Test
    void conflicting_operations_are_refused() {
        cluster.schedule(Kind.SWITCHOVER);

        assertRefused(request(Kind.SWITCHOVER).setAtMs(TIME + 1), "only one switchover");
        assertRefused(request(Kind.RESTART_ALL), "due at the same time");
    }

    private void assertRefused(AddScheduledRequest.Builder request, String reason) {
        for (boolean isDryRun : List.of(true, false)) {
            assertThatThrownBy(() -> cluster.calls()
                            .add(request.setDryRun(isDryRun).build())
                            .join())
                    .hasMessageContaining(reason);
        }
    }
}
