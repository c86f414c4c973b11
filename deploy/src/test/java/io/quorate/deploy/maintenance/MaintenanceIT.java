package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ManualPgCtl;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests maintenance mode, in which an operator manages one node's PostgreSQL manually, while an application writes. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
@Tag("maintenance")
class MaintenanceIT {
    /** Much longer than an agent needs to start a stopped server. */
    private static final Duration A_WHILE = Duration.ofSeconds(5);

    @Test
    void a_server_in_maintenance_is_left_alone_during_a_failover_and_rejoins_with_one_command(Incident incident)
            throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        String node = incident.standbys().get(0);
        try (InsertLoad load = incident.load()) {
            assertThat(set(cluster, node, "on").stdout()).contains("the node is in maintenance");

            assertThat(ManualPgCtl.on(cluster, node).stop().exitCode()).isZero();
            incident.awaitDelay(A_WHILE);
            assertThat(cluster.processes(node).postgres())
                    .as("started by its agent")
                    .isEmpty();
            assertThat(ManualPgCtl.on(cluster, node).start().exitCode()).isZero();
            try (ServerProbe probe = cluster.probe(node)) {
                assertThat(probe.value("SELECT pg_is_in_recovery()"))
                        .as("fenced as a standby")
                        .isEqualTo("t");
            }
            cluster.crash(incident.primary(), "host");
            incident.awaitSuccessor(load);
            assertThat(incident.nextHolder()).isEqualTo(incident.standbys().get(1));
            cluster.start(incident.primary());

            set(cluster, node, "off");
            Duration rejoin = incident.awaitStreaming(node, System.nanoTime());
            incident.report("primary lost while a standby is in maintenance", load, rejoin);
        }
    }

    @Test
    void maintenance_is_refused_for_the_primary_and_excludes_a_node_from_restarts(Incident incident) {
        LocalCluster cluster = incident.cluster();
        String node = incident.standbys().get(1);

        ProgramRun primary = cluster.run("clusterctl", "member", "set", incident.primary(), "--maintenance", "on");
        assertThat(primary.exitCode()).isEqualTo(1);
        assertThat(primary.stderr()).contains("is the primary: switch over to another node first");

        set(cluster, node, "on");
        try {
            assertThat(cluster.run("clusterctl", "restart", node, "--yes").stderr())
                    .contains(node + " is in maintenance");
            assertThat(cluster.succeed("clusterctl", "restart", "--role", "standby", "--let-writes-wait", "--dry-run")
                            .stdout())
                    .contains(incident.standbys().get(0))
                    .doesNotContain(node);
        } finally {
            set(cluster, node, "off");
        }
        cluster.awaitHealthy(Incident.STREAMS);
    }

    private static ProgramRun set(LocalCluster cluster, String node, String maintenance) {
        return cluster.succeed("clusterctl", "member", "set", node, "--maintenance", maintenance);
    }
}
