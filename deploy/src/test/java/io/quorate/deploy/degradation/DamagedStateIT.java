package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests each outcome of damage to the state directory, with two data nodes and a witness. */
@Tag("slow")
@Tag("damage")
class DamagedStateIT {
    /** The files that the operator edits, and those that are checked together with the Raft directory. */
    private static final Pattern OTHER_FILES = Pattern.compile(".*(\\.user\\.conf|/initialised|/raft-[a-z]+)");

    private int rows;

    @Test
    void the_only_node_with_every_commit_repairs_all_its_files() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            for (String fault : List.of("flipped", "halved", "zeroed")) {
                Incident incident = Incident.in(cluster, new MeasurementTable());
                String standby = incident.standbys().get(0);
                AgentLog log = AgentLog.of(cluster.node(incident.primary()));
                cluster.crash(standby, "host");
                write(incident);
                cluster.crash(incident.primary(), "host");
                for (Path file : filesOf(cluster, incident.primary())) {
                    damage(file, fault);
                }
                cluster.start(incident.primary());
                cluster.start(standby);

                assertHealthy(cluster, log, "incarnation did not match its checksum");
            }
        }
    }

    @Test
    void the_only_node_with_every_commit_must_be_chosen_after_the_loss_of_its_incarnation() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String primary = incident.primary();
            AgentLog log = AgentLog.of(cluster.node(primary));
            cluster.crash(incident.standbys().get(0), "host");
            write(incident);
            cluster.crash(primary, "host");
            Files.delete(cluster.node(primary).resolve("state/postgres/incarnation"));
            cluster.start(primary);
            cluster.start(incident.standbys().get(0));
            cluster.await(
                    "the status names the command",
                    Incident.STREAMS,
                    now -> now.json().toString().contains("clusterctl failover --to " + primary));
            cluster.succeed("clusterctl", "--timeout=60", "failover", "--to", primary, "--yes");

            assertHealthy(cluster, log, "no incarnation was recorded");
        }
    }

    @Test
    void a_standby_that_has_lost_all_its_files_needs_one_more_restart_for_tls() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            Incident incident = afterSwitchovers(cluster);
            String standby = incident.standbys().get(0);
            AgentLog log = AgentLog.of(cluster.node(standby));
            cluster.crash(standby, "host");
            for (Path file : filesOf(cluster, standby)) {
                Files.delete(file);
            }
            cluster.start(standby);
            cluster.awaitThat(
                    "the agent asks for a restart", Incident.STREAMS, () -> log.contains("restart the agent"));
            cluster.restartAgent(standby);
            cluster.awaitThat(
                    "the client certificate exists again",
                    Incident.STREAMS,
                    () -> Files.exists(cluster.node(standby).resolve("state/tls/operator.pem")));

            assertHealthy(cluster, log, "replaced the corrupt or missing promise file");
        }
    }

    @Test
    void an_unknown_promise_does_not_block_a_cluster_with_strict_durability() throws IOException {
        try (LocalCluster cluster = LocalCluster.in(
                ClusterLocation.singleUse(3), ClusterShape.TWO_AND_A_WITNESS, Map.of("QUORATE_DURABILITY", "strict"))) {
            String standby = afterSwitchovers(cluster).standbys().get(0);
            AgentLog log = AgentLog.of(cluster.node(standby));
            cluster.crash(standby, "host");
            damage(cluster.node(standby).resolve("state/postgres/promise"), "flipped");
            cluster.start(standby);

            assertHealthy(cluster, log, "replaced the corrupt or missing promise file");
            assertThat(log.contains("is corrupt or missing"))
                    .as("the first attempt was refused")
                    .isTrue();
        }
    }

    @Test
    void damage_that_needs_an_operator_ends_the_restarts_and_names_the_command() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String standby = incident.standbys().get(0);
            AgentLog log = AgentLog.of(cluster.node(standby));
            write(incident);
            cluster.crash(standby, "agent");
            Files.write(cluster.node(standby).resolve("state/left-behind-by"), new byte[2]);
            ProgramRun unused = cluster.run("start", standby);
            Path exit = cluster.node(standby).resolve("agent.exit");
            cluster.awaitThat(
                    "the agent is not restarted",
                    Incident.STREAMS,
                    () -> Files.exists(exit) && Files.readString(exit).equals("5\n"));
            assertThat(cluster.processes(standby).postgres()).isEmpty();

            String message = log.since().stream()
                    .filter(line -> line.contains(": rm "))
                    .findFirst()
                    .orElseThrow();
            String command = message.substring(message.indexOf(": rm ") + 2).replace("NUMBER", "0");
            assertThat(ProgramRun.of(Map.of(), Incident.WRITABLE, List.of("sh", "-c", command))
                            .exitCode())
                    .isZero();
            cluster.start(standby);

            assertHealthy(cluster, log, "left-behind-by is corrupt");

            // The agent also fences if it cannot read the recovery order, but is then restarted.
            Path unreadable = Files.createDirectory(cluster.node(standby).resolve("state/recovery-order"));
            cluster.crash(standby, "agent");
            unused = cluster.run("start", standby);
            cluster.awaitThat(
                    "the standby is fenced",
                    Incident.WRITABLE,
                    () -> cluster.processes(standby).postgres().isEmpty());
            Files.delete(unreadable);
            assertHealthy(cluster, log, "Is a directory");
        }
    }

    /** Holds two elections, so that both data nodes have a promise file. */
    private Incident afterSwitchovers(LocalCluster cluster) {
        Incident incident = Incident.in(cluster, new MeasurementTable());
        for (int i = 0; i < 2; i++) {
            cluster.succeed("clusterctl", "--timeout=60", "switchover", "--yes");
            cluster.awaitHealthy(Incident.STREAMS);
            incident = Incident.in(cluster, new MeasurementTable());
        }
        write(incident);
        return incident;
    }

    private void write(Incident incident) {
        sql(
                incident.cluster(),
                incident.primary(),
                "CREATE TABLE IF NOT EXISTS kept (i int); INSERT INTO kept SELECT generate_series(1, 300)");
        rows += 300;
    }

    private void assertHealthy(LocalCluster cluster, AgentLog log, String expected) {
        cluster.awaitThat(
                "the agent logs: " + expected,
                Incident.STREAMS,
                () -> log.contains(expected) && log.contains("agent started"));
        cluster.awaitHealthy(Incident.STREAMS);
        for (String node : ClusterShape.TWO_AND_A_WITNESS.dataNames()) {
            cluster.awaitThat(
                    node + " has every row",
                    Incident.WRITABLE,
                    () -> cluster.run("psql", node, "-XAtc", "SELECT count(*) FROM kept")
                            .stdout()
                            .equals(rows + "\n"));
        }
        assertThat(log.since()).noneMatch(line -> line.contains("action=\"CLONE\""));
    }

    private static List<Path> filesOf(LocalCluster cluster, String node) throws IOException {
        try (Stream<Path> tree = Files.walk(cluster.node(node).resolve("state"))) {
            return tree.filter(Files::isRegularFile)
                    .filter(file -> !OTHER_FILES.matcher(file.toString()).matches())
                    .toList();
        }
    }

    private static void damage(Path file, String fault) throws IOException {
        byte[] content = Files.readAllBytes(file);
        if (fault.equals("zeroed")) {
            Arrays.fill(content, (byte) 0);
        } else if (fault.equals("halved")) {
            content = Arrays.copyOf(content, content.length / 2);
        } else if (content.length > 0) {
            // The highest bit also makes the text invalid UTF-8.
            content[content.length / 2] = (byte) (content[content.length / 2] ^ 0x80);
        }
        Files.write(file, content);
    }

    private static void sql(LocalCluster cluster, String node, String statement) {
        cluster.succeed("psql", node, "-XAtc", statement);
    }
}
