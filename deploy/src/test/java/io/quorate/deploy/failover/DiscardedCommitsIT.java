package io.quorate.deploy.failover;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.harness.SmallVolumes;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what becomes of commits that a client has seen succeed and that the next primary lacks. */
@Tag("slow")
@Tag("failover")
class DiscardedCommitsIT {
    private static final Duration TIMEOUT = LocalCluster.STARTUP_TIMEOUT;
    private static final long MB = 1 << 20;
    private static final String ROW = "only on the old primary";

    @Test
    @Requires(root = true)
    void a_cancelled_commit_is_counted_and_a_forced_failover_keeps_the_old_data() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.in(
                        ClusterLocation.singleUse(3),
                        ClusterShape.TWO_AND_A_WITNESS,
                        Map.of("QUORATE_LEASE_DURATION", "15s"));
                SmallVolumes volumes = new SmallVolumes(cluster)) {
            cluster.succeed("psql", "-c", "CREATE TABLE orders (note text)");
            cancelledCommit(cluster);
            forcedFailover(cluster, volumes);
        }
    }

    private static void cancelledCommit(LocalCluster cluster) throws SQLException {
        String primary = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();

        assertThat(insertAloneAndCrash(cluster, primary))
                .contains("canceling wait for synchronous replication due to user request");
        cluster.await(
                "a failover",
                TIMEOUT,
                now -> now.primary().filter(next -> !next.equals(primary)).isPresent());
        cluster.start(primary);

        JsonNode promotion = awaitDiscarded(cluster, primary);
        assertThat(promotion.path("loss_known").asBoolean()).isTrue();
        assertThat(promotion.at("/discarded/0/unconfirmed").asBoolean()).isTrue();
        Path location = Path.of(promotion.at("/discarded/0/location").asText());
        assertThat(location.resolve("summary.txt")).content().contains("discarded_by: rewind", "public.orders");
        assertThat(cluster.succeed("clusterctl", "history").stdout()).containsPattern("none +\\d+ unconfirmed commit");
    }

    private static void forcedFailover(LocalCluster cluster, SmallVolumes volumes) throws IOException, SQLException {
        String primary = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
        String standby = cluster.dataNamesExcept(primary).getFirst();
        // With this table, a second copy needs more space than the node needs to run.
        cluster.queryPrimary("CREATE TABLE bulk AS SELECT repeat('x', 1000) FROM generate_series(1, 100000)");
        cluster.succeed("clusterctl", "member", "set", standby, "--no-sync", "--few-standbys");
        cluster.await(
                "commits wait for no standby", TIMEOUT, now -> now.established().equals(Optional.of(List.of())));
        String end = cluster.queryPrimary("CHECKPOINT; SELECT pg_current_wal_lsn()")
                .lines()
                .toList()
                .getLast();
        cluster.awaitThat(
                "the standby has the table",
                TIMEOUT,
                () -> cluster.queryPrimary("SELECT bool_and(replay_lsn >= '" + end + "') FROM pg_stat_replication")
                        .strip()
                        .equals("t"));

        assertThat(insertAloneAndCrash(cluster, primary)).isEmpty();
        cluster.await(
                "the lease has ended",
                TIMEOUT,
                now -> now.isQuorum() && now.json().path("lease").isNull());
        cluster.succeed("clusterctl", "--timeout=120", "failover", "--to", standby, "--yes");
        volumes.mount(primary, "1g");
        SmallVolumes.fill(cluster, primary, 110 * MB);
        cluster.start(primary);

        String command = "clusterctl reinit " + primary + " --discard-old-data";
        cluster.await("the status names " + command, TIMEOUT, now -> now.hasProblem("not_streaming", command));
        System.out.println(cluster.run("clusterctl", "status").stdout());
        cluster.awaitThat(
                "the command is allowed",
                TIMEOUT,
                () -> cluster.run("clusterctl", "reinit", primary, "--discard-old-data", "--dry-run")
                                .exitCode()
                        == 0);
        assertThat(cluster.succeed("psql", primary, "-XAtc", "TABLE orders").stdout())
                .contains(ROW);
        SmallVolumes.free(cluster, primary);

        JsonNode promotion = awaitDiscarded(cluster, primary);
        assertThat(promotion.path("reason_code").asText()).isEqualTo("forced_failover");
        assertThat(promotion.at("/discarded/0/unconfirmed").asBoolean()).isFalse();
        assertThat(rowsIn(promotion.at("/discarded/0/location").asText(), cluster))
                .contains(ROW);
    }

    /** Reads the table from a copy of a retained data directory. */
    private static String rowsIn(String retained, LocalCluster cluster) throws IOException {
        String script = """
                cp -a "$0" "$1/copy" && cd "$1/copy" && "$2/dist/bin/quorate-agent" detach-copy "$PWD" &&
                : >postgresql.conf && : >postgresql.auto.conf && echo 'TABLE orders' | "$3/postgres" --single -D . app
                """;
        List<String> command = List.of(
                "sh",
                "-c",
                script,
                retained,
                ServerAccount.newDirectory(cluster.directory).toString(),
                cluster.directory.toString(),
                LocalCluster.postgresPrograms().toString());
        Map<String, String> environment = Map.of("JAVA_HOME", requireNonNull(System.getProperty("java.home")));
        return ProgramRun.of(environment, TIMEOUT, ServerAccount.command(command))
                .checkedOutput();
    }

    /** Inserts a row that no standby receives, and crashes the primary's host. Returns the warning that the client got. */
    private static Optional<String> insertAloneAndCrash(LocalCluster cluster, String primary) throws SQLException {
        NodeProcesses server = cluster.processes(primary);
        try (Connection connection = DriverManager.getConnection(cluster.jdbcUrlOf(primary, TIMEOUT));
                Statement statement = connection.createStatement()) {
            statement.setQueryTimeout(1);
            server.suspend("walsender");
            assertThat(statement.executeUpdate("INSERT INTO orders VALUES ('" + ROW + "')"))
                    .isEqualTo(1);
            // Otherwise the standby could reconnect after its timeout and receive the WAL.
            NodeProcesses.signal("STOP", server.postmaster());
            cluster.crash(primary, "host");
            return Optional.ofNullable(statement.getWarnings()).map(Throwable::getMessage);
        }
    }

    /** Waits until the node has rejoined and reported the discarded row, and returns the last promotion. */
    private static JsonNode awaitDiscarded(LocalCluster cluster, String node) {
        cluster.await(node + " streams", TIMEOUT, now -> now.isStreaming(node));
        cluster.awaitThat(
                "the history counts the commit",
                TIMEOUT,
                () -> !lastPromotion(cluster).path("discarded").isEmpty());
        JsonNode promotion = lastPromotion(cluster);
        String location = promotion.at("/discarded/0/location").asText();
        String history = cluster.succeed("clusterctl", "history").stdout();
        System.out.println(history);
        assertThat(promotion.at("/discarded/0/node").asText()).isEqualTo(node);
        assertThat(history).contains(location);
        assertThat(cluster.succeed("clusterctl", "events", "--last=0").stdout()).contains(location);
        assertThat(cluster.queryPrimary("TABLE orders")).isBlank();
        return promotion;
    }

    private static JsonNode lastPromotion(LocalCluster cluster) {
        JsonNode history = cluster.history();
        return history.path(history.size() - 1);
    }
}
