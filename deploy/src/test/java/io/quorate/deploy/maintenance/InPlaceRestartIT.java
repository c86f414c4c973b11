package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ManualPgCtl;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that planned restarts of the primary keep its timeline and its unlogged tables. */
@Tag("slow")
@Tag("maintenance")
class InPlaceRestartIT {
    private static final int RESTARTS = 20;
    private static final String ROWS = "SELECT count(*) FROM cache";
    private static final String TIMELINE = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";

    @Tag("extended")
    @Test
    void twenty_restarts_keep_the_unlogged_rows_and_the_timeline_while_starts_by_hand_fail() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String primary = incident.primary();
            createUnloggedTable(cluster);
            String timeline = value(cluster, primary, TIMELINE);
            AtomicBoolean isOver = new AtomicBoolean();
            Path log = cluster.node(primary).resolve("log/loop.log");
            CompletableFuture<Void> starts =
                    CompletableFuture.runAsync(() -> startByHandUntil(isOver, ManualPgCtl.on(cluster, primary), log));
            try (InsertLoad load = incident.load()) {
                for (int i = 1; i <= RESTARTS; i++) {
                    ProgramRun restart = cluster.succeed("clusterctl", "restart", primary, "--in-place", "--yes");

                    assertThat(restart.output()).as("restart " + i).contains("unlogged tables are kept");
                    assertThat(value(cluster, primary, ROWS)).isEqualTo("1000");
                    assertThat(value(cluster, primary, TIMELINE)).isEqualTo(timeline);
                }
                incident.awaitRows("rows after the restarts", load);
                FaultMeasurement figure = incident.report("primary restarted twenty times", load, Duration.ZERO);
                assertThat(figure.epoch()).isEqualTo(incident.before().epoch());
            } finally {
                isOver.set(true);
                starts.join();
            }
            assertThat(Files.readString(log)).contains("quorate-start-lock").doesNotContain("database system is ready");
            assertThat(cluster.succeed("clusterctl", "events").stdout()).contains("its unlogged tables are kept");
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        }
    }

    @Test
    void a_single_node_keeps_its_unlogged_rows_through_a_reboot_pending_restarts_and_a_detach()
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(1))) {
            String node = cluster.names().get(0);
            createUnloggedTable(cluster);
            assertThat(cluster.stop(node).exitCode()).isZero();
            assertThat(ManualPgCtl.on(cluster, node).start().exitCode()).isNotZero();
            cluster.start(node);
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            assertThat(value(cluster, node, ROWS)).isEqualTo("1000");

            for (String connections : List.of("120", "60")) {
                cluster.succeed("clusterctl", "--timeout=60", "settings", "set", "max_connections=" + connections);
                assertThat(cluster.succeed("clusterctl", "restart", "--pending", "--dry-run")
                                .stdout())
                        .contains("keeps its timeline and its unlogged tables");
                cluster.succeed("clusterctl", "restart", "--pending", "--yes");
                assertThat(value(cluster, node, "SHOW max_connections")).isEqualTo(connections);
            }
            cluster.awaitThat(
                    "the cluster can be detached",
                    LocalCluster.STARTUP_TIMEOUT,
                    () -> cluster.run("clusterctl", "detach", "--dry-run").exitCode() == 0);

            cluster.succeed("clusterctl", "detach", "--yes");
            cluster.awaitThat(
                    "the agent has removed the fence and exited",
                    LocalCluster.STARTUP_TIMEOUT,
                    () -> Files.notExists(cluster.node(node).resolve("supervisor.pid")));

            ManualPgCtl standalone = ManualPgCtl.on(cluster, node);
            try {
                assertThat(standalone.start().exitCode()).isZero();
                assertThat(value(cluster, node, ROWS)).isEqualTo("1000");
            } finally {
                standalone.stop();
            }
        }
    }

    private static void startByHandUntil(AtomicBoolean isOver, ManualPgCtl byHand, Path log) {
        String data = byHand.data().toString();
        String options = "-c listen_addresses= -k " + byHand.folder();
        while (!isOver.get()) {
            ProgramRun start =
                    byHand.run(Map.of(), "pg_ctl", List.of("start", "-D", data, "-l", log.toString(), "-o", options));
            assertThat(start.exitCode()).as(start.output()).isNotZero();
            ProgramRun single = byHand.run(Map.of(), "postgres", List.of("--single", "-D", data, "postgres"));
            assertThat(single.exitCode()).as(single.output()).isNotZero();
        }
    }

    private static void createUnloggedTable(LocalCluster cluster) throws SQLException {
        try (Connection connection = DriverManager.getConnection(cluster.jdbcUrl());
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 1000) AS id");
        }
    }

    private static String value(LocalCluster cluster, String node, String query) throws SQLException {
        try (ServerProbe probe = cluster.probe(node)) {
            return String.valueOf(probe.value(query));
        }
    }
}
