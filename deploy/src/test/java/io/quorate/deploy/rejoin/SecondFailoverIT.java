package io.quorate.deploy.rejoin;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a crashed primary that rejoins without a rewind, and is ahead of the winner of a later failover. */
@Tag("slow")
@Tag("rejoin")
class SecondFailoverIT {
    private static final Duration LIMIT = LocalCluster.STARTUP_TIMEOUT;

    @Test
    void the_standby_keeps_no_discarded_row_although_its_minimum_recovery_point_is_stale()
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of())) {
            String former = cluster.awaitHealthy(LIMIT).primary().orElseThrow();
            AgentLog log = AgentLog.of(cluster.node(former));
            String successor = crashAndRejoin(cluster, former);
            String third = cluster.dataNamesExcept(former).stream()
                    .filter(node -> !node.equals(successor))
                    .findFirst()
                    .orElseThrow();
            assertThat(log.contains("REWIND")).as(log.since().toString()).isFalse();
            cluster.succeed("clusterctl", "member", "set", former, "--no-failover", "--no-sync");
            cluster.await(
                    "only " + third + " is synchronous",
                    LIMIT,
                    now -> now.established().equals(Optional.of(List.of(third))));
            cluster.queryPrimary("CHECKPOINT");

            loseTheLastCommit(cluster, successor, former, third);

            cluster.await(
                    third + " is the primary",
                    LIMIT,
                    now -> now.primary().equals(Optional.of(third))
                            && now.state(third).equals("running"));
            cluster.succeed("thaw", former);
            cluster.awaitThat("the rewind has ended", LIMIT, () -> log.contains("rewind to " + third + " finished"));
            cluster.await(former + " streams", LIMIT, now -> now.state(former).equals("streaming"));
            // The discarded rows are visible only after the new primary has committed their transaction ID.
            for (int i = 0; i < 5; i++) {
                cluster.queryPrimary("SELECT txid_current()");
            }
            try (ServerProbe standby = cluster.probe(former)) {
                awaitReplay(cluster, standby, cluster.queryPrimary("SELECT pg_current_wal_flush_lsn()"));
                assertThat(standby.value("SELECT string_agg(DISTINCT v, ',') FROM t"))
                        .isEqualTo("kept");
            }
            assertThat(log.since())
                    .filteredOn(line -> line.contains("restarting PostgreSQL before the rewind"))
                    .hasSize(1);
        }
    }

    /** Makes the primary's checkpointer attempt a restartpoint during crash recovery, and returns the new primary. */
    private static String crashAndRejoin(LocalCluster cluster, String primary) throws IOException {
        cluster.queryPrimary("CREATE TABLE t WITH (autovacuum_enabled = off) AS"
                + " SELECT 'kept' AS v FROM generate_series(1, 100)");
        cluster.queryPrimary("GRANT ALL ON t TO PUBLIC");
        cluster.queryPrimary("CHECKPOINT");
        for (int segment = 0; segment < 3; segment++) {
            cluster.queryPrimary("SELECT txid_current(), pg_switch_wal()");
        }
        cluster.queryPrimary(
                "CREATE TABLE filler WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 300000)");
        cluster.crash(primary, "host");
        String successor = cluster.await(
                        "another node is the primary",
                        LIMIT,
                        now -> now.primary()
                                .filter(node -> !node.equals(primary))
                                .isPresent())
                .primary()
                .orElseThrow();
        Files.writeString(
                cluster.node(primary).resolve("state/postgresql.user.conf"),
                "max_wal_size = 32MB\nmin_wal_size = 32MB\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        cluster.start(primary);
        cluster.awaitHealthy(LIMIT);
        return successor;
    }

    /** Sends a commit to one standby only, whose agent then misses the election. The primary returns without its data. */
    private static void loseTheLastCommit(LocalCluster cluster, String primary, String ahead, String behind)
            throws IOException, SQLException {
        try (ServerProbe writer = cluster.probe(primary);
                ServerProbe standby = cluster.probe(ahead)) {
            String sender =
                    writer.value("SELECT pid FROM pg_stat_replication WHERE application_name ~ '^" + behind + "'");
            cluster.succeed("freeze", ahead, "agent");
            assertThat(NodeProcesses.signal("STOP", Long.parseLong(requireNonNull(sender))))
                    .isTrue();
            writer.value("SELECT set_config('synchronous_commit', 'local', false)");
            writer.value("WITH changed AS (UPDATE t SET v = 'discarded' RETURNING v) SELECT count(*) FROM changed");
            awaitReplay(cluster, standby, requireNonNull(writer.value("SELECT pg_current_wal_flush_lsn()")));
        }
        cluster.crash(primary, "host");
        Files.move(cluster.data(primary), cluster.data(primary).resolveSibling("data.lost"));
        cluster.start(primary);
    }

    private static void awaitReplay(LocalCluster cluster, ServerProbe standby, String position) {
        String query = "SELECT pg_last_wal_replay_lsn() >= '" + position + "'";
        cluster.awaitThat("the standby has replayed " + position, LIMIT, () -> "t".equals(standby.value(query)));
    }
}
