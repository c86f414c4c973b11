package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.GuardProcesses;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that an agent that is killed and restarted adopts its running PostgreSQL server, whether the node is the
 * primary or the Raft leader. The lease is longer than the default, because JVM startup time depends on the machine.
 * That time is only printed; the test checks that adoption works.
 */
@Tag("maintenance")
@Tag("slow")
class RestartIT {
    private static final Duration LEASE = Duration.ofSeconds(60);
    private static final Map<String, String> CLUSTER = Map.of(
            "QUORATE_LEASE_DURATION", LEASE.toSeconds() + "s", LocalCluster.POSTGRESQL, LocalCluster.LATER_VERSION);
    /** Longer than a busy machine delays a client, and shorter than a server restart with a promotion. */
    private static final Duration NO_PAUSE = Duration.ofSeconds(3);

    @Test
    void an_agent_that_is_restarted_at_once_adopts_its_postgresql_and_no_write_waits()
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, CLUSTER)) {
            MeasurementTable figures = new MeasurementTable();
            Incident incident = Incident.in(cluster, figures);
            long postmaster = cluster.processes(incident.primary()).postmaster();
            try (InsertLoad load = incident.load()) {
                AgentLog log = AgentLog.of(cluster.node(incident.primary()));
                GuardProcesses guards =
                        new GuardProcesses(cluster.node(incident.primary()).resolve("lease"));
                cluster.succeed("crash", incident.primary(), "agent", "--restart");
                Duration latest = GuardProcesses.now().plus(LEASE);
                cluster.awaitThat(
                        "the agent runs", Incident.WRITABLE, () -> log.startUp().isPresent());
                cluster.awaitThat(
                        "the guards use a deadline that the killed agent cannot have set",
                        LEASE,
                        () -> guards.deadline().compareTo(latest) > 0);
                incident.awaitRows("rows under the new agent", load);
                ClusterStatus after = cluster.awaitHealthy(Incident.STREAMS);
                FaultMeasurement figure = incident.report(
                        "agent restarted (" + log.startUp().orElseThrow().toMillis() + " ms)", load, Duration.ZERO);
                System.out.print(figures.text());
                assertThat(after.primary()).contains(incident.primary());
                assertThat(figure.epoch()).isEqualTo(incident.before().epoch());
                assertThat(cluster.processes(incident.primary()).postmaster()).isEqualTo(postmaster);
                figure.assertGapBelow(NO_PAUSE);
            }
        }
    }
}
