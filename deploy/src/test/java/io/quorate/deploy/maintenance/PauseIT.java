package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ManualPgCtl;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests an operator's requests in a pause, and the stop and start of the whole cluster, while an application writes. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
@Tag("maintenance")
class PauseIT {
    @Test
    void restarts_a_rebuild_and_a_switchover_finish_in_a_pause(Incident incident) throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        String standby = incident.standbys().get(0);
        try (InsertLoad load = incident.load()) {
            CompletableFuture<ProgramRun> restart = CompletableFuture.supplyAsync(
                    () -> cluster.succeed("clusterctl", "restart", incident.primary(), "--in-place", "--yes"));
            cluster.succeed("clusterctl", "pause");
            assertThat(restart.join().output()).contains("unlogged tables are kept");

            cluster.succeed("clusterctl", "reinit", standby, "--yes");
            assertThat(ManualPgCtl.on(cluster, standby).stop().exitCode()).isZero();
            cluster.awaitThat(
                    "the status names the restart",
                    Incident.STREAMS,
                    () -> cluster.run("clusterctl", "status").stdout().contains("clusterctl restart " + standby));
            cluster.succeed("clusterctl", "restart", standby, "--yes", "--few-standbys");
            cluster.awaitHealthy(Incident.STREAMS);
            cluster.succeed("clusterctl", "restart", "--yes");

            assertThat(cluster.awaitHealthy(Incident.STREAMS).primary().orElseThrow())
                    .isNotEqualTo(incident.primary());
            cluster.succeed("clusterctl", "wait", "--for", "paused");
            cluster.succeed("clusterctl", "resume");
            incident.awaitRows("rows after the pause", load);
            incident.report("restarts, a rebuild and a switchover in a pause", load, Duration.ZERO);
        }
    }

    @Test
    void a_stopped_cluster_survives_a_reboot_and_starts_with_the_same_primary(Incident incident)
            throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        try (InsertLoad load = incident.load()) {
            assertThat(cluster.run("clusterctl", "stop").stderr()).contains("add --yes");
            cluster.succeed("clusterctl", "stop", "--yes");
            requireStopped(cluster);

            cluster.crashHosts(cluster.names());
            cluster.names().forEach(cluster::start);
            cluster.succeed("clusterctl", "wait", "--for", "quorum");
            cluster.awaitThat(
                    "a repeated stop finds all agents",
                    Incident.STREAMS,
                    () -> cluster.run("clusterctl", "stop", "--yes").exitCode() == 0);
            requireStopped(cluster);
            assertThat(cluster.run("clusterctl", "resume").stderr()).contains("run 'clusterctl start'");

            assertThat(cluster.succeed("clusterctl", "start").stdout())
                    .contains(incident.primary() + " is the primary");
            cluster.succeed("clusterctl", "start");
            incident.awaitRows("rows after the start", load);
            FaultMeasurement figure = incident.report("cluster stopped and started", load, Duration.ZERO);
            assertThat(figure.epoch()).isEqualTo(incident.before().epoch() + 1);
        }
    }

    private static void requireStopped(LocalCluster cluster) {
        assertThat(cluster.names())
                .allSatisfy(
                        node -> assertThat(cluster.processes(node).postgres()).isEmpty());
        assertThat(cluster.run("clusterctl", "status").stdout())
                .contains("the cluster was stopped by", "clusterctl start")
                .doesNotContain("clusterctl resume");
    }
}
