package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.observation.SlotReport.Slot;
import io.quorate.agent.core.observation.SlotReport.Status;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PauseState;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SlotProtectionTest {
    @Test
    void a_slot_with_usable_copies_is_no_problem() {
        ClusterView view = cluster(Status.PROTECTED, Status.PROTECTED).view();

        assertThat(SlotProtection.problems(view)).isEmpty();
        assertThat(SlotProtection.obstacle(view, B)).isEmpty();
        assertThat(SlotProtection.evaluate(view))
                .singleElement()
                .returns(Status.PROTECTED, SlotProtection.Evaluation::status);
    }

    @Test
    void an_unprotected_slot_is_named_with_its_command_and_causes_only_a_warning() {
        ClusterView view = cluster(Status.UNPROTECTED, Status.NOT_READY).view();

        assertThat(ProblemFinder.find(view, TestCluster.coordinator()))
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.code()).isEqualTo("slot_unprotected");
                    assertThat(problem.hint().commands()).containsExactly("clusterctl slot protect changes");
                });
        assertThat(SlotProtection.warnings(view))
                .singleElement()
                .asString()
                .startsWith("slot changes is not protected");
        assertThat(SlotProtection.obstacle(view, B)).isEmpty();
    }

    @Test
    void a_switchover_and_an_election_prefer_the_standby_with_the_usable_copy() {
        ClusterView view = cluster(Status.PROTECTED, Status.NOT_READY).view();

        assertThat(SlotProtection.problems(view)).singleElement().returns(Optional.of(B), Finding::node);
        assertThat(((Preflight.Ready) SwitchoverPreflight.check(view, Optional.empty())).to())
                .isEqualTo(C);
        assertThat(Candidacy.of(view).choice().chosen().orElseThrow().node()).isEqualTo(C);
        assertThat(NextPrimary.of(view, B).reasons()).singleElement().asString().contains("usable copies");
    }

    @Test
    void a_stop_considers_the_election_while_no_standby_streams() {
        TestCluster cluster = cluster(Status.PROTECTED, Status.NOT_READY)
                .reports(standby("node-b", EPOCH, Status.NOT_READY).state(NodeState.CATCHING_UP))
                .reports(standby("node-c", EPOCH, Status.NOT_READY).state(NodeState.CATCHING_UP));

        assertThat(SlotProtection.successorOnStop(cluster.view())).contains(B);
        assertThat(SlotProtection.successorOnStop(
                        cluster.pause(PauseState.Kind.PAUSED).view()))
                .isEmpty();
    }

    @Test
    void an_election_does_not_wait_for_a_copy() {
        TestCluster cluster =
                cluster(Status.PROTECTED, Status.NOT_READY).reports(standby("node-c", EPOCH, Status.NOT_READY));

        assertThat(Candidacy.of(cluster.view()).choice().chosen().orElseThrow().node())
                .isEqualTo(B);
    }

    @Test
    void a_copy_that_was_checked_against_an_earlier_primary_does_not_count() {
        TestCluster cluster =
                cluster(Status.PROTECTED, Status.PROTECTED).reports(standby("node-b", new Epoch(6), Status.PROTECTED));

        assertThat(SlotProtection.obstacle(cluster.view(), B))
                .contains("node-b has no usable copy of slot changes: the node has not checked its copy yet");
    }

    @Test
    void an_earlier_agent_has_no_copy_of_a_failover_slot() {
        TestCluster cluster =
                cluster(Status.PROTECTED, Status.PROTECTED).reports(StatusBuilder.standby("node-b", "node-a"));

        assertThat(SlotProtection.obstacle(cluster.view(), B))
                .get()
                .asString()
                .endsWith("does not support failover slots");
    }

    @Test
    void a_primary_that_is_out_of_disk_space_waits_for_no_slot() {
        TestCluster cluster = cluster(Status.PROTECTED, Status.NOT_READY);
        assertThat(SlotProtection.isUrgent(cluster.view())).isFalse();

        HealthReport full = HealthReport.UNCHECKED.and(List.of(HealthCondition.VOLUME_FULL.issue("data")));
        cluster.reports(StatusBuilder.primary("node-a")
                .remarks(new Remarks(
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        BackupReport.NONE,
                        Optional.of(full),
                        Optional.empty(),
                        Optional.empty())));

        assertThat(SlotProtection.isUrgent(cluster.view())).isTrue();
    }

    /** Returns a cluster in which node-c has a usable copy. */
    private static TestCluster cluster(Status onPrimary, Status onB) {
        return TestCluster.healthy()
                .reports(StatusBuilder.primary("node-a").remarks(remarks(EPOCH, onPrimary)))
                .reports(standby("node-b", EPOCH, onB))
                .reports(standby("node-c", EPOCH, Status.PROTECTED));
    }

    private static StatusBuilder standby(String node, Epoch epoch, Status status) {
        return StatusBuilder.standby(node, "node-a").remarks(remarks(epoch, status));
    }

    private static Remarks remarks(Epoch epoch, Status status) {
        return Remarks.NONE.withSlots(
                Optional.of(new SlotReport(epoch, List.of(new Slot("changes", "app", "pgoutput", status, "")))));
    }
}
