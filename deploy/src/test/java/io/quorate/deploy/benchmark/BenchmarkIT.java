package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.deploy.harness.Acknowledgements;
import io.quorate.deploy.harness.Answer;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.ClusterTemplate;
import io.quorate.deploy.harness.IdleCost;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeNetwork;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * The benchmark that {@code deploy/local/bench} runs. It sets no limit on any measurement and fails only if an
 * acknowledged row is missing.
 */
@Tag("slow")
@EnabledIfSystemProperty(named = "benchmark.output", matches = ".+")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.MethodName.class)
@Tag("benchmark")
class BenchmarkIT {
    static final int ROUNDS = Integer.getInteger("benchmark.rounds", 10);
    private static final List<String> PARTS =
            listProperty("benchmark.parts", "postmaster,switchover,host,cut,idle,commands");
    private static final boolean IS_EAGER = Boolean.getBoolean("benchmark.eager");

    /** After an eager failover, no lease is suspected for 30 renewals. */
    private static final Duration AFTER_EAGER = Duration.ofSeconds(IS_EAGER ? 30 : 0);

    /**
     * The time for the effects of the previous fault to end. Each round adds a different fraction of the renewal
     * interval.
     */
    private static final Duration SETTLE = Duration.ofSeconds(3);

    private static final Duration SHIFT = Duration.ofMillis(137);
    static final Duration BETWEEN_ATTEMPTS = Duration.ofMillis(30);
    private static final Duration PARTITION_DURATION = Duration.ofSeconds(29);
    private static final Duration BEFORE_IDLE = Duration.ofSeconds(15);
    private static final Duration IDLE = Duration.ofSeconds(20);

    /**
     * The client shares the CPUs with all nodes, and its TLS handshakes would take CPU time from them while it searches
     * for the primary.
     */
    static final String NO_TLS = "&sslmode=disable";

    private final BenchmarkReport report = new BenchmarkReport();

    @BeforeAll
    void record_the_conditions() throws IOException {
        recordMachine(report);
        report.condition("eager failover", IS_EAGER ? "on" : "off");
    }

    static void recordMachine(BenchmarkReport report) throws IOException {
        report.condition("processors", Integer.toString(Runtime.getRuntime().availableProcessors()));
        report.condition(
                "load before", Files.readString(Path.of("/proc/loadavg")).split(" ", 2)[0]);
        report.condition("Java", System.getProperty("java.version"));
        report.condition(
                "PostgreSQL",
                ProgramRun.of(
                                Map.of(),
                                SETTLE.multipliedBy(10),
                                List.of(LocalCluster.postgresPrograms() + "/postgres", "--version"))
                        .stdout()
                        .strip());
    }

    @AfterAll
    void write_the_report() throws IOException {
        report.write(Path.of(System.getProperty("benchmark.output")), "benchmark");
    }

    @Test
    void clusters_on_this_machine_lose_no_row() throws IOException, SQLException {
        assumeTrue(!PARTS.equals(List.of("cut")));
        for (String nodes : listProperty("benchmark.nodes", "3")) {
            ClusterShape shape = new ClusterShape(Integer.parseInt(nodes), false, Map.of(), IS_EAGER);
            try (LocalCluster cluster = LocalCluster.in(
                    ClusterLocation.singleUse(shape.nodes()), shape, ClusterTemplate.REPEATED_FAILOVERS)) {
                measure(cluster, nodes + " nodes, ");
            }
        }
    }

    @Test
    void network_partitions_lose_no_row() throws IOException, SQLException {
        assumeTrue(PARTS.contains("cut"));
        Optional<String> obstacle = NodeNetwork.obstacle();
        obstacle.ifPresent(why -> report.condition("no network was cut", why));
        assumeTrue(obstacle.isEmpty());
        try (NetworkedCluster cluster = NetworkedCluster.up(IS_EAGER)) {
            for (int round = 0; round < ROUNDS; round++) {
                measurePartition(cluster, round);
            }
        }
    }

    private void measure(LocalCluster cluster, String size) throws IOException, SQLException {
        if (PARTS.contains("idle")) {
            idle(cluster, size);
        }
        for (int round = 0; round < ROUNDS && PARTS.contains("commands"); round++) {
            report.add(size + "clusterctl status", timed(() -> cluster.succeed("clusterctl", "status")));
            report.add(size + "psql", timed(() -> cluster.succeed("psql", "-c", "SELECT 1")));
        }
        for (int round = 0; round < ROUNDS && PARTS.contains("postmaster"); round++) {
            measureOutage(cluster, size + "postmaster killed", round, cluster::killPostmaster);
        }
        for (int round = 0; round < ROUNDS && PARTS.contains("switchover"); round++) {
            measureOutage(
                    cluster,
                    size + "switchover",
                    round,
                    primary -> cluster.succeed("clusterctl", "switchover", "--yes"));
        }
        for (int round = 0; round < ROUNDS && PARTS.contains("host"); round++) {
            sleep(round > 0 ? AFTER_EAGER : Duration.ZERO);
            measureOutage(cluster, size + "host lost", round, primary -> cluster.crash(primary, "host"));
        }
    }

