package io.quorate.deploy.benchmark;

import static io.quorate.deploy.benchmark.BenchmarkIT.sleep;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** Measures how long a former primary with WAL that no other node has takes to become a standby. */
record DivergedPrimary(ComparedCluster cluster) {
    private static final Duration POLL = Duration.ofMillis(20);

    /** Lets the new primary finish the failover. Patroni rewinds only after that, which takes it several seconds. */
    private static final Duration SETTLING = Duration.ofSeconds(10);

    private static final int DISCARDED_ROWS = 1000;
    private static final int LATER_ROWS = 100_000;

    /**
     * Makes the primary diverge and lose its host, and returns the time from its start until it has caught up by streaming.
     *
     * @param delay is added to the time for which the former primary stays down
     */
    Duration rejoin(Duration delay) throws IOException, SQLException {
        String former = cluster.awaitHealthy();
        cluster.sql(
                former, "GRANT pg_read_all_stats TO app; CREATE TABLE IF NOT EXISTS rejoin (origin text, pad text)");
        cluster.sql(former, "CHECKPOINT");
        cluster.network().unplug(former);
        cluster.sql(former, "SET synchronous_commit = local; " + insert("discarded", DISCARDED_ROWS));
        cluster.crashHost(former);

        String primary = awaitSuccessorOf(former);
        cluster.sql(primary, insert("later", LATER_ROWS));
        // A host returns long after the first checkpoint of the new primary, which pg_rewind needs.
        cluster.sql(primary, "CHECKPOINT");
        cluster.network().heal();
        sleep(SETTLING.plus(delay));

        Duration time = timeUntilStreaming(former, primary);
        assertThat(cluster.awaitHealthy()).as("the primary").isEqualTo(primary);
        assertThat(cluster.sql(former, "SELECT pg_read_file('backup_label.old')"))
                .as("%s was rewound and not cloned", former)
                .contains("BACKUP METHOD: pg_rewind");
        assertThat(cluster.sql(former, "SELECT DISTINCT origin FROM rejoin")).isEqualTo("later");
        return time;
    }

    private static String insert(String origin, int rows) {
        return "INSERT INTO rejoin SELECT '" + origin + "', repeat('x', 100) FROM generate_series(1, " + rows + ")";
    }

    private String awaitSuccessorOf(String former) {
        List<String> others = ComparedCluster.NODES.stream()
                .filter(node -> !node.equals(former))
                .toList();
        Predicate<String> isWritable = node -> {
            try (ServerProbe probe = probe(node)) {
                return probe.isWritable();
            }
        };
        Waiting.until(
                "another primary than " + former,
                Incident.STREAMS,
                () -> others.stream().anyMatch(isWritable),
                cluster::describe);
        return others.stream().filter(isWritable).findFirst().orElseThrow();
    }

    /** Polls through one session, so that the measurement takes almost no CPU time from the node. */
    private Duration timeUntilStreaming(String node, String primary) throws IOException, SQLException {
        try (ServerProbe probe = probe(primary)) {
            // Quorate appends the epoch. Until its rewind has ended, the node streams under another name.
            String caughtUp = "SELECT EXISTS (SELECT FROM pg_stat_replication WHERE application_name ~ '^" + node
                    + "(_e[0-9]+)?$' AND state = 'streaming' AND replay_lsn >= '"
                    + probe.value("SELECT pg_current_wal_flush_lsn()")
                    + "')";
            long start = System.nanoTime();
            cluster.startHost(node);
            while (!"t".equals(probe.value(caughtUp))) {
                assertThat(Duration.ofNanos(System.nanoTime() - start))
                        .as(() -> "the time until " + node + " streams\n" + cluster.describe())
                        .isLessThan(Incident.STREAMS);
                sleep(POLL);
            }
            return Duration.ofNanos(System.nanoTime() - start);
        }
    }

    private ServerProbe probe(String node) {
        return new ServerProbe(
                "jdbc:postgresql://" + cluster.network().address(node) + PatroniComparison.login(cluster));
    }
}
