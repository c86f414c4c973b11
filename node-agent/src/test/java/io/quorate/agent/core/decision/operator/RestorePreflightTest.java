package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.coordinator;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.PauseState;
import org.junit.jupiter.api.Test;

class RestorePreflightTest {
    private static TestCluster withoutUsableData() {
        return healthy()
                .withoutHolder(false)
                .silent(A)
                .reports(StatusBuilder.unknown("node-b", NodeState.STOPPED).data(DataDirectory.EMPTY))
                .reports(StatusBuilder.standby("node-c", "node-a").notElectable("rejects connections from its agent"));
    }

    private static String hint(TestCluster cluster) {
        return ProblemFinder.find(cluster.view(), coordinator()).stream()
                .filter(finding -> finding.code().equals(ProblemCode.NO_LEASE_HOLDER.id()))
                .map(Finding::remedy)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void the_status_names_the_restore_when_no_node_has_usable_data() {
        assertThat(RestorePreflight.possiblePrimary(withoutUsableData().view(), false))
                .isEmpty();
        assertThat(hint(withoutUsableData())).contains("'clusterctl restore'", "clusterctl restore --directory");
    }

    @Test
    void a_node_that_is_still_starting_is_awaited_unless_the_operator_chooses_a_node() {
        TestCluster cluster = withoutUsableData()
                .reports(StatusBuilder.unknown("node-a", NodeState.STARTING).data(DataDirectory.PRESENT));

        assertThat(RestorePreflight.possiblePrimary(cluster.view(), false).orElseThrow())
                .contains("node-a is still starting");
        assertThat(RestorePreflight.possiblePrimary(cluster.view(), true)).isEmpty();
        assertThat(hint(cluster)).doesNotContain("restore");
    }

    @Test
    void a_silent_primary_prevents_the_restore_until_its_lease_has_ended() {
        assertThat(RestorePreflight.possiblePrimary(healthy().silent(A).view(), true))
                .isPresent();
    }

    @Test
    void a_pause_prevents_the_restore() {
        assertThat(RestorePreflight.check(
                                withoutUsableData()
                                        .pause(PauseState.Kind.PAUSED)
                                        .view(),
                                B)
                        .toString())
                .contains("paused");
    }
}
