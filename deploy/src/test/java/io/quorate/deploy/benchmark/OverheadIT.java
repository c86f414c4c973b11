package io.quorate.deploy.benchmark;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.PairedMeasurements;
import io.quorate.deploy.harness.Pgbench;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Measures the overhead of the agents when they, the servers and the load share this machine, by alternating runs with
 * and without agents. It is the part {@code overhead} of {@code deploy/local/bench}, and sets no limit on the result.
 */
@Tag("slow")
@EnabledIfSystemProperty(named = "overhead.output", matches = ".+")
@Tag("benchmark")
class OverheadIT {
    private static final String COLUMNS = String.format("%10s %10s %7s", "with", "without", "ratio");
    private static final double PART_OF_SATURATION = 0.7;
    private static final int PAIRS = Integer.getInteger("overhead.pairs", 9);
    private static final Duration RUN = seconds("overhead.seconds", 20);
    private static final Duration SETTLE = seconds("overhead.settle", 5);

    /** The duration of a single warm-up under load, which lets the agents' JVMs finish JIT compilation. */
    private static final Duration WARM_UP = seconds("overhead.warmup", 90);

    @ParameterizedTest
    @ValueSource(strings = {"async", "quorum"})
    void reports_throughput_and_latency_with_and_without_agents(String durability, @TempDir Path logs)
            throws IOException {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of("QUORATE_DURABILITY", durability))) {
            String primary =
                    cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary().orElseThrow();
            Pgbench pgbench = new Pgbench(cluster.succeed("uri").stdout().strip(), logs);
            pgbench.fill();
            String before = loadAverage();
            pgbench.throughput(WARM_UP);
            AgentsInTurns turns = new AgentsInTurns(cluster, primary, pgbench, SETTLE);

            PairedMeasurements throughput = turns.pairs(PAIRS, () -> pgbench.throughput(RUN));
            double rate = PART_OF_SATURATION * throughput.medianWithout();
            PairedMeasurements latency = turns.pairs(PAIRS, () -> pgbench.medianLatency(RUN, rate));

            assertThat(List.of(throughput.ratio(), latency.ratio()))
                    .as("every run must have completed transactions")
                    .allMatch(ratio -> ratio > 0 && Double.isFinite(ratio));
            String report = String.join(
                    "\n",
                    row(durability + ", load average " + before + " before and " + loadAverage() + " after", COLUMNS),
                    row("  throughput, tps", throughput),
                    row("  p50 at 70 %, ms", latency),
                    "");
            Files.writeString(Path.of(System.getProperty("overhead.output")), report, CREATE, APPEND);
        }
    }

    private static String row(String title, Object figures) {
        return String.format("%-52s %s", title, figures);
    }

    private static String loadAverage() throws IOException {
        return Files.readString(Path.of("/proc/loadavg")).split(" ", 2)[0];
    }

    private static Duration seconds(String property, int otherwise) {
        return Duration.ofSeconds(Integer.getInteger(property, otherwise));
    }
}
