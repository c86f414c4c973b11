package io.quorate.client.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Statuses;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PendingRestart;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the order of a rolling restart in a cluster whose primary is n1. */
class RollPlanTest {
    private static final PendingRestart LOWERED = PendingRestart.newBuilder()
            .setParameter("max_connections")
            .setPrimaryFirst(true)
            .build();
    private static final PendingRestart OTHER =
            PendingRestart.newBuilder().setParameter("shared_buffers").build();

    private final ClusterStatus status = Statuses.healthy().build();

    private RollPlan plan(Map<String, List<PendingRestart>> pending) {
        return RollPlan.of(status, node -> true, false, new PendingSettings(pending));
    }

    @Test
    void the_primary_comes_last_unless_it_gets_less_than_its_standbys_must_have() {
        RollPlan raised = plan(Map.of("n1", List.of(OTHER), "n2", List.of(OTHER)));
        assertThat(raised.nodes()).containsExactly("n2", "n3", "n1");
        assertThat(raised.isInPlace()).isFalse();

        RollPlan lowered = plan(Map.of("n1", List.of(LOWERED), "n2", List.of(LOWERED)));
        assertThat(lowered.nodes()).containsExactly("n1", "n2", "n3");
        assertThat(lowered.isInPlace()).isTrue();
        assertThat(lowered.isAfterPrimary(0)).isFalse();
        assertThat(lowered.isAfterPrimary(1)).isTrue();
    }

    @Test
    void a_standby_that_waits_for_more_and_for_less_is_restarted_before_the_primary_and_after_it() {
        RollPlan plan =
                plan(Map.of("n1", List.of(LOWERED, OTHER), "n2", List.of(LOWERED, OTHER), "n3", List.of(OTHER)));

        assertThat(plan.nodes()).containsExactly("n2", "n3", "n1", "n2");
    }

    @Test
    void a_standby_alone_that_is_configured_with_less_than_its_primary_does_not_wait() {
        PendingSettings pending = new PendingSettings(Map.of("n1", List.of(), "n2", List.of(LOWERED)));

        assertThat(pending.isWaiting("n2", "n1")).isFalse();
        assertThat(RollPlan.of(status, node -> true, false, pending).nodes()).containsExactly("n2", "n3", "n1");
    }
}
