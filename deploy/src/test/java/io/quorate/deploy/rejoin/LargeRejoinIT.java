package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LargeDatabase;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.PairedMeasurements;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Compares the agent's rejoin of a crashed primary with a {@link ManualRejoin} of a copy of the same data directory.
 * They run one after the other against the same source, and the order alternates between the rounds, whose number is
 * {@code -Dfailover.rounds}.
 *
 * <p>The load is a fixed amount of updates before and after the crash. During the measurements the source commits only
 * one empty transaction for each poll, because the second rejoin would otherwise have more to copy than the first.
 */
@Tag("slow")
@Tag("rejoin")
@Tag("large")
@Tag("extended")
class LargeRejoinIT {
    private static final int ROUNDS = Integer.getInteger("failover.rounds", 2);
    private static final Duration STEP = Duration.ofMinutes(20);

    /** A lease that lets the primary write its divergent WAL while its agent is frozen. */
    private static final Map<String, String> LONG_LEASE = Map.of("QUORATE_LEASE_DURATION", "15s");

    /** The rows that are updated between the last checkpoint and the crash. They write at most 1 GB of WAL. */
    private static final long UPDATED_ROWS_PER_TABLE =
            LargeDatabase.rowsPerTable(Math.min(LargeDatabase.MEGABYTES, 2048)) / 4;

    /** The small records that only the crashed primary has, in addition to its last updates. */
    private static final long LOST_ROWS = 200 * UPDATED_ROWS_PER_TABLE + 1;

    private static final String CONTENT = "SELECT md5(string_agg(id || left(payload, 20), ',' ORDER BY id))"
            + " || (SELECT count(*) FROM lost) FROM " + LargeDatabase.table(1);

    private final PairedMeasurements sinceLaunch = new PairedMeasurements();
    private final PairedMeasurements sinceAgentStarted = new PairedMeasurements();

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void a_former_primary_is_rewound_by_its_agent_and_by_hand() throws IOException, SQLException {
        ClusterShape shape = ClusterShape.TWO_AND_A_WITNESS;
        try (LocalCluster cluster = LocalCluster.in(ClusterLocation.singleUse(shape.nodes()), shape, LONG_LEASE)) {
            LargeDatabase.fill(cluster);
            sql(cluster, "PRIMARY", "CREATE TABLE lost (id bigint); GRANT pg_read_all_stats TO app");
            // A checkpoint between two measurements would change the WAL that pg_rewind copies.
            cluster.succeed(
                    "clusterctl", "--timeout=300", "settings", "set", "max_wal_size=8GB", "checkpoint_timeout=1h");
            for (int round = 1; round <= ROUNDS; round++) {
                measure(cluster, round);
            }
        }
        System.out.printf(
                "rejoin at %d MB: seconds with the agent, seconds by hand, ratio%n"
                        + "  with the startup of the agent   %s%n  without the startup of the agent%s%n",
                LargeDatabase.MEGABYTES, sinceLaunch, sinceAgentStarted);
    }

    private void measure(LocalCluster cluster, int round) throws IOException {
        String former = cluster.awaitHealthy(STEP).primary().orElseThrow();
        String primary = cluster.dataNamesExcept(former).get(0);
        failOver(cluster, former, primary);
        AgentLog log = AgentLog.of(cluster.node(former));
        try (ManualRejoin manual = new ManualRejoin(cluster, former, primary)) {
            Path copy = manual.copy();
            Supplier<Interval> runAgent =
                    () -> rejoin(cluster, primary, cluster.data(former), former + "_e%", () -> cluster.start(former));
            Optional<Interval> agentFirst = round % 2 == 0 ? Optional.of(runAgent.get()) : Optional.empty();
            Interval byHand = rejoin(cluster, primary, copy, ManualRejoin.APPLICATION_NAME, manual::run);
            manual.stop();
            Interval byAgent = agentFirst.orElseGet(runAgent);
            Interval running = new Interval(log.timeOf(": agent started").orElseThrow(), byAgent.end());
            sinceLaunch.add(byAgent.seconds(), byHand.seconds());
            sinceAgentStarted.add(running.seconds(), byHand.seconds());
            System.out.printf(
                    Locale.ROOT,
                    "round %d, load average %.1f: agent %.1f s from %s, by hand %.1f s (%s)%n",
                    round,
                    ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
                    byAgent.seconds(),
                    byAgent.start(),
                    byHand.seconds(),
                    manual.steps());
        }
        log.since().forEach(System.out::println);
        assertThat(log.since())
                .noneMatch(line -> line.contains("CLONE"))
                .anyMatch(line -> line.matches(".*rewind to " + primary + " finished after .* pg_rewind [0-9.]+ s.*"));
        assertThat(sql(cluster, former, CONTENT)).isEqualTo(sql(cluster, primary, CONTENT));
    }

