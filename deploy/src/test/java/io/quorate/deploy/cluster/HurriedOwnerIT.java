package io.quorate.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests an operator's script that detaches a cluster and continues immediately. */
@Tag("slow")
class HurriedOwnerIT {
    private static final Duration SOON = Duration.ofSeconds(90);

    @Test
    void data_are_writable_as_soon_as_their_node_has_been_stopped() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(1))) {
            release(cluster);

            ProgramRun stop = cluster.stop("n1");

            assertThat(stop.exitCode()).as(stop.output()).isZero();
            HandStart owners = HandStart.on(cluster, "n1");
            try {
                assertThat(owners.start().exitCode()).isZero();
                assertIsWritable(cluster);
            } finally {
                owners.stop();
            }
        }
    }

    @Test
    void a_server_that_was_started_too_early_is_left_alone_and_writable_after_a_restart()
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(1))) {
            release(cluster);
            HandStart owners = HandStart.on(cluster, "n1");
            try {
                assertThat(owners.start().exitCode()).isZero();
                long postmaster = cluster.processes("n1").postmaster();

                awaitAgentsEnd(cluster);

                assertThat(cluster.processes("n1").postmaster()).isEqualTo(postmaster);
                assertThat(cluster.guards("n1").pids()).isEmpty();
                owners.stop();
                assertThat(owners.start().exitCode()).isZero();
                assertIsWritable(cluster);
            } finally {
                owners.stop();
            }
        }
    }

    private static void awaitAgentsEnd(LocalCluster cluster) {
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

    private static void release(LocalCluster cluster) {
        cluster.awaitThat(
                "the cluster can be detached",
                SOON,
                () -> cluster.run("clusterctl", "detach", "--dry-run").exitCode() == 0);
        ProgramRun run = cluster.run("clusterctl", "detach", "--yes");
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}
