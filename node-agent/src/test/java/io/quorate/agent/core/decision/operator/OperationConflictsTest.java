package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.decision.operator.OperationConflicts.Conflict;
import io.quorate.agent.core.decision.standbycluster.RoleChange;
import io.quorate.agent.core.decision.standbycluster.RoleChangeEffects;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.PauseState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class OperationConflictsTest {
    @Test
    void every_pair_of_kinds_has_an_entry() {
        for (OperationKind request : OperationKind.values()) {
            assertThat(Stream.of(OperationKind.values()).map(running -> OperationConflicts.of(request, running)))
                    .doesNotContainNull();
        }
    }

    @Test
    void a_table_without_the_row_or_the_column_of_a_kind_is_rejected() {
        String withoutRow = OperationConflicts.TABLE.replaceAll("(?m)^.* backup .*\\n", "");
        String withoutColumn = OperationConflicts.TABLE.replaceAll("(?m) +\\S+$", "");

        assertThatThrownBy(() -> OperationConflicts.parse(withoutRow)).hasMessageContaining("expected backup");
        assertThatThrownBy(() -> OperationConflicts.parse(withoutColumn)).hasMessageContaining("expected restore");
    }

    @Test
    void the_manual_shows_the_table() throws IOException {
        assertThat(Files.readString(Path.of("../deploy/docs/reference/conflicts.md")))
                .contains(OperationConflicts.TABLE);
    }

    @Test
    void no_operation_prevents_a_failover() {
        assertThat(Stream.of(OperationKind.values()).map(kind -> OperationConflicts.of(OperationKind.FAILOVER, kind)))
                .doesNotContain(Conflict.REFUSED, Conflict.REFUSED_ON_NODE);
    }

    @Test
    void a_restore_prevents_a_switchover_and_the_refusal_names_its_requester_and_the_way_out() {
        ClusterView view = running(StatusBuilder.primary("node-a"), "node-a", "restore");

        assertThat(OperationConflicts.checkSwitchover(view, Optional.empty()))
                .isEqualTo(new Preflight.Refused(List.of("the restore on node-a (requested by anna) is in progress: run"
                        + " 'clusterctl operations wait restore@node-a' to wait for it, or"
                        + " 'clusterctl operations cancel restore@node-a' to cancel it")));
    }

    @Test
    void a_restore_is_not_a_condition_of_the_switchovers_that_a_node_stop_or_a_full_disk_starts() {
        ClusterView view = running(StatusBuilder.primary("node-a"), "node-a", "restore");

        assertThat(SwitchoverPreflight.check(view, Optional.of(B))).isInstanceOf(Preflight.Ready.class);
    }

    @Test
    void a_reinit_prevents_only_a_switchover_to_its_node() {
        ClusterView view = running(StatusBuilder.standby("node-b", "node-a"), "node-b", "reinit");

        assertThat(OperationConflicts.checkSwitchover(view, Optional.of(B))).isInstanceOf(Preflight.Refused.class);
        assertThat(OperationConflicts.checkSwitchover(view, Optional.of(C))).isInstanceOf(Preflight.Ready.class);
    }

    @Test
    void a_kind_of_a_later_version_prevents_requests_for_its_node() {
        ClusterView view = running(StatusBuilder.standby("node-b", "node-a"), "node-b", "later");

        assertThat(OperationConflicts.refusals(view, OperationKind.RESTART, B)).hasSize(1);
        assertThat(OperationConflicts.refusals(view, OperationKind.RESTART, A)).isEmpty();
    }

    @Test
    void the_list_has_the_records_of_the_raft_log() {
        assertThat(ClusterOperations.of(TestCluster.healthy().view())).isEmpty();
        assertThat(ClusterOperations.of(
                        TestCluster.healthy().pause(PauseState.Kind.PAUSED).view()))
                .extracting(RunningOperation::id)
                .containsExactly("pause");
    }

    @Test
    void a_restore_prevents_a_demotion_but_a_backup_does_not() {
        RoleChange demotion = RoleChange.accepted(
                new SourceCommand.Follow(TestCluster.EPOCH, ClusterStates.SOURCE, false), "", List.of());
        assertThat(Stream.of("restore", "backup")
                        .map(kind -> RoleChangeEffects.check(
                                        demotion, running(StatusBuilder.primary("node-a"), "node-a", kind))
                                .verdict()))
                .containsExactly(RoleChange.Verdict.REFUSED, RoleChange.Verdict.ACCEPTED);
    }

    private static ClusterView running(StatusBuilder status, String node, String kind) {
        RunningOperation operation = new RunningOperation(kind + "@" + node, kind, node, kind, "anna", 1, "", true);
        Remarks remarks = new Remarks(
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                BackupReport.NONE,
                Optional.empty(),
                Optional.of(List.of(operation)),
                Optional.empty());
        return TestCluster.healthy().reports(status.remarks(remarks)).view();
    }
}
