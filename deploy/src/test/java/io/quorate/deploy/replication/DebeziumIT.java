package io.quorate.deploy.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ExternalProgram;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.LogicalSlots;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.Routes;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.Subscriber;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes the primary while Debezium and a subscriber read from failover slots, without any slot command. */
@Tag("slow")
@Tag("slots")
@Tag("extended")
@Requires(tools = "haproxy")
class DebeziumIT {
    private static final int FAILOVERS = Integer.getInteger("logical.failovers", 4);

    /** Long enough for consumers to receive rows, and too short for the standbys to leave the synchronous set. */
    private static final Duration STALL = Duration.ofMillis(1500);

    private static final Duration BETWEEN_ROWS = Duration.ofMillis(10);

    /** The rows that were committed only locally during a stall. Their IDs are negative, unlike those of the load. */
    private final Set<Long> localRows = new HashSet<>();

    @Test
    @Requires(minPostgres = 17)
    void debezium_and_a_subscriber_get_every_committed_row_and_no_discarded_row(@TempDir Path folder)
            throws IOException, SQLException {
        int port = FreePorts.next();
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.ofData(3));
                InsertLoad load = Subscriber.publish(cluster);
                Subscriber subscriber = new Subscriber(cluster);
                ExternalProgram haproxy = startHaproxy(cluster, port, folder);
                DebeziumConsumer debezium = new DebeziumConsumer(port, folder)) {
            LogicalSlots slots = new LogicalSlots(cluster);
            subscriber.subscribe("WITH (failover = true)");
            awaitStreaming(cluster, debezium, load);
            slots.await("protected", "orders_sub", "debezium");

            slots.switchOver(LogicalSlots.SWITCHOVERS);

            for (int number = 1; number <= FAILOVERS; number++) {
                Incident incident = Incident.in(cluster, new MeasurementTable());
                awaitStreaming(cluster, debezium, load);
                slots.await("protected", "orders_sub", "debezium");
                if (number % 2 == 1) {
                    stallReplication(cluster);
                }
                cluster.crash(incident.primary(), "host");
                incident.awaitSuccessor(load);
                incident.start(incident.primary());
                System.out.printf("failover %d of %d: %s%n", number, FAILOVERS, debezium.describe());
            }

            Set<Long> committed = subscriber.assertEqualsPrimary(load);
            Subscriber.assertReceives(
                    "Debezium", committed, debezium::ids, () -> haproxy.describe() + cluster.describe());
            System.out.printf("%d rows were discarded. %s%n", localRows.size(), debezium.describe());
            assertThat(localRows).as("the rows of the stalls").noneMatch(committed::contains);
        }
    }

    /** Starts HAProxy and waits until it leads to the primary, because Debezium does not retry its first connection. */
    private static ExternalProgram startHaproxy(LocalCluster cluster, int port, Path folder) throws IOException {
        ExternalProgram haproxy = ExternalProgram.start(
                "haproxy",
                folder,
                List.of(
                        "-db",
                        "-f",
                        Routes.configureHaproxy(cluster, folder, port, FreePorts.next())
                                .toString()));
        try (ServerProbe probe = new ServerProbe(cluster.jdbcUrlAt(port, Subscriber.TIMEOUT))) {
            Waiting.until("HAProxy leads to the primary", Subscriber.TIMEOUT, probe::isWritable, haproxy::describe);
            return haproxy;
        } catch (RuntimeException | Error e) {
            haproxy.close();
            throw e;
        }
    }

    /** Waits until both consumers are connected and Debezium is current, so that they could get ahead in a stall. */
    private static void awaitStreaming(LocalCluster cluster, DebeziumConsumer debezium, InsertLoad load) {
        Set<Long> acknowledged = load.acknowledgements().ids();
        cluster.awaitThat(
                "Debezium has all acknowledged rows",
                Subscriber.TIMEOUT,
                () -> debezium.ids().containsAll(acknowledged));
        String query = "SELECT count(*) FROM pg_replication_slots WHERE slot_type = 'logical' AND active";
        cluster.awaitThat(
                "both consumers are connected",
                Subscriber.TIMEOUT,
                () -> cluster.queryPrimary(query).equals("2"));
    }

    /**
     * Suspends the WAL senders of the standbys, and commits rows that only the primary has. Suspended WAL receivers
     * would still find these rows in their socket buffers after the crash.
     */
    private void stallReplication(LocalCluster cluster) throws SQLException {
        List<Long> senders = cluster.queryPrimary(
                        "SELECT active_pid FROM pg_replication_slots WHERE slot_type = 'physical' AND active")
                .lines()
                .map(Long::valueOf)
                .toList();
        assertThat(senders).as("the WAL senders of the standbys").hasSize(2);
        try (Connection connection = DriverManager.getConnection(cluster.jdbcUrl());
                Statement statement = connection.createStatement()) {
            statement.execute("SET synchronous_commit = local");
            assertThat(senders).allMatch(pid -> NodeProcesses.signal("STOP", pid));
            long end = System.nanoTime() + STALL.toNanos();
            do {
                long id = -1L - localRows.size();
                statement.execute("INSERT INTO " + Subscriber.TABLE + " VALUES (" + id + ")");
                localRows.add(id);
                LockSupport.parkNanos(BETWEEN_ROWS.toNanos());
            } while (System.nanoTime() - end < 0);
        }
    }
}
