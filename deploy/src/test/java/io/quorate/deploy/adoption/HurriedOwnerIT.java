package io.quorate.deploy.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ManualPgCtl;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests an operator's script that detaches a cluster and continues immediately. */
@Tag("slow")
@Tag("adoption")
class HurriedOwnerIT {
    private static final Duration SOON = Duration.ofSeconds(90);

    @Test
    void the_database_is_writable_as_soon_as_its_node_has_been_stopped() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(1))) {
            detach(cluster);

            ProgramRun stop = cluster.stop("n1");

            assertThat(stop.exitCode()).as(stop.output()).isZero();
            ManualPgCtl manual = ManualPgCtl.on(cluster, "n1");
            try {
                assertThat(manual.start().exitCode()).isZero();
                assertIsWritable(cluster);
            } finally {
                manual.stop();
            }
        }
    }

    @Test
    void a_server_that_was_started_too_early_is_left_alone_and_writable_after_a_restart()
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(1))) {
            detach(cluster);
            ManualPgCtl manual = ManualPgCtl.on(cluster, "n1");
            try {
                assertThat(manual.start().exitCode()).isZero();
                long postmaster = cluster.processes("n1").postmaster();

                awaitAgentExit(cluster);

                assertThat(cluster.processes("n1").postmaster()).isEqualTo(postmaster);
                assertThat(cluster.guards("n1").pids()).isEmpty();
                manual.stop();
                assertThat(manual.start().exitCode()).isZero();
                assertIsWritable(cluster);
            } finally {
                manual.stop();
            }
        }
    }

    private static void awaitAgentExit(LocalCluster cluster) {
        cluster.awaitThat(
                "the agent has exited",
                SOON,
                () -> !Files.exists(cluster.node("n1").resolve("supervisor.pid")));
    }

    private static void assertIsWritable(LocalCluster cluster) throws SQLException {
        try (ServerProbe probe = cluster.probe("n1")) {
            assertThat(probe.isWritable()).isTrue();
        }
    }

    private static void detach(LocalCluster cluster) {
        cluster.awaitThat(
                "the cluster can be detached",
                SOON,
                () -> cluster.run("clusterctl", "detach", "--dry-run").exitCode() == 0);
        ProgramRun run = cluster.run("clusterctl", "detach", "--yes");
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}
