package io.quorate.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.harness.ServerProbe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests quorum recovery: two of three nodes are declared permanently lost, an operator recovers the cluster on the
 * third, and the two lost nodes then return.
 */
@Tag("membership")
@Tag("slow")
class RecoverQuorumIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration COMMAND = Duration.ofMinutes(1);
    private static final long FIRST_EPOCH_AFTER = 1_000_000_000;
    private static final int OK = 0;
    private static final int CLUSTERCTL_REFUSED = 1;
    private static final int USAGE = 2;
    private static final int NO_QUORUM = 3;
    private static final int PRECONDITION = 4;
    private static final int REFUSED = 5;

    @Test
    void the_survivor_has_all_acknowledged_writes_and_returning_lost_nodes_stay_fenced() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            ClusterStatus before = cluster.awaitHealthy(TIMEOUT);
            String primary = before.primary().orElseThrow();
            List<String> standbys = cluster.dataNamesExcept(primary);
            String survivor = standbys.get(0);
            List<String> lost = List.of(standbys.get(1), primary);
            Set<Long> acknowledged;
            String table;
            try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
                cluster.crash(standbys.get(1), "host");
                cluster.await(
                        "only " + survivor + " is a synchronous standby",
                        TIMEOUT,
                        now -> now.established().equals(Optional.of(List.of(survivor))));
                awaitMoreRows(cluster, load);
                cluster.crash(primary, "host");
                cluster.await("the quorum is lost", TIMEOUT, now -> !now.isQuorum());
                acknowledged = load.acknowledgements().ids();
                table = load.table();

                recover(cluster, survivor, lost);

                awaitMoreRows(cluster, load);
                acknowledged = load.acknowledgements().ids();
            }
            assertHasAllRows(cluster, survivor, table, acknowledged);
            assertThat(cluster.status().epoch()).isGreaterThan(FIRST_EPOCH_AFTER);

            assertRejected(cluster, lost);
            assertThat(cluster.status().primary()).contains(survivor);
            rejoin(cluster, lost.get(0), survivor);
            assertHasAllRows(cluster, survivor, table, acknowledged);
            assertHasAllRows(cluster, lost.get(0), table, acknowledged);
        }
    }

    @Test
    void clusterctl_recovers_the_quorum_while_the_surviving_agent_runs() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            String primary = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
            List<String> standbys = cluster.dataNamesExcept(primary);
            String survivor = standbys.get(0);
            List<String> lost = List.of(primary, standbys.get(1));
            String names = String.join(",", lost);
            assertClusterctl(cluster, CLUSTERCTL_REFUSED, "recovery is needed", "--lost", names);

            cluster.crashHosts(lost);
            cluster.await(
                    "there is no leader, and all lost nodes are unreachable",
                    TIMEOUT,
                    now -> !now.isQuorum()
                            && now.coordinator().equals("unknown")
                            && lost.stream().allMatch(name -> now.state(name).equals("unreachable")));
            assertClusterctl(cluster, NO_QUORUM, lost.get(1) + " did not respond", "--lost", primary);
            assertClusterctl(cluster, USAGE, "expected the name of the cluster", "--lost", names, "--confirm", "yes");
            assertClusterctl(cluster, OK, "Nothing was changed", "--lost", names);
            assertThat(cluster.node(survivor).resolve("state/recovery-order")).doesNotExist();

            assertClusterctl(cluster, OK, "recover-quorum done", "--lost", names, "--confirm", "local");

            ClusterStatus after = cluster.status();
            assertThat(after.primary()).contains(survivor);
            assertThat(after.epoch()).isGreaterThan(FIRST_EPOCH_AFTER);
            assertClusterctl(cluster, CLUSTERCTL_REFUSED, "recovery is needed", "--lost", names);
        }
    }

    private static void assertClusterctl(LocalCluster cluster, int exitCode, String expectedOutput, String... options) {
        List<String> arguments = new ArrayList<>(List.of("recover-quorum"));
        arguments.addAll(List.of(options));
        ProgramRun run = cluster.run("clusterctl", arguments.toArray(String[]::new));
        assertThat(run.exitCode()).as(run.output()).isEqualTo(exitCode);
        assertThat(run.output()).contains(expectedOutput);
    }

    /**
     * Starts the lost nodes together, so that they form a majority of the former voters, and checks that they are
     * rejected.
     */
    private static void assertRejected(LocalCluster cluster, List<String> lost) throws Exception {
        lost.forEach(cluster::start);
        for (String name : lost) {
            Path exit = cluster.node(name).resolve("agent.exit");
            cluster.awaitThat(name + " is refused", TIMEOUT, () -> Files.exists(exit));
            assertThat(Files.readString(exit).strip()).isEqualTo(Integer.toString(REFUSED));
            assertThat(Files.readString(cluster.node(name).resolve("log/agent.log")))
                    .contains("the quorum was recovered without this node (recovery 1)");
            try (ServerProbe probe = cluster.probe(name)) {
                assertThat(probe.isWritable()).isFalse();
            }
        }
    }

    /** Adds a member of the former Raft group to the recovered group. */
    private static void rejoin(LocalCluster cluster, String name, String survivor) {
        cluster.succeed(
                "clusterctl",
                "member",
                "add",
                name,
                "--raft=127.0.0.1:" + (cluster.apiPort(name) + 100),
                "--api=127.0.0.1:" + cluster.apiPort(name),
                "--postgres=127.0.0.1:" + cluster.postgresPort(name));
        ProgramRun join = agent(cluster, "join", name, "--endpoints=127.0.0.1:" + cluster.apiPort(survivor));
        assertThat(join.exitCode()).as(join.output()).isEqualTo(OK);
        cluster.crash(name, "host");
        cluster.start(name);
        cluster.await(name + " streams", TIMEOUT, now -> now.isStreaming(name));
    }

    private static void recover(LocalCluster cluster, String survivor, List<String> lost) {
        String names = String.join(",", lost);
        ProgramRun running = recovery(cluster, survivor, "--lost", names);
        assertThat(running.exitCode()).as(running.output()).isEqualTo(PRECONDITION);
        assertThat(running.output()).contains("stop the agent first");
        cluster.crash(survivor, "agent");

        ProgramRun tooFew = recovery(cluster, survivor, "--lost", lost.get(0));
        assertThat(tooFew.exitCode()).as(tooFew.output()).isEqualTo(REFUSED);
        assertThat(tooFew.output()).contains("are not a majority");
        ProgramRun wrong = recovery(cluster, survivor, "--lost", names, "--confirm", "yes");
        assertThat(wrong.exitCode()).as(wrong.output()).isEqualTo(USAGE);
        ProgramRun plan = recovery(cluster, survivor, "--lost", names);
        assertThat(plan.exitCode()).as(plan.output()).isEqualTo(OK);
        assertThat(plan.output()).contains("Nothing was changed");
        Path order = cluster.node(survivor).resolve("state/recovery-order");
        assertThat(order).doesNotExist();

        ProgramRun done = recovery(cluster, survivor, "--lost", names, "--confirm", "local");
        assertThat(done.exitCode()).as(done.output()).isEqualTo(OK);
        assertThat(order).exists();
        System.out.println(done.output());
        cluster.start(survivor);
        cluster.await("writable again", TIMEOUT, now -> now.primary().equals(Optional.of(survivor)));
    }

    private static void awaitMoreRows(LocalCluster cluster, InsertLoad load) {
        int seen = load.count();
        cluster.awaitThat("rows after " + seen + "; " + load.lastFailure(), TIMEOUT, () -> load.count() > seen + 20);
    }

    /**
     * Waits until the node has all acknowledged rows. A streaming standby may still have to replay WAL that it has
     * received.
     */
    private static void assertHasAllRows(LocalCluster cluster, String name, String table, Set<Long> acknowledged) {
        cluster.awaitThat(name + " has all acknowledged rows", TIMEOUT, () -> {
            try (ServerProbe probe = cluster.probe(name)) {
                return probe.ids(table).containsAll(acknowledged);
            }
        });
    }

    private static ProgramRun recovery(LocalCluster cluster, String name, String... options) {
        return agent(cluster, "recover-quorum", name, options);
    }

    private static ProgramRun agent(LocalCluster cluster, String task, String name, String... options) {
        Path program = cluster.directory.resolve("dist/bin/quorate-agent");
        Path config = cluster.node(name).resolve("quorate-agent.yaml");
        List<String> command = new ArrayList<>(List.of(program.toString(), task, "--config", config.toString()));
        command.addAll(List.of(options));
        return ProgramRun.of(
                Map.of("JAVA_HOME", System.getProperty("java.home", "")), COMMAND, ServerAccount.command(command));
    }
}