    private static void failOver(LocalCluster cluster, String former, String next) {
        sql(cluster, former, "CHECKPOINT");
        awaitStreaming(cluster, former, next + "_e%");
        sql(cluster, next, "CHECKPOINT");
        update(cluster, former, UPDATED_ROWS_PER_TABLE);
        awaitStreaming(cluster, former, next + "_e%");
        cluster.awaitHealthy(STEP);
        // A running agent would remove the silent standby from synchronous_standby_names and so prevent the failover.
        cluster.succeed("freeze", former, "agent");
        cluster.processes(former).suspend("walsender");
        sql(cluster, former, "INSERT INTO lost SELECT generate_series(1, " + LOST_ROWS + ")");
        update(cluster, former, UPDATED_ROWS_PER_TABLE / 20);
        cluster.crash(former, "host");
        try (ServerProbe probe = cluster.probe(next)) {
            cluster.awaitThat(next + " accepts writes", STEP, probe::isWritable);
        }
        update(cluster, next, UPDATED_ROWS_PER_TABLE / 4);
        sql(cluster, next, "CHECKPOINT");
    }

    private static void update(LocalCluster cluster, String node, long rowsPerTable) {
        sql(
                cluster,
                node,
                IntStream.rangeClosed(1, LargeDatabase.TABLES)
                        .mapToObj(number -> "UPDATE " + LargeDatabase.table(number)
                                + " SET payload = overlay(payload PLACING random()::text FROM 1) WHERE id <= "
                                + rowsPerTable)
                        .collect(Collectors.joining(";")));
    }

    /** Measures a rejoin. The target is not in the page cache, as after a reboot, and the WAL of the source is. */
    private static Interval rejoin(LocalCluster cluster, String primary, Path target, String name, Runnable start) {
        String script =
                "sync -f \"$1\" && find \"$1\" -type f -size +1M -exec dd if={} iflag=nocache count=0 status=none ';'"
                        // The source may remove a segment meanwhile.
                        + " && for f in \"$2\"/pg_wal/0*; do cat \"$f\" >/dev/null || [ ! -e \"$f\" ] || exit 1; done";
        ProgramRun cache = ProgramRun.of(
                Map.of(),
                STEP,
                List.of(
                        "sh",
                        "-c",
                        script,
                        "sh",
                        target.toString(),
                        cluster.data(primary).toString()));
        assertThat(cache.exitCode()).as(cache.output()).isZero();
        Instant begin = Instant.now();
        CompletableFuture<Void> started = CompletableFuture.runAsync(start);
        awaitStreaming(cluster, primary, name, started);
        Interval interval = new Interval(begin, Instant.now());
        started.join();
        return interval;
    }

    private static void awaitStreaming(LocalCluster cluster, String primary, String name) {
        awaitStreaming(cluster, primary, name, new CompletableFuture<>());
    }

    /** Waits until the standby streams and has replayed all WAL that the primary has now, or its start has failed. */
    private static void awaitStreaming(
            LocalCluster cluster, String primary, String name, CompletableFuture<Void> start) {
        try (ServerProbe probe = new ServerProbe(cluster.jdbcUrlOf(primary, STEP))) {
            String query = "SELECT count(*), set_config('synchronous_commit', 'local', true), txid_current()"
                    + " FROM pg_stat_replication WHERE application_name LIKE '" + name + "' AND state = 'streaming'"
                    + " AND replay_lsn >= '" + probe.value("SELECT pg_current_wal_lsn()") + "'";
            cluster.awaitThat(
                    name + " streams", STEP, () -> start.isCompletedExceptionally() || "1".equals(probe.value(query)));
        } catch (SQLException e) {
            throw new AssertionError("could not query " + primary, e);
        }
    }

    /** Runs statements as the superuser, without waiting for a standby. */
    private static String sql(LocalCluster cluster, String node, String statements) {
        return cluster.succeed("psql", node, "-XAtq", "-c", "SET synchronous_commit = local", "-c", statements)
                .stdout();
    }

    private record Interval(Instant start, Instant end) {
        double seconds() {
            return Duration.between(start, end).toMillis() / 1000.0;
        }
    }
}
