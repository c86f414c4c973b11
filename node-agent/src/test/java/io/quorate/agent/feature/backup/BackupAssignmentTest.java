package io.quorate.agent.feature.backup;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.feature.backup.model.KnownBackups.Verification;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackupAssignmentTest {
    private static SeenStatus standby(NodeId node, long system, int silentSeconds) {
        BackupReport verified = new BackupReport(
                true,
                Optional.empty(),
                Optional.of(Duration.ofSeconds(100)),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Set.of(),
                new RepositoryReport(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of("by " + node),
                        Optional.empty(),
                        false),
                Optional.empty());
        return new SeenStatus(
                StatusBuilder.standby(node.name(), NODE_A.name())
                        .system(system)
                        .remarks(new Remarks(Optional.empty(), List.of(), List.of(), false, verified))
                        .build(),
                Duration.ofSeconds(silentSeconds));
    }

    private static BackupAssignment of(NodeId self, SeenStatus b) {
        return new BackupAssignment(
                self,
                ClusterStates.healthy(),
                Map.of(NODE_B, b, NODE_C, standby(NODE_C, ClusterStates.SYSTEM_IDENTIFIER, 0)));
    }

    private static List<NodeId> verifiers(int silence) {
        return Stream.of(NODE_A, NODE_B, NODE_C)
                .filter(node -> of(node, standby(NODE_B, ClusterStates.SYSTEM_IDENTIFIER, silence))
                        .shouldVerifyBackups())
                .toList();
    }

    @Test
    void only_damage_on_another_node_keeps_the_backup_from_the_standbys() {
        HealthReport report = HealthReport.UNCHECKED.and(List.of(HealthCondition.DATA_DAMAGED.issue("detail")));
        SeenStatus damaged =
                new SeenStatus(StatusBuilder.standby("node-b", "node-a").build().withHealth(report), Duration.ZERO);

        assertThat(of(NODE_A, damaged).hasDamagedStandby()).isTrue();
        assertThat(of(NODE_B, damaged).hasDamagedStandby()).isFalse();
    }

    @Test
    void first_standby_verifies_backups_and_the_next_one_takes_over() {
        assertThat(verifiers(0)).containsExactly(NODE_B);
        assertThat(verifiers(61)).containsExactly(NODE_C);
    }

    @Test
    void the_last_verification_of_the_current_system_names_its_backup() {
        Instant now = Instant.parse("2026-12-20T12:00:00Z");
        long system = ClusterStates.SYSTEM_IDENTIFIER;

        assertThat(of(NODE_A, standby(NODE_B, system, 500)).peerVerification(now))
                .contains(new Verification("by " + NODE_C, system, now.minusSeconds(100)));
        assertThat(of(NODE_C, standby(NODE_B, 5, 0)).peerVerification(now)).isEmpty();
    }

    @Test
    void verification_counts_for_an_unreachable_node_but_not_for_another_system() {
        assertThat(of(NODE_C, standby(NODE_B, ClusterStates.SYSTEM_IDENTIFIER, 500))
                        .peerVerificationAge())
                .contains(Duration.ofMinutes(10));
        assertThat(of(NODE_C, standby(NODE_B, 5, 0)).peerVerificationAge()).isEmpty();
    }
}
