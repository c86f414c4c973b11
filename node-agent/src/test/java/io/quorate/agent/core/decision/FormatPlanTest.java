package io.quorate.agent.core.decision;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBuilder;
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
    void allAgentsAreNew() {
        assertThat(state.members()).containsOnlyKeys(NODE_A, NODE_B, NODE_C);
        state.members().keySet().forEach(node -> reports(node, LATEST, FIRST, JUST_NOW));
    }

    private void reports(NodeId node, int known, int stored, Duration age) {
        StatusBuilder status = StatusBuilder.standby(node.name(), NODE_A.name()).formats(known, stored);
        statuses.put(node, new SeenStatus(status.build(), age));
    }

    private FormatPlan plan() {
        return FormatPlan.of(state, statuses);
    }

    @Test
    void a_later_format_is_stored_before_it_is_used() {
        assertThat(plan()).isEqualTo(new FormatPlan(LATEST, FIRST));

        reports(NODE_A, LATEST, LATEST, JUST_NOW);
        reports(NODE_B, LATEST, LATEST, JUST_NOW);
        assertThat(plan()).isEqualTo(new FormatPlan(LATEST, FIRST));

        reports(NODE_C, LATEST, LATEST, JUST_NOW);
        assertThat(plan()).isEqualTo(new FormatPlan(LATEST, LATEST));
        assertThat(FormatPlan.blockingMembers(state, statuses)).isEmpty();
    }

    @Test
    void one_old_agent_keeps_the_cluster_at_the_current_format_and_is_named() {
        reports(NODE_C, FIRST, FIRST, JUST_NOW);

        assertThat(plan()).isEqualTo(new FormatPlan(FIRST, FIRST));
        assertThat(FormatPlan.blockingMembers(state, statuses)).containsExactly(NODE_C);
    }

    @Test
    void a_member_that_is_out_of_reach_may_come_back_with_an_old_agent() {
        reports(NODE_C, LATEST, LATEST, Duration.ofMinutes(1));
        assertThat(plan()).isEqualTo(new FormatPlan(FIRST, FIRST));
        assertThat(FormatPlan.blockingMembers(state, statuses)).isEmpty();

        statuses.remove(NODE_C);
        assertThat(plan()).isEqualTo(new FormatPlan(FIRST, FIRST));
        assertThat(FormatPlan.blockingMembers(state, statuses)).isEmpty();
    }

    @Test
    void the_format_in_use_never_decreases() {
        ClusterState later = state.change().formatVersion(LATEST).build();
        reports(NODE_C, FIRST, FIRST, JUST_NOW);

        assertThat(FormatPlan.of(later, statuses)).isEqualTo(new FormatPlan(LATEST, LATEST));
        assertThat(FormatPlan.blockingMembers(later, statuses)).isEmpty();
    }

    @Test
    void a_cluster_of_only_old_agents_has_no_blocking_member() {
        state.members().keySet().forEach(node -> reports(node, FIRST, FIRST, JUST_NOW));

        assertThat(FormatPlan.blockingMembers(state, statuses)).isEmpty();
    }
}
