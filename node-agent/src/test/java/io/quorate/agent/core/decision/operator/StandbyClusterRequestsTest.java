package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.api.grpc.StatusAnswer;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.ProblemCode;
import io.quorate.common.status.ProblemList;
import io.quorate.common.status.SourceStatus;
import io.quorate.consensus.model.Source;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StandbyClusterRequestsTest {
    private final TestCluster cluster = TestCluster.healthy()
            .reports(streaming("node-a"))
            .reports(streaming("node-b"))
            .reports(streaming("node-c"));

    @Test
    void a_standby_cluster_has_no_problems() {
        assertThat(ProblemList.all(new StatusAnswer("orders").status(view(), TestCluster.coordinator())))
                .isEmpty();
    }

    @Test
    void requests_that_need_a_primary_name_only_the_promotion() {
        List<String> refusal = List.of(SourceStatus.NO_PRIMARY);

        assertThat(List.of(SwitchoverPreflight.check(view(), Optional.empty()), FailoverPreflight.check(view(), A)))
                .containsOnly(new Preflight.Refused(refusal));
        assertThat(List.of(
                        DetachPreflight.check(view(), List.of()),
                        UpgradePreflight.check(view(), A, true),
                        RestorePreflight.check(view(), A),
                        NextPrimary.of(view(), A).reasons()))
                .allMatch(refusal::equals);
    }

    @Test
    void a_node_is_restarted_or_rebuilt_only_while_the_source_has_a_primary() {
        assertThat(RestartPreflight.check(view(), A, false, false)).isEmpty();
        assertThat(ReinitPreflight.check(view(), A, false)).isEmpty();

        cluster.reports(streaming("node-b")
                .remarks(new Remarks(
                        Optional.empty(),
                        List.of(ProblemCode.SOURCE_UNAVAILABLE.remark("no answer")),
                        List.of(),
                        false,
                        BackupReport.NONE,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty())));

        assertThat(RestartPreflight.check(view(), A, false, false)).isNotEmpty();
        assertThat(ReinitPreflight.check(view(), A, true)).isNotEmpty();
    }

    private static StatusBuilder streaming(String node) {
        return StatusBuilder.standby(node, Source.NODE.name());
    }

    private ClusterView view() {
        return new ClusterView(
                TestCluster.following(
                        cluster.state(), cluster.view().positionOf(A).orElseThrow()),
                cluster.statuses(),
                TestCluster.REACHABLE_WITHIN);
    }
}
