package io.quorate.agent.decision;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the format plan with a cluster of node-a, node-b and node-c that uses the first format version. */
class FormatPlanTest {
    private static final int FIRST = ClusterState.FIRST_FORMAT_VERSION;
    private static final int LATEST = ClusterState.FORMAT_VERSION;
    private static final Duration JUST_NOW = Duration.ofMillis(100);

    private final ClusterState state = ClusterStates.quorum(ClusterStates.healthy());
    private final Map<NodeId, SeenStatus> statuses = new TreeMap<>();

    @BeforeEach
    void everybodyIsNew() {
        assertThat(state.members()).containsOnlyKeys(NODE_A, NODE_B, NODE_C);
        state.members().keySet().forEach(node -> says(node, LATEST, FIRST, JUST_NOW));
    }

    private void says(NodeId node, int known, int stored, Duration age) {
        StatusBuilder status = StatusBuilder.standby(node.name(), NODE_A.name()).formats(known, stored);
        statuses.put(node, new SeenStatus(status.build(), age));
    }

    private FormatPlan plan() {
        return FormatPlan.of(state, statuses);
    }

    @Test
    void a_later_format_is_stored_before_it_is_used() {
        assertThat(plan()).isEqualTo(new FormatPlan(LATEST, FIRST));

        says(NODE_A, LATEST, LATEST, JUST_NOW);
        says(NODE_B, LATEST, LATEST, JUST_NOW);
        assertThat(plan()).isEqualTo(new FormatPlan(LATEST, FIRST));

        says(NODE_C, LATEST, LATEST, JUST_NOW);
        assertThat(plan()).isEqualTo(new FormatPlan(LATEST, LATEST));
        assertThat(FormatPlan.waitsFor(state, statuses)).isEmpty();
    }

    @Test
    void one_old_agent_keeps_everybody_at_the_present_format_and_is_named() {
        says(NODE_C, FIRST, FIRST, JUST_NOW);

        assertThat(plan()).isEqualTo(new FormatPlan(FIRST, FIRST));
        assertThat(FormatPlan.waitsFor(state, statuses)).containsExactly(NODE_C);
    }

    @Test
    void a_member_that_is_out_of_reach_may_come_back_with_an_old_agent() {
        says(NODE_C, LATEST, LATEST, Duration.ofMinutes(1));
        assertThat(plan()).isEqualTo(new FormatPlan(FIRST, FIRST));
        assertThat(FormatPlan.waitsFor(state, statuses)).isEmpty();

        statuses.remove(NODE_C);
        assertThat(plan()).isEqualTo(new FormatPlan(FIRST, FIRST));
        assertThat(FormatPlan.waitsFor(state, statuses)).isEmpty();
    }

    @Test
    void what_the_cluster_uses_is_never_taken_back() {
        ClusterState later = state.change().formatVersion(LATEST).build();
        says(NODE_C, FIRST, FIRST, JUST_NOW);

        assertThat(FormatPlan.of(later, statuses)).isEqualTo(new FormatPlan(LATEST, LATEST));
        assertThat(FormatPlan.waitsFor(later, statuses)).isEmpty();
    }

    @Test
    void a_cluster_of_old_agents_waits_for_nobody() {
        state.members().keySet().forEach(node -> says(node, FIRST, FIRST, JUST_NOW));

        assertThat(FormatPlan.waitsFor(state, statuses)).isEmpty();
    }
}
