package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.common.ProblemCode;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Makes every login to one server fail, and judges the outcome with the application's connection string. */
@Tag("slow")
@Tag("degradation")
class FailingLoginsIT {
    private static final Duration TIMEOUT = LocalCluster.STARTUP_TIMEOUT;
    private static final Duration PROMISED = Duration.ofSeconds(30);

    private LocalCluster cluster;
    private ClusterStatus before;
    private String primary;

    @BeforeEach
    void start() throws IOException, SQLException {
        cluster = LocalCluster.up(3, Map.of());
        before = cluster.awaitHealthy(TIMEOUT);
        primary = before.primary().orElseThrow();
        execute("CREATE TABLE t AS SELECT 1 AS i");
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void removed_shared_memory_causes_a_failover_and_soon_afterwards_a_restart_in_place() throws SQLException {
        removeSharedMemory(primary);
        awaitWrite("a failover", PROMISED);
        ClusterStatus replaced = cluster.awaitHealthy(TIMEOUT);
        String second = replaced.primary().orElseThrow();
        assertThat(second).isNotEqualTo(primary);

        execute("CREATE UNLOGGED TABLE scratch AS SELECT 1 AS i");
        removeSharedMemory(second);
        awaitWrite("a restart in place", PROMISED);
        assertThat(cluster.awaitHealthy(TIMEOUT).epoch()).isEqualTo(replaced.epoch());
        assertThat(rows("t")).isEqualTo(3);
        assertThat(rows("scratch")).isEqualTo(1);

        // The agent does not act again within 10 minutes, so this is left to the operator.
        removeSharedMemory(second);
        assertCritical(second, ProblemCode.SHARED_MEMORY_LOST, "RemoveIPC");
        cluster.succeed("clusterctl", "switchover", "--yes", "--accept-unlogged-loss");
        awaitWrite("a switchover", PROMISED);
        cluster.awaitHealthy(TIMEOUT);
    }

    @Test
    void a_standby_without_shared_memory_is_restarted_and_an_operator_can_restart_it_again() {
        String standby = cluster.dataNamesExcept(primary).get(0);
        removeSharedMemory(standby);
        Awaitility.await()
                .atMost(PROMISED)
                .ignoreExceptions()
                .untilAsserted(() -> connectTo(standby).close());
        cluster.awaitHealthy(TIMEOUT);

        removeSharedMemory(standby);
        cluster.await("the cause", PROMISED, now -> now.hasProblemOf(standby, ProblemCode.SHARED_MEMORY_LOST));
        cluster.succeed("clusterctl", "restart", standby, "--yes");
        assertThat(cluster.awaitHealthy(TIMEOUT).epoch()).isEqualTo(before.epoch());
    }

    @Test
    void a_primary_without_its_relation_map_is_replaced_and_can_be_rebuilt() throws IOException, SQLException {
        Files.delete(cluster.data(primary).resolve("global/pg_filenode.map"));
        awaitWrite("a failover", PROMISED);
        cluster.await("the cause", TIMEOUT, now -> now.hasProblemOf(primary, ProblemCode.CATALOG_UNREADABLE));

        cluster.succeed("clusterctl", "reinit", primary, "--yes");
        cluster.awaitHealthy(TIMEOUT);
        assertThat(rows("t")).isEqualTo(2);
    }

    @Test
    void a_connection_storm_that_reaches_the_process_limit_is_named_and_ends_no_session() throws SQLException {
        List<Connection> sessions = new ArrayList<>();
        try {
            for (String node : cluster.names()) {
                for (int i = 0; i < 5; i++) {
                    sessions.add(connectTo(node));
                }
            }
            List<String> limited =
                    List.of(primary, cluster.dataNamesExcept(primary).get(0));
            limited.forEach(node -> cluster.processes(node).limitProcesses(true));
            assertCritical(primary, ProblemCode.RESOURCES_EXHAUSTED, "TasksMax");
            Awaitility.await()
                    .during(Duration.ofSeconds(35))
                    .atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(20))
                    .untilAsserted(() -> limited.forEach(node ->
                            assertThatThrownBy(() -> connectTo(node).close()).isInstanceOf(SQLException.class)));
            for (Connection session : sessions) {
                assertThat(session.isValid(10)).isTrue();
            }
            try (Statement statement =
                    sessions.get(5 * cluster.names().indexOf(primary)).createStatement()) {
                assertThat(statement.executeUpdate("INSERT INTO t VALUES (1)")).isEqualTo(1);
            }

            limited.forEach(node -> cluster.processes(node).limitProcesses(false));
            awaitWrite("the end of the limit", PROMISED);
            cluster.succeed("clusterctl", "wait", "--for", "healthy");
            assertThat(cluster.status().epoch()).isEqualTo(before.epoch());
        } finally {
            for (Connection session : sessions) {
                session.close();
            }
        }
    }

    private void assertCritical(String node, ProblemCode code, String hint) {
        cluster.await("the cause", PROMISED, now -> now.hasProblemOf(node, code));
        ProgramRun check = cluster.run("clusterctl", "check", "--nagios", "primary");
        assertThat(check.exitCode()).as(check.output()).isEqualTo(2);
        assertThat(check.output()).contains(code.summary());
        ProgramRun status = cluster.run("clusterctl", "status");
        assertThat(status.exitCode()).isNotZero();
        assertThat(status.output()).contains(hint).doesNotContain("max_connections");
        assertThat(cluster.run("clusterctl", "wait", "--for", "healthy", "--timeout", "2s")
                        .exitCode())
                .isEqualTo(6);
    }

    private void removeSharedMemory(String node) {
        cluster.processes(node).removeSharedMemory();
        assertThatThrownBy(() -> connectTo(node).close()).hasMessageContaining("shared memory segment");
    }

    private void awaitWrite(String after, Duration limit) {
        long start = System.nanoTime();
        Awaitility.await()
                .atMost(limit)
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptions()
                .untilAsserted(() -> execute("INSERT INTO t VALUES (1)"));
        System.out.println("writes resumed with " + after + " after "
                + Duration.ofNanos(System.nanoTime() - start).toMillis() + " ms");
    }

    private Connection connectTo(String node) throws SQLException {
        return DriverManager.getConnection(cluster.jdbcUrlOf(node, Duration.ofSeconds(10)));
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(cluster.jdbcUrl());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private long rows(String table) throws SQLException {
        try (Connection connection = DriverManager.getConnection(cluster.jdbcUrl());
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("SELECT count(*) FROM " + table)) {
            assertThat(result.next()).isTrue();
            return result.getLong(1);
        }
    }
}
