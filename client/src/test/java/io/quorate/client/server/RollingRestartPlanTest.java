package io.quorate.client.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Statuses;
import io.quorate.common.status.PendingSettings;
import io.quorate.common.status.RollingRestartPlan;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PendingRestart;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the order of a rolling restart in a cluster whose primary is n1. */
class RollingRestartPlanTest {
    private static final PendingRestart LOWERED = PendingRestart.newBuilder()
            .setParameter("max_connections")
            .setPrimaryFirst(true)
            .build();
    private static final PendingRestart OTHER =
            PendingRestart.newBuilder().setParameter("shared_buffers").build();

    private final ClusterStatus status = Statuses.healthy().build();

    private RollingRestartPlan plan(Map<String, List<PendingRestart>> pending) {
        return RollingRestartPlan.of(status, node -> true, false, new PendingSettings(pending));
    }

    @Test
    void the_primary_restarts_last_unless_a_hot_standby_parameter_is_lowered() {
        RollingRestartPlan raised = plan(Map.of("n1", List.of(OTHER), "n2", List.of(OTHER)));
        assertThat(raised.nodes()).containsExactly("n2", "n3", "n1");
        assertThat(raised.isInPlace()).isFalse();

        RollingRestartPlan lowered = plan(Map.of("n1", List.of(LOWERED), "n2", List.of(LOWERED)));
        assertThat(lowered.nodes()).containsExactly("n1", "n2", "n3");
        assertThat(lowered.isInPlace()).isTrue();
        assertThat(lowered.isAfterPrimary(0)).isFalse();
        assertThat(lowered.isAfterPrimary(1)).isTrue();
    }

    @Test
    void a_standby_with_raised_and_lowered_parameters_restarts_before_and_after_the_primary() {
        RollingRestartPlan plan =
                plan(Map.of("n1", List.of(LOWERED, OTHER), "n2", List.of(LOWERED, OTHER), "n3", List.of(OTHER)));

        assertThat(plan.nodes()).containsExactly("n2", "n3", "n1", "n2");
    }

    @Test
    void the_primary_restarts_in_place_if_every_standby_is_unfit() {
        ClusterStatus.Builder unfit = status.toBuilder();
        PendingSettings none = new PendingSettings(Map.of());
        unfit.getMembersBuilderList()
                .forEach(member -> member.getMemberBuilder().setPriority(50));
        unfit.getMembersBuilder(1).setUnfit(true);
        assertThat(RollingRestartPlan.of(unfit.build(), node -> true, false, none)
                        .isInPlace())
                .isFalse();

        unfit.getMembersBuilder(2).setUnfit(true);
        RollingRestartPlan plan = RollingRestartPlan.of(unfit.build(), node -> true, false, none);
        assertThat(plan.isInPlace()).isTrue();
        assertThat(plan.nodes()).containsExactly("n2", "n3", "n1");
    }

    @Test
    void a_parameter_lowered_only_on_a_standby_is_not_a_pending_restart() {
        PendingSettings pending = new PendingSettings(Map.of("n1", List.of(), "n2", List.of(LOWERED)));

        assertThat(pending.needsRestart("n2", "n1")).isFalse();
        assertThat(RollingRestartPlan.of(status, node -> true, false, pending).nodes())
                .containsExactly("n2", "n3", "n1");
    }
}
