package io.quorate.deploy.rejoin;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.Pgbench;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fails over repeatedly under pgbench, each time after a spread checkpoint that spans WAL segments. The former primary must stream again without a
 * clone. {@code -Dfailover.rounds} sets the number of failovers.
 */
@Tag("slow")
@Tag("rejoin")
class RejoinUnderLoadIT {
    private static final int ROUNDS = Integer.getInteger("failover.rounds", 3);
    private static final Duration STEP = Duration.ofMinutes(5);

    /** With no wal_keep_size, the new primary recycles as much as it would under a load many times heavier. */
    private static final List<String> SETTINGS = List.of(
            "max_wal_size=8GB", "checkpoint_timeout=30s", "checkpoint_completion_target=0.9", "wal_keep_size=0");

    private static final String HAS_SPREAD_CHECKPOINT = "SELECT redo_wal_file < pg_walfile_name(checkpoint_lsn)"
            + " AND left(redo_wal_file, 8) = left(pg_walfile_name(checkpoint_lsn), 8) FROM pg_control_checkpoint()";
    private static final String BALANCES = "SELECT (SELECT sum(abalance) FROM pgbench_accounts)"
            + " || ' ' || (SELECT sum(bbalance) FROM pgbench_branches) || ' ' || (SELECT sum(delta) FROM pgbench_history)";

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void the_former_primary_streams_again_without_a_clone_after_every_failover(@TempDir Path logs) throws Exception {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            cluster.succeed(
                    "clusterctl",
                    Stream.concat(Stream.of("--timeout=60", "settings", "set"), SETTINGS.stream())
                            .toArray(String[]::new));
            String uri = cluster.succeed("uri").stdout().strip();
            new Pgbench(uri, logs).fill();
            int rewinds = 0;
            try (Load load = new Load(uri, logs.resolve("pgbench.log"))) {
                for (int round = 1; round <= ROUNDS; round++) {
                    rewinds += failOver(cluster, load, round) ? 1 : 0;
                }
            }
            assertThat(rewinds).as("rounds with a rewind").isEqualTo(ROUNDS);
            assertSameBalances(cluster);
        }
    }

    /** Returns whether the former primary was rewound. */
    private static boolean failOver(LocalCluster cluster, Load load, int round) throws SQLException {
        String former = cluster.awaitHealthy(STEP).primary().orElseThrow();
        try (ServerProbe probe = cluster.probe(former)) {
            cluster.awaitThat(
                    "a checkpoint spans segments",
                    STEP,
                    () -> load.keepRunning() && "t".equals(probe.value(HAS_SPREAD_CHECKPOINT)));
        }
        AgentLog log = AgentLog.of(cluster.node(former));
        List<AgentLog> all =
                cluster.names().stream().map(cluster::node).map(AgentLog::of).toList();
        cluster.crashWithUnsentWal(former);
        load.keepRunning();
        long start = System.nanoTime();
        cluster.start(former);
        cluster.await(former + " streams again", STEP, status -> load.keepRunning() && status.isHealthy(2));
        boolean isRewound = log.contains("REWIND");
        System.out.printf(
                "round %d: %s streams %d s after its start, rewound: %b%n",
                round, former, Duration.ofNanos(System.nanoTime() - start).toSeconds(), isRewound);
        for (AgentLog each : all) {
            assertThat(each.contains("CLONE")).as("cloned: %s", each.since()).isFalse();
        }
        return isRewound;
    }

    private static void assertSameBalances(LocalCluster cluster) throws SQLException {
        String primary = cluster.awaitHealthy(STEP).primary().orElseThrow();
        try (ServerProbe primaryProbe = cluster.probe(primary)) {
            for (String standby : cluster.dataNamesExcept(primary)) {
                try (ServerProbe probe = cluster.probe(standby)) {
                    cluster.awaitThat(
                            standby + " has the balances of the primary",
                            STEP,
                            () -> requireNonNull(probe.value(BALANCES)).equals(primaryProbe.value(BALANCES)));
                }
            }
            assertThat(Stream.of(requireNonNull(primaryProbe.value(BALANCES)).split(" ", -1))
                            .distinct())
                    .as("accounts, branches and history have the same sum")
                    .hasSize(1);
        }
    }

    /** Runs pgbench, which exits whenever it loses its server. */
    private static final class Load implements AutoCloseable {
        private final ProcessBuilder command;
        private Optional<Process> running = Optional.empty();

        Load(String uri, Path log) throws IOException {
            String pgbench = LocalCluster.postgresPrograms().resolve("pgbench").toString();
            command = new ProcessBuilder(pgbench, "-n", "-c", "4", "-T", Long.toString(STEP.toSeconds()), uri)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(
                            Files.createFile(log).toFile()));
        }

        /** Starts pgbench if it is not running. Always returns true, so that it can be part of a condition that is polled. */
        synchronized boolean keepRunning() {
            if (running.filter(Process::isAlive).isEmpty()) {
                try {
                    running = Optional.of(command.start());
                } catch (IOException e) {
                    throw new UncheckedIOException("could not start pgbench", e);
                }
            }
            return true;
        }

        @Override
        public synchronized void close() {
            running.ifPresent(Process::destroyForcibly);
        }
    }
}
