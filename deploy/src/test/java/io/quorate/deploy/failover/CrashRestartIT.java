package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that crashes of PostgreSQL do not cost the cluster its standbys, and that a restart in place does not delay a failover indefinitely. */
@Tag("slow")
@Tag("failover")
class CrashRestartIT {
    private static final int CRASHES = 10;

    /** Ten crashes at this interval take 45 s. On a slow machine each crash waits until the primary accepts connections again. */
    private static final Duration BETWEEN_CRASHES = Duration.ofSeconds(5);

    private static final String CLONE = "action=\"CLONE\"";

    @Test
    void ten_backend_crashes_within_a_minute_cause_no_clone() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.ofData(3))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            List<AgentLog> logs = cluster.names().stream()
                    .map(name -> AgentLog.of(cluster.node(name)))
                    .toList();
            cluster.succeed(
                    "psql", "-c", "CREATE TABLE filler AS SELECT g, md5(g::text) FROM generate_series(1, 500000) g");
            try (InsertLoad load = incident.load()) {
                long start = System.nanoTime();
                for (int crash = 0; crash < CRASHES; crash++) {
                    incident.awaitDelay(BETWEEN_CRASHES.multipliedBy(crash).minusNanos(System.nanoTime() - start));
                    crashBackend(incident, load);
                }
                System.out.printf("%d backend crashes in %s%n", CRASHES, Duration.ofNanos(System.nanoTime() - start));
                System.out.println(incident.report("ten backend crashes", load, Duration.ZERO));
            }

            assertThat(logs.stream().flatMap(log -> log.since().stream()))
                    .noneMatch(line -> line.contains(CLONE))
                    .anyMatch(line -> line.contains("restart it in place"));
            assertThat(cluster.status().epoch())
                    .as("only the first crash causes a failover")
                    .isEqualTo(incident.before().epoch() + 1);
        }
    }

    @Test
    void with_a_witness_a_crashed_primary_restarts_in_place_and_is_replaced_when_the_restart_hangs()
            throws IOException, SQLException {
        Map<String, String> settings = Map.of("QUORATE_PRIMARY_CRASH_RESTART_TIMEOUT", "15s");
        try (LocalCluster cluster =
                LocalCluster.in(ClusterLocation.singleUse(3), ClusterShape.TWO_AND_A_WITNESS, settings)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            try (InsertLoad load = incident.load()) {
                crashBackend(incident, load);
                assertThat(cluster.awaitHealthy(Incident.STREAMS).epoch())
                        .isEqualTo(incident.before().epoch());
                assertThat(cluster.succeed("clusterctl", "events").stdout())
                        .contains("a failover would leave no healthy standby");

                incident.awaitDelay(Duration.ofSeconds(11));
                AgentLog log = AgentLog.of(cluster.node(incident.primary()));
                Path pipe = blockNextStart(cluster, incident.primary());
                cluster.killPostmaster(incident.primary());
                cluster.awaitThat("the restart is abandoned", Incident.WRITABLE, () -> log.contains("rule=\"N73\""));
                Files.delete(pipe);

                incident.awaitSuccessor(load);
                System.out.println(incident.report("restart in place hangs", load, Duration.ZERO));
            }
        }
    }

    /** Creates {@code backup_label} as a named pipe. PostgreSQL's startup process opens that file and waits for a writer. */
    private static Path blockNextStart(LocalCluster cluster, String node) {
        Path pipe = cluster.data(node).resolve("backup_label");
        ProgramRun run = ProgramRun.of(Map.of(), Incident.WRITABLE, List.of("mkfifo", "-m", "644", pipe.toString()));
        assertThat(run.exitCode()).as(run.output()).isZero();
        return pipe;
    }

    /** Kills a client backend on the current primary, and returns when the load has committed on a new connection. */
    private static void crashBackend(Incident incident, InsertLoad load) {
        LocalCluster cluster = incident.cluster();
        incident.awaitRows("the load commits before the crash", load);
        int sessions = load.sessions();
        cluster.awaitThat("a backend is killed", Incident.WRITABLE, () -> killOwnBackend(cluster));
        cluster.awaitThat("the load has reconnected", Incident.WRITABLE, () -> load.sessions() > sessions);
        incident.awaitRows("the load commits after the crash", load);
    }

    private static boolean killOwnBackend(LocalCluster cluster) {
        boolean isKilled = false;
        try (Connection connection = DriverManager.getConnection(cluster.jdbcUrl());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT pg_backend_pid()")) {
            isKilled = row.next() && NodeProcesses.signal("KILL", row.getLong(1));
        } catch (SQLException e) {
            System.out.println("connection to the primary failed: " + e.getMessage());
        }
        return isKilled;
    }
}