    private void idle(LocalCluster cluster, String size) throws IOException {
        sleep(BEFORE_IDLE);
        Map<IdleCost, Duration> before = new HashMap<>();
        for (String node : cluster.names()) {
            IdleCost cost = IdleCost.of(cluster, node);
            before.put(cost, cost.processorTime());
        }
        Duration time = timed(() -> sleep(IDLE));
        for (Map.Entry<IdleCost, Duration> node : before.entrySet()) {
            Duration used = node.getKey().processorTime().minus(node.getValue());
            report.add(
                    size + "idle agent with its guards and server",
                    "% of a processor",
                    100.0 * used.toNanos() / time.toNanos());
            report.add(size + "idle agent, resident", "MiB", node.getKey().mebibytes("VmRSS"));
            report.add(
                    size + "idle agent, resident without files",
                    "MiB",
                    node.getKey().mebibytes("RssAnon"));
        }
    }

    /** Injects a fault and measures the write outage. The cluster is not queried during the outage. */
    private void measureOutage(LocalCluster cluster, String figure, int round, Consumer<String> fault)
            throws SQLException {
        Incident incident = Incident.in(cluster, new MeasurementTable());
        try (ProcessorUse processors = new ProcessorUse();
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl() + NO_TLS, "benchmark", BETWEEN_ATTEMPTS)) {
            sleep(SETTLE.plus(SHIFT.multipliedBy(round % 7)));
            FailoverSteps steps = new FailoverSteps(cluster);
            fault.accept(incident.primary());
            List<Answer> around = awaitNextEpoch(load, incident.before().epoch(), cluster::describe);
            report.add(
                    figure, Duration.ofNanos(around.get(1).at() - around.get(0).at()));
            steps.between(around.get(0), around.get(1)).forEach((step, took) -> report.add(figure + ": " + step, took));
            report.add(
                    figure + ": processors busy",
                    "%",
                    processors.percentBusy(around.get(0).at(), around.get(1).at()));
            cluster.run("start", incident.primary());
            var _ = incident.report(figure, load, Duration.ZERO);
        }
    }

    private void measurePartition(NetworkedCluster cluster, int round) throws SQLException {
        ClusterStatus before = cluster.awaitHealthy();
        String primary = before.primary().orElseThrow();
        // The client detects that its server is gone only through the socket timeout, so shorten the timeout.
        String url = cluster.jdbcUrl().replace("socketTimeout=3", "socketTimeout=1") + NO_TLS;
        try (InsertLoad load = InsertLoad.start(url, "benchmark", BETWEEN_ATTEMPTS)) {
            sleep(SETTLE.plus(SHIFT.multipliedBy(round % 7)));
            cluster.network.partition(primary);
            sleep(PARTITION_DURATION);
            List<Answer> around = awaitNextEpoch(load, before.epoch(), cluster::describe);
            report.add(
                    "3 nodes, primary cut off",
                    Duration.ofNanos(around.get(1).at() - around.get(0).at()));
            cluster.network.heal();
            report.add(
                    "3 nodes, streams again after a cut of " + PARTITION_DURATION.toSeconds() + " s",
                    timed(() ->
                            cluster.await(primary + " streams", Incident.STREAMS, now -> now.isStreaming(primary))));
            Set<Long> acknowledged = load.acknowledgements().ids();
            try (ServerProbe probe =
                    cluster.probe(cluster.awaitHealthy().primary().orElseThrow())) {
                acknowledged = new TreeSet<>(acknowledged);
                acknowledged.removeAll(probe.ids(load.table()));
            }
            assertThat(acknowledged).as("acknowledged and lost").isEmpty();
        }
    }

    /**
     * Waits for and returns the last acknowledgement of the given epoch and the first acknowledgement of a later one.
     */
    static List<Answer> awaitNextEpoch(InsertLoad load, long epoch, Supplier<String> describe) {
        Acknowledgements acknowledgements = load.acknowledgements();
        Waiting.until(
                "a row after epoch " + epoch,
                Incident.WRITABLE,
                () -> acknowledgements.all().stream().anyMatch(answer -> answer.epoch() > epoch),
                describe);
        List<Answer> all = acknowledgements.all();
        int first =
                (int) all.stream().takeWhile(answer -> answer.epoch() <= epoch).count();
        return all.subList(first - 1, first + 1);
    }

    static Duration timed(Runnable work) {
        long start = System.nanoTime();
        work.run();
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Sleeps for a fixed time, which is part of the measurement. */
    static void sleep(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    static List<String> listProperty(String property, String otherwise) {
        return List.of(System.getProperty(property, otherwise).split(",", -1));
    }
}
