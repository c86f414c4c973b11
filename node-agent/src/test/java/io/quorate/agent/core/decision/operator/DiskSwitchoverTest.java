package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.observation.HealthCondition.CHECK_FAILED;
import static io.quorate.agent.core.observation.HealthCondition.DISK_CRITICAL;
import static io.quorate.agent.core.observation.HealthCondition.DISK_LOW;
import static io.quorate.agent.core.observation.HealthCondition.VOLUME_FULL;
import static io.quorate.agent.core.observation.HealthCondition.XID_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.PauseState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DiskSwitchoverTest {
    @Test
    void a_full_primary_switches_over_to_a_standby_with_space() {
        assertThat(DiskSwitchover.target(cluster(VOLUME_FULL, DISK_LOW).view(), A))
                .contains(C);
        assertThat(DiskSwitchover.target(cluster(DISK_CRITICAL, CHECK_FAILED).view(), A))
                .contains(C);
    }

    @Test
    void nothing_happens_when_all_nodes_are_short_of_space() {
        TestCluster cluster = cluster(VOLUME_FULL, DISK_CRITICAL).reports(standby("node-c", DISK_LOW));

        assertThat(DiskSwitchover.target(cluster.view(), A)).isEmpty();
    }

    @Test
    void a_standby_that_does_not_report_its_disk_space_is_not_chosen() {
        TestCluster cluster = cluster(VOLUME_FULL, DISK_LOW).reports(StatusBuilder.standby("node-c", "node-a"));

        assertThat(DiskSwitchover.target(cluster.view(), A)).isEmpty();
    }

    @Test
    void nothing_happens_for_other_conditions_or_in_a_pause_or_on_a_standby() {
        assertThat(DiskSwitchover.target(cluster(XID_LIMIT, DISK_LOW).view(), A))
                .isEmpty();
        assertThat(DiskSwitchover.target(cluster(DISK_LOW, DISK_LOW).view(), A)).isEmpty();
        assertThat(DiskSwitchover.target(
                        cluster(VOLUME_FULL, DISK_LOW)
                                .pause(PauseState.Kind.PAUSED)
                                .view(),
                        A))
                .isEmpty();
        assertThat(DiskSwitchover.target(cluster(DISK_LOW, VOLUME_FULL).view(), B))
                .isEmpty();
    }

    private static TestCluster cluster(HealthCondition ofPrimary, HealthCondition ofB) {
        return TestCluster.healthy()
                .reports(StatusBuilder.primary("node-a").remarks(remarks(ofPrimary)))
                .reports(standby("node-b", ofB))
                .reports(standby("node-c"));
    }

    static StatusBuilder standby(String name, HealthCondition... conditions) {
        return StatusBuilder.standby(name, "node-a").remarks(remarks(conditions));
    }

    static Remarks remarks(HealthCondition... conditions) {
        HealthReport report = new HealthReport(
                true,
                Stream.of(conditions).map(each -> each.issue("detail")).toList(),
                Optional.empty(),
                Optional.empty());
        return new Remarks(
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                BackupReport.NONE,
                Optional.of(report),
                Optional.empty(),
                Optional.empty());
    }
}
