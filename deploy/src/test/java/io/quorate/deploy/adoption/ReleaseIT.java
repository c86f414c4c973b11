package io.quorate.deploy.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ManualPgCtl;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests detaching a cluster, after which its data runs as one standalone PostgreSQL server. */
@Tag("slow")
@Tag("adoption")
class ReleaseIT {
    private static final Duration LATEST_FORMAT = Duration.ofSeconds(60);
    private static final Duration SOON = Duration.ofSeconds(60);

    @Test
    void the_last_primary_becomes_a_standalone_server_and_all_others_stay_read_only() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String absent = incident.standbys().get(0);
            String standby = incident.standbys().get(1);
            InsertLoad load = incident.load();
            try (load) {
                incident.awaitRows("rows before", load);
                beginAndCancel(cluster, incident.primary());
                incident.awaitRows("rows after a cancelled detach", load);
                cluster.crash(absent, "host");
                incident.awaitRows("rows without " + absent, load);
            }

            detach(cluster, incident.primary(), standby);

            ManualPgCtl standalone = ManualPgCtl.on(cluster, incident.primary());
            ManualPgCtl copy = ManualPgCtl.on(cluster, standby);
            try {
                assertThat(standalone.start().exitCode()).isZero();
                assertThat(copy.start().exitCode()).isZero();
                assertWritableWithAllRows(cluster, incident.primary(), load);
                assertReadOnly(cluster, standby);
                startAgents(cluster, incident.primary(), standby, absent);
                assertWritableWithAllRows(cluster, incident.primary(), load);
                assertReadOnly(cluster, standby);
                assertReadOnly(cluster, absent);
            } finally {
                standalone.stop();
                copy.stop();
            }
        }
    }

    /** Detaches the cluster and checks that no process remains on the nodes that were running. */
    private static void detach(LocalCluster cluster, String primary, String standby) {
        ProgramRun run = cluster.run("clusterctl", "detach", "--yes");

        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(run.stdout())
                .startsWith("detached after")
                .contains(cluster.data(primary).toString());
        for (String node : List.of(primary, standby)) {
            cluster.awaitThat("the agent of " + node + " exits", SOON, () -> !isSupervised(cluster, node));
            assertThat(cluster.guards(node).pids()).as("guards of " + node).isEmpty();
            assertThat(cluster.processes(node).postgres())
                    .as("PostgreSQL of " + node)
                    .isEmpty();
        }
    }

    private static void startAgents(LocalCluster cluster, String primary, String standby, String absent)
            throws IOException {
        assertRefusal(cluster, primary, "to start the server, run as root:");
        assertRefusal(cluster, standby, "the current data is on " + primary);
        cluster.start(absent);
        cluster.awaitThat(
                "the agent of " + absent + " reports that it has no quorum",
                SOON,
                () -> cluster.statusSeenFrom(absent).problemsOf(absent).stream()
                        .anyMatch(text -> text.contains("a majority of the voters is unreachable")));
    }

    /**
     * Starts a detach and cancels it. The checkpointer is suspended, so that the primary cannot be stopped in the
     * meantime.
     */
    private static void beginAndCancel(LocalCluster cluster, String primary) {
        cluster.awaitThat(
                "every agent is known to be new enough",
                LATEST_FORMAT,
                () -> cluster.run("clusterctl", "detach", "--dry-run").exitCode() == 0);
        NodeProcesses processes = cluster.processes(primary);
        long postmaster = processes.postmaster();
        long checkpointer = processes.checkpointer();
        assertThat(NodeProcesses.signal("STOP", checkpointer)).isTrue();
        try {
            ProgramRun begun = cluster.run("clusterctl", "--timeout", "3", "detach", "--yes");
            assertThat(begun.exitCode()).as(begun.output()).isEqualTo(4);
            assertThat(begun.stdout()).startsWith("not detached yet");
            assertThat(cluster.run("clusterctl", "switchover", "--yes").stderr())
                    .contains("is detaching the cluster");
            ProgramRun cancelled = cluster.run("clusterctl", "detach", "--cancel");
            assertThat(cancelled.exitCode()).as(cancelled.output()).isZero();
        } finally {
            assertThat(NodeProcesses.signal("CONT", checkpointer)).isTrue();
        }
        ClusterStatus status = cluster.awaitHealthy(SOON);
        assertThat(status.primary()).contains(primary);
        assertThat(processes.postmaster()).isEqualTo(postmaster);
    }

    private static boolean isSupervised(LocalCluster cluster, String node) {
        return Files.exists(cluster.node(node).resolve("supervisor.pid"));
    }

    private static void assertWritableWithAllRows(LocalCluster cluster, String node, InsertLoad load)
            throws SQLException {
        try (ServerProbe probe = cluster.probe(node)) {
            assertThat(probe.isWritable()).as(node + " is writable").isTrue();
            assertThat(probe.ids(load.table()))
                    .containsAll(load.acknowledgements().ids());
        }
        assertThat(cluster.data(node).resolve("standby.signal")).doesNotExist();
        assertThat(cluster.guards(node).pids()).isEmpty();
    }

    private static void assertReadOnly(LocalCluster cluster, String node) {
        try (ServerProbe probe = cluster.probe(node)) {
            assertThat(probe.isWritable()).as(node + " is writable").isFalse();
        }
        assertThat(cluster.data(node).resolve("standby.signal")).isDirectory();
    }

    /** Checks that a restarted agent logs the reason and exits without changing anything. */
    private static void assertRefusal(LocalCluster cluster, String node, String expectedMessage) throws IOException {
        Path exit = cluster.node(node).resolve("agent.exit");
        var _ = cluster.run("start", node);
        cluster.awaitThat("the agent of " + node + " refuses to start", SOON, () -> Files.exists(exit));
        assertThat(Files.readString(exit).strip()).isEqualTo("5");
        assertThat(LocalCluster.end(cluster.node(node).resolve("log/agent.log")))
                .contains(expectedMessage);
    }
}
