package io.quorate.deploy.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ExternalProgram;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the strings of {@code clusterctl uri --driver} with libpq and pgjdbc, while their first host is in trouble. */
@Tag("routing")
@Requires(namespaces = true)
@Tag("slow")
class ConnectionStringsIT {
    private static final Duration HANG = Duration.ofSeconds(60);

    private final String psql = LocalCluster.postgresPrograms().resolve("psql").toString();

    @Test
    void clients_leave_a_lost_host_and_skip_it_when_it_returns_but_cannot_rejoin(@TempDir Path directory)
            throws IOException, SQLException {
        try (NetworkedCluster cluster = NetworkedCluster.up()) {
            String first = cluster.awaitFirstAsPrimary();
            String uri = cluster.uri("libpq");
            String readers = cluster.ask("uri", "--driver=libpq", "--user=app", "--read-only");
            try (ExternalProgram waiting = ExternalProgram.start(
                            List.of(psql, "-Xc", "SELECT pg_sleep(600)", uri),
                            Map.of("PGPASSWORD", cluster.password),
                            directory);
                    InsertLoad load = InsertLoad.start(cluster.uri("jdbc") + "&password="
                            + URLEncoder.encode(cluster.password, StandardCharsets.UTF_8))) {
                cluster.awaitThat(
                        "psql waits",
                        HANG,
                        () -> cluster.sql(first, "SELECT wait_event FROM pg_stat_activity")
                                .contains("PgSleep"));

                cluster.network.unplug(first);
                long lost = System.nanoTime();
                cluster.sql(first, "SET synchronous_commit = local; CREATE TABLE discarded ()");

                assertThat(waiting.awaitExitCode(HANG)).as(waiting::describe).isEqualTo(2);
                awaitResult(cluster, uri, "SELECT pg_is_in_recovery()", "f");
                cluster.awaitThat(
                        "pgjdbc writes again",
                        HANG,
                        () -> !load.acknowledgements().begunAfter(lost).isEmpty());
            }

            cluster.network.blockPort(first, NetworkedCluster.POSTGRES, true);
            cluster.network.heal();

            awaitClosedPort(cluster, first);
            assertThat(cluster.sql(first, "SELECT to_regclass('discarded')")).isEqualTo("discarded");
            assertThat(query(cluster, uri, "SELECT pg_is_in_recovery()").checkedOutput())
                    .isEqualTo("f");
            assertThat(query(cluster, readers, "SELECT pg_is_in_recovery(), to_regclass('discarded')")
                            .checkedOutput())
                    .isEqualTo("t|");

            cluster.network.blockPort(first, NetworkedCluster.POSTGRES, false);
            awaitResult(
                    cluster,
                    readers,
                    "SELECT inet_server_addr(), to_regclass('discarded')",
                    cluster.network.address(first) + "|");
        }
    }

    /** The node is the only candidate of the second election, which needs its promise. */
    @Test
    void a_standby_without_a_tcp_port_reopens_it_to_serve_readers_and_to_be_promoted() throws IOException {
        try (NetworkedCluster cluster = NetworkedCluster.up()) {
            String first = cluster.awaitFirstAsPrimary();
            String second = "postgresql://app@" + cluster.network.address("n2");
            cluster.ask("member", "set", "n3", "--priority", "0");
            Path rules = cluster.node("n2").resolve("state/pg_hba.user.conf");
            String valid = Files.readString(rules);

            for (boolean isPromoted : List.of(false, true)) {
                Files.writeString(rules, "invalid rule\n");
                cluster.killPostmaster("n2");
                awaitClosedPort(cluster, "n2");
                if (isPromoted) {
                    cluster.awaitThat(
                            "n2 streams",
                            HANG,
                            () -> cluster.sql(
                                            first, "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")
                                    .equals("2"));
                    cluster.network.unplug(first);
                    cluster.await("n2 is promoted", HANG, now -> now.primary().equals(Optional.of("n2")));
                }
                Files.writeString(rules, valid);
                awaitResult(cluster, second, "SELECT pg_is_in_recovery()", isPromoted ? "f" : "t");
            }
        }
    }

    /** Partitions a crashed primary after it has released the lease, so that it starts its server but cannot rewind it. */
    static void killAndPartition(NetworkedCluster cluster, String primary) {
        long epoch = cluster.status().epoch();
        cluster.network.blockPort(primary, NetworkedCluster.POSTGRES, true);
        cluster.killPostmaster(primary);
        cluster.await("a later epoch", HANG, now -> now.epoch() > epoch);
        cluster.network.partitionFromNodes(primary);
        cluster.network.blockPort(primary, NetworkedCluster.POSTGRES, false);
        cluster.awaitThat(
                primary + " runs PostgreSQL",
                HANG,
                () -> cluster.shell(primary, "pg_isready || true").contains("accepting"));
    }

    private static void awaitClosedPort(NetworkedCluster cluster, String node) {
        cluster.awaitThat(
                node + " has no TCP port",
                HANG,
                () -> cluster.shell(node, "psql -XAtc \"SELECT current_setting('listen_addresses') = ''\" || true")
                        .equals("t"));
    }

    private void awaitResult(NetworkedCluster cluster, String uri, String query, String expected) {
        cluster.awaitThat(
                query + " returns " + expected,
                HANG,
                () -> query(cluster, uri, query).stdout().strip().equals(expected));
    }

    private ProgramRun query(NetworkedCluster cluster, String uri, String query) {
        return ProgramRun.of(Map.of("PGPASSWORD", cluster.password), HANG, List.of(psql, "-XAtc", query, uri));
    }
}
