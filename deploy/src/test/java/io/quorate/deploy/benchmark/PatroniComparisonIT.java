package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeDisks;
import io.quorate.deploy.harness.NodeNetwork;
import io.quorate.deploy.harness.UnpackedPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The comparison that {@code deploy/local/bench --patroni} runs. It sets no limit on any measurement, and fails if an
 * acknowledged row is missing, a cluster does not recover, or the clusters' PostgreSQL parameters differ.
 */
@Tag("slow")
@EnabledIfSystemProperty(named = "benchmark.output", matches = ".+")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("benchmark")
@Requires(
        namespaces = true,
        tools = {"e2fsprogs", "gcc", "iptables", "libfuse3-dev", "tini"})
class PatroniComparisonIT {
    private final BenchmarkReport report = new BenchmarkReport();

    @BeforeAll
    void require_that_orphans_are_reaped_at_once() {
        Stream<String> ancestors = Stream.iterate(
                        ProcessHandle.current().parent(),
                        Optional::isPresent,
                        process -> process.flatMap(ProcessHandle::parent))
                .flatMap(Optional::stream)
                .flatMap(process -> process.info().command().stream());
        assertThat(ancestors)
                .as("a slow init process would prolong Patroni's outages; run deploy/local/bench --patroni")
                .anyMatch(command -> command.endsWith("/tini"));
    }

    @BeforeAll
    void record_the_conditions() throws IOException {
        BenchmarkIT.recordMachine(report);
        report.condition("Patroni", PatroniCluster.version("patroni"));
        report.condition("etcd", PatroniCluster.version("etcd"));
    }

    /** Creates new clusters for each group of parts, because accumulated WAL would prolong every rewind. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "idle,commands,pgbench",
                "switchover,postmaster,host",
                "first-switchover,first-postmaster",
                "rejoin"
            })
    void compares_quorate_with_patroni(String group) throws IOException, SQLException {
        List<String> parts = Stream.of(group.split(",", -1))
                .filter(BenchmarkIT.listProperty("benchmark.parts", group)::contains)
                .toList();
        assumeTrue(!parts.isEmpty());
        Path output = Path.of(System.getProperty("benchmark.output"));
        UnpackedPrograms.ofThisRun().recordClasses();
        try (NetworkedCluster cluster = NetworkedCluster.up()) {
            ComparedQuorate quorate = new ComparedQuorate(cluster);
            try (PatroniCluster patroni = new PatroniCluster(quorate)) {
                ComparedParameters.assertEqual(quorate, patroni);
                PatroniComparison comparison = new PatroniComparison(quorate, patroni, report, output);
                for (String part : parts) {
                    long start = System.nanoTime();
                    comparison.run(part);
                    report.condition(
                            "duration of " + part,
                            Duration.ofNanos(System.nanoTime() - start).toSeconds() + " s");
                    comparison.save();
                }
            }
        }
    }

    /** Creates new clusters for each round, because Quorate limits how often it moves away from a degraded primary. */
    @ParameterizedTest
    @ValueSource(strings = {"slow-disk", "blocked-port"})
    void degrades_the_primary(String part) throws IOException, SQLException {
        assumeTrue(BenchmarkIT.listProperty("benchmark.parts", part).contains(part));
        Path output = Path.of(System.getProperty("benchmark.output"));
        UnpackedPrograms.ofThisRun().recordClasses();

        for (int round = 0; round < BenchmarkIT.ROUNDS; round++) {
            try (NodeDisks ofQuorate = new NodeDisks(ComparedCluster.NODES, NodeDisks.Layout.DATA);
                    NodeDisks ofPatroni = new NodeDisks(ComparedCluster.NODES, NodeDisks.Layout.DATA);
                    NetworkedCluster cluster = NetworkedCluster.up(ClusterShape.ofData(3), ofQuorate)) {
                ComparedQuorate quorate = new ComparedQuorate(cluster);
                try (PatroniCluster patroni = new PatroniCluster(
                        ComparedParameters.configured(quorate),
                        NodeNetwork.of(ComparedCluster.NODES),
                        Optional.of(ofPatroni))) {
                    ComparedParameters.assertEqual(quorate, patroni);
                    PatroniComparison comparison = new PatroniComparison(quorate, patroni, report, output);
                    if (part.equals("slow-disk")) {
                        comparison.slowDisk(ofQuorate, ofPatroni);
                    } else {
                        comparison.run(part);
                    }
                }
            }
        }
    }
}
