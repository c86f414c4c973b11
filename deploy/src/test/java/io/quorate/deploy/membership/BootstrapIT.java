package io.quorate.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.PortBases;
import io.quorate.deploy.harness.AgentHome;
import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.deploy.harness.UnpackedPrograms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks that a cluster is bootstrapped only once, even if its disks are wiped. */
@ExtendWith(SharedCluster.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("membership")
@Tag("slow")
class BootstrapIT {
    /** The exit code of an agent that is not initialized or refuses to bootstrap. */
    private static final String NOT_BOOTSTRAPPED = "5";

    private static final List<String> DISKS = List.of("state", "raft", "data");

    private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration EXIT_TIMEOUT = BOOTSTRAP_TIMEOUT.plusSeconds(60);

    private UnpackedPrograms programs;
    private ServerSocket silent;
    private AgentHome isolatedAgent;
    private CompletableFuture<ProgramRun> isolatedRun;

    /** Starts the agent in the background, so that the other tests run while it waits for its timeout. */
    @BeforeAll
    void start_an_agent_whose_voters_never_answer() throws IOException {
        programs = UnpackedPrograms.ofThisRun();
        isolatedAgent = programs.home(PortBases.free(3));
        isolatedAgent.write(isolatedAgent.yaml());
        // The kernel accepts connections for n2, but nothing responds. Nothing listens on the port of n3.
        silent = new ServerSocket(isolatedAgent.apiPort(2), 1, InetAddress.getLoopbackAddress());
        isolatedRun = CompletableFuture.supplyAsync(
                () -> programs.run(
                        isolatedAgent,
                        EXIT_TIMEOUT,
                        "quorate-agent",
                        "run",
                        "--bootstrap",
                        "--bootstrap-timeout",
                        String.valueOf(BOOTSTRAP_TIMEOUT.toSeconds()),
                        "--config",
                        isolatedAgent.file().toString()),
                command -> new Thread(command, "lonely-agent").start());
    }

    @AfterAll
    void remove() throws IOException {
        isolatedRun.handle((run, failure) -> run).join();
        silent.close();
        LocalCluster.remove(isolatedAgent.directory());
    }

    /** Runs last, so that the agent's timeout has expired by then. */
    @Test
    @Order(Integer.MAX_VALUE)
    void bootstrap_times_out_when_a_voter_never_responds() {
        ProgramRun run = isolatedRun.join();
        assertThat(run.exitCode()).as(run.output()).isEqualTo(Integer.parseInt(NOT_BOOTSTRAPPED));
        assertThat(run.output())
                .contains("could not create the cluster: every configured voter must respond")
                .contains("within " + BOOTSTRAP_TIMEOUT.toSeconds() + " s")
                .containsPattern("missing: \\{n2=.+, n3=.+\\}")
                .contains("--bootstrap")
                .doesNotContain("Exception", "\tat ");
        assertThat(isolatedAgent.state().resolve("initialised")).doesNotExist();
        assertThat(isolatedAgent.state().resolve("raft")).doesNotExist();
        assertThat(isolatedAgent.data()).doesNotExist();
    }

    @Test
    void two_wiped_nodes_wait_for_the_third_and_refuse_when_it_answers(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        String third = incident.primary();
        List<String> wiped = incident.standbys();
        cluster.crashHosts(cluster.names());
        for (String name : wiped) {
            wipe(cluster, name);
        }
        Path bootstrapMarker = Files.createFile(cluster.directory.resolve("founding"));
        try {
            List<AgentLog> logs =
                    wiped.stream().map(name -> AgentLog.of(cluster.node(name))).toList();
            wiped.forEach(cluster::start);
            cluster.awaitThat(
                    "both wait for " + third,
                    Incident.WRITABLE,
                    () -> logs.stream().allMatch(log -> log.contains("bootstrap is waiting for {" + third + "=")));
            Files.delete(bootstrapMarker);
            cluster.start(third);
            for (String name : wiped) {
                awaitRefusal(cluster, name);
            }
            assertThat(logs).allMatch(log -> log.contains("initialised"));
        } finally {
            Files.deleteIfExists(bootstrapMarker);
            for (String name : wiped) {
                restoreDisks(cluster, name);
            }
        }
        cluster.names().forEach(cluster::start);
        ClusterStatus after = cluster.awaitHealthy(Incident.STREAMS);
        assertThat(after.json().path("system_identifier"))
                .isEqualTo(incident.before().json().path("system_identifier"));
        assertThat(after.epoch()).isGreaterThanOrEqualTo(incident.before().epoch());
    }

    private static void awaitRefusal(LocalCluster cluster, String name) {
        Path exit = cluster.node(name).resolve("agent.exit");
        cluster.awaitThat(
                name + " refuses",
                Incident.STREAMS,
                () -> Files.exists(exit) && Files.readString(exit).strip().equals(NOT_BOOTSTRAPPED));
    }

    /** Renames the node's directories instead of deleting them, so that they can be restored. */
    private static void wipe(LocalCluster cluster, String name) throws IOException {
        for (String disk : DISKS) {
            Path path = cluster.node(name).resolve(disk);
            Files.move(path, path.resolveSibling(disk + ".kept"));
        }
    }

    private static void restoreDisks(LocalCluster cluster, String name) throws IOException {
        if (cluster.run("crash", name, "host").exitCode() != 0) {
            System.out.println(name + " has already exited");
        }
        for (String disk : DISKS) {
            Path path = cluster.node(name).resolve(disk);
            LocalCluster.remove(path);
            Files.move(path.resolveSibling(disk + ".kept"), path);
        }
    }
}
