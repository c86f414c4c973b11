package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SmallVolumes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Fills the volumes of a cluster. Each node has one tmpfs for its data, its Raft log, its state and its logs. Needs root. */
@Tag("slow")
@Tag("degradation")
class FullDiskIT {
    private static final Duration TIMEOUT = LocalCluster.STARTUP_TIMEOUT;
    private static final long MB = 1 << 20;

    @Test
    @Requires(root = true)
    void full_volumes_are_reported_and_stop_no_agent() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of());
                SmallVolumes volumes = new SmallVolumes(cluster)) {
            cluster.awaitHealthy(TIMEOUT);
            cluster.succeed("down");
            for (String name : cluster.names()) {
                volumes.mount(name, "600m");
            }
            cluster.succeed("up");
            freeVolumes(cluster);
            allNodesAlmostFull(cluster);
            allNodesFull(cluster);
            onlyThePrimaryFull(cluster);
            aWriterThatTakesTheReserve(cluster);
        }
    }

    private static void allNodesAlmostFull(LocalCluster cluster) throws IOException {
        ClusterStatus before = createTable(cluster);
        List<String> agents = agents(cluster);
        cluster.names().forEach(name -> SmallVolumes.fill(cluster, name, 100 * MB));
        awaitProblem(cluster, cluster.names(), "disk space is low");

        cluster.names().forEach(name -> SmallVolumes.fill(cluster, name, 32 * MB));
        awaitProblem(cluster, cluster.names(), "disk space is almost exhausted");
        ProgramRun check = cluster.run("clusterctl", "check", "--nagios", "disk");
        assertThat(check.exitCode()).isEqualTo(2);
        assertThat(check.output()).contains(cluster.node("n1").toString());
        assertThat(cluster.isWithin(Duration.ofSeconds(8), now -> now.epoch() > before.epoch()))
                .isFalse();
        assertThat(agents(cluster)).isEqualTo(agents);

        restartAgentsAndDropTable(cluster);
    }

    private static void allNodesFull(LocalCluster cluster) throws IOException {
        createTable(cluster);
        List<String> agents = agents(cluster);
        cluster.names().forEach(name -> SmallVolumes.fill(cluster, name, 0));
        awaitProblem(cluster, cluster.names(), "a volume of PostgreSQL is full");
        assertThat(cluster.run("clusterctl", "check", "--nagios", "primary").exitCode())
                .isEqualTo(2);
        assertThat(agents(cluster)).isEqualTo(agents);

        restartAgentsAndDropTable(cluster);
    }

    private static void onlyThePrimaryFull(LocalCluster cluster) throws IOException {
        String full = createTable(cluster).primary().orElseThrow();
        SmallVolumes.fill(cluster, full, 0);

        String next = cluster.await(
                        "another primary",
                        TIMEOUT,
                        now -> now.primary().filter(name -> !name.equals(full)).isPresent())
                .primary()
                .orElseThrow();

        cluster.succeed("clusterctl", "wait", "--for", "primary=" + next);
        assertThat(cluster.succeed("psql", next, "-c", "SELECT count(*) FROM bulk")
                        .output())
                .contains("4000");
        freeVolumes(cluster);
    }

    private static void aWriterThatTakesTheReserve(LocalCluster cluster) throws IOException {
        String standby = cluster.dataNamesExcept(cluster.status().primary().orElseThrow())
                .get(0);
        List<String> agents = agents(cluster);
        Path reserve = cluster.node(standby).resolve("state/disk-reserve");
        cluster.awaitThat("PostgreSQL is killed", TIMEOUT, () -> {
            if (Files.size(reserve) > 4 * MB && cluster.node(standby).toFile().getUsableSpace() > 2 * MB) {
                SmallVolumes.fill(cluster, standby, 0);
            }
            return Files.size(reserve) <= 4 * MB;
        });

        awaitProblem(cluster, List.of(standby), "PostgreSQL was stopped to protect the Raft log");
        assertThat(agents(cluster)).isEqualTo(agents);
        freeVolumes(cluster);
    }

    private static ClusterStatus createTable(LocalCluster cluster) {
        ClusterStatus status = cluster.awaitHealthy(TIMEOUT);
        cluster.succeed(
                "psql",
                status.primary().orElseThrow(),
                "-c",
                "CREATE TABLE bulk AS SELECT repeat('x', 1000) FROM generate_series(1, 4000)");
        return status;
    }

    private static void restartAgentsAndDropTable(LocalCluster cluster) throws IOException {
        for (String name : cluster.names()) {
            String before = agent(cluster, name);
            cluster.restartAgent(name);
            cluster.awaitThat(
                    "a new agent",
                    TIMEOUT,
                    () -> !agent(cluster, name).equals(before)
                            && cluster.statusSeenFrom(name).primary().isPresent());
            cluster.awaitHealthy(TIMEOUT);
        }
        String primary = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
        assertThat(cluster.succeed("psql", primary, "-c", "SELECT count(*) FROM bulk")
                        .output())
                .contains("4000");
        cluster.succeed("psql", primary, "-c", "DROP TABLE bulk");
        freeVolumes(cluster);
    }

    private static void awaitProblem(LocalCluster cluster, List<String> names, String summary) {
        cluster.await(
                summary,
                TIMEOUT,
                now -> names.stream()
                        .allMatch(name -> now.problemsOf(name).stream()
                                .anyMatch(text -> text.startsWith(summary)
                                        && text.contains(cluster.node(name).toString()))));
    }

    /** Removes the filler files, and waits until the cluster is healthy and the reserves are restored. */
    private static void freeVolumes(LocalCluster cluster) throws IOException {
        for (String name : cluster.names()) {
            SmallVolumes.free(cluster, name);
        }
        cluster.awaitThat(
                "the reserves",
                TIMEOUT,
                () -> cluster.names().stream()
                        .allMatch(name -> cluster.node(name)
                                        .resolve("state/disk-reserve")
                                        .toFile()
                                        .length()
                                == 64 * MB));
        cluster.succeed("clusterctl", "wait", "--for", "healthy", "--timeout", TIMEOUT.toSeconds() + "s");
    }

    private static List<String> agents(LocalCluster cluster) throws IOException {
        List<String> pids = new ArrayList<>();
        for (String name : cluster.names()) {
            pids.add(agent(cluster, name));
        }
        return pids;
    }

    /** Returns the PID of the node's agent, or an empty string while the agent restarts. */
    private static String agent(LocalCluster cluster, String name) throws IOException {
        Path file = cluster.node(name).resolve("agent.pid");
        return Files.exists(file) ? Files.readString(file).strip() : "";
    }
}
