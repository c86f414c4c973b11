package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Damages the Raft files of real nodes, and checks that every row survives without a clone. */
@Tag("damage")
@Tag("slow")
class RaftRepairIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String REPAIRED = "rejoins under a new Raft identity";
    private static final String WITNESS = "n3";

    @Test
    void the_only_node_with_every_commit_repairs_its_raft_log_without_a_primary() throws IOException {
        try (LocalCluster cluster = LocalCluster.upInLatestFormat(ClusterShape.TWO_AND_A_WITNESS)) {
            String primary = writeWithoutStandby(cluster);
            AgentLog log = AgentLog.of(cluster.node(primary));
            cluster.crash(primary, "host");
            cluster.files(primary).damageRaftLog();

            cluster.start(primary);
            cluster.awaitThat(
                    "the node waits for a majority",
                    TIMEOUT,
                    () -> log.contains("recover-quorum --damaged " + primary));
            cluster.start(cluster.dataNamesExcept(primary).get(0));

            assertAllRows(cluster, log);
            assertThat(log.contains(REPAIRED)).isTrue();
            assertThat(log.since()).noneMatch(line -> line.contains("the agent exited"));
            assertThat(cluster.node(primary).resolve("raft/damaged")).isNotEmptyDirectory();

            // The new identity must be a voter, or this node and the standby would have no majority.
            cluster.crash(WITNESS, "host");
            cluster.succeed("clusterctl", "wait", "--for", "primary");
        }
    }

    @Test
    void a_standby_survives_a_revert_a_damaged_identity_and_a_lost_raft_directory_in_turn() throws IOException {
        try (LocalCluster cluster = LocalCluster.upInLatestFormat(ClusterShape.TWO_AND_A_WITNESS)) {
            String node = cluster.dataNamesExcept(cluster.status().primary().orElseThrow())
                    .get(0);
            AgentLog log = AgentLog.of(cluster.node(node));
            cluster.crash(node, "host");
            cluster.files(node).shell("tar cf earlier.tar raft state/raft-marker state/initialised");
            cluster.start(node);
            write(cluster);
            assertAllRows(cluster, log);

            cluster.crash(node, "host");
            cluster.files(node).shell("rm -r raft && tar xpf earlier.tar");
            cluster.start(node);
            cluster.awaitThat("the node has repaired itself", TIMEOUT, () -> log.contains(REPAIRED));
            assertAllRows(cluster, log);

            cluster.crash(node, "host");
            cluster.files(node).shell("sed -i s/raft_incarnation=2/raft_incarnation=3/ state/initialised");
            cluster.start(node);
            assertAllRows(cluster, log);
            assertThat(log.contains("restored from the Raft marker")).isTrue();

            cluster.crash(node, "host");
            assertThat(agent(cluster, node, "repair-raft").stderr()).contains("is not lost");
            cluster.files(node).shell("rm -r raft");
            assertRefusesToStart(cluster, node, "'quorate-agent repair-raft'");
            agent(cluster, node, "repair-raft").checkedOutput();
            cluster.start(node);
            assertAllRows(cluster, log);

            cluster.crash(node, "host");
            cluster.files(node).shell("rm -r raft && tar xpf earlier.tar");
            assertRefusesToStart(cluster, node, "member replace " + node);
            cluster.files(node).damageRaftLog();
            assertRefusesToStart(cluster, node, "with Raft incarnation 1");
        }
    }

    @Test
    void a_single_node_recovers_with_the_command_that_it_names() throws IOException {
        try (LocalCluster cluster = LocalCluster.upInLatestFormat(ClusterShape.ofData(1))) {
            write(cluster);
            AgentLog log = AgentLog.of(cluster.node("n1"));
            cluster.crash("n1", "host");
            cluster.files("n1").damageRaftLog();
            assertRefusesToStart(cluster, "n1", "recover-quorum --damaged n1");

            agent(cluster, "n1", "recover-quorum", "--damaged=n1", "--confirm=local")
                    .checkedOutput();
            cluster.start("n1");

            assertAllRows(cluster, log);

            cluster.crash("n1", "host");
            cluster.files("n1").shell("rm -r raft && truncate -s 20 state/initialised");
            assertRefusesToStart(cluster, "n1", "'quorate-agent repair-raft'");
            agent(cluster, "n1", "repair-raft").checkedOutput();
            assertRefusesToStart(cluster, "n1", "recover-quorum --damaged n1");
            agent(cluster, "n1", "recover-quorum", "--damaged=n1", "--confirm=local")
                    .checkedOutput();
            cluster.start("n1");
            assertAllRows(cluster, log);
        }
    }

    @Test
    void the_only_copy_survives_a_quorum_recovery_if_the_witness_is_lost_too() throws IOException {
        try (LocalCluster cluster = LocalCluster.upInLatestFormat(ClusterShape.TWO_AND_A_WITNESS)) {
            String primary = writeWithoutStandby(cluster);
            String standby = cluster.dataNamesExcept(primary).get(0);
            AgentLog log = AgentLog.of(cluster.node(primary));
            cluster.crashHosts(List.of(primary, WITNESS));
            cluster.files(primary).shell("rm -r raft");
            agent(cluster, primary, "repair-raft").checkedOutput();

            agent(cluster, standby, "recover-quorum", "--lost=" + WITNESS, "--damaged=" + primary, "--confirm=local")
                    .checkedOutput();
            agent(
                            cluster,
                            primary,
                            "recover-quorum",
                            "--order=" + cluster.node(standby).resolve("state/recovery-order"),
                            "--confirm=local")
                    .checkedOutput();
            cluster.start(standby);
            cluster.start(primary);

            assertRowsOnDataNodes(cluster, log);
        }
    }

    /** Kills the standby, commits rows that only the primary has, and returns the name of the primary. */
    private static String writeWithoutStandby(LocalCluster cluster) {
        String primary = cluster.status().primary().orElseThrow();
        cluster.crash(cluster.dataNamesExcept(primary).get(0), "host");
        write(cluster);
        return primary;
    }

    static void write(LocalCluster cluster) {
        cluster.succeed("psql", "-c", "CREATE TABLE kept AS SELECT generate_series(1, 300)");
    }

    static void assertRefusesToStart(LocalCluster cluster, String node, String message) {
        AgentLog log = AgentLog.of(cluster.node(node));
        cluster.run("start", node);
        cluster.awaitThat("the restart loop ends", TIMEOUT, () -> log.contains("code 5 and will not be restarted"));
        assertThat(log.since()).anyMatch(line -> line.contains(message));
    }

    private static void assertAllRows(LocalCluster cluster, AgentLog log) {
        assertRowsOnDataNodes(cluster, log);
        cluster.awaitHealthy(TIMEOUT);
    }

    private static void assertRowsOnDataNodes(LocalCluster cluster, AgentLog log) {
        for (String node : cluster.shape.dataNames()) {
            cluster.awaitThat(
                    node + " has all rows",
                    TIMEOUT,
                    () -> cluster.run("psql", node, "-Atc", "SELECT count(*) FROM kept")
                            .stdout()
                            .equals("300\n"));
        }
        cluster.awaitThat(
                "the application can write",
                TIMEOUT,
                () -> cluster.run("psql", "-c", "UPDATE kept SET generate_series = 0")
                                .exitCode()
                        == 0);
        assertThat(log.since()).noneMatch(line -> line.contains("CLONE"));
    }

    static ProgramRun agent(LocalCluster cluster, String node, String command, String... options) {
        return cluster.agent(cluster.node(node).resolve("quorate-agent.yaml"), command, options);
    }
}
