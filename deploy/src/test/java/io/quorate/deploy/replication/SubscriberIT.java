package io.quorate.deploy.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.LogicalSlots;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.Subscriber;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Changes the primary while a PostgreSQL server outside the cluster subscribes to a table. */
@Tag("slots")
class SubscriberIT {
    private static final String READ_FORGOTTEN = "SELECT count(*) FROM pg_logical_slot_peek_binary_changes("
            + "'forgotten', NULL, 1, 'proto_version', '1', 'publication_names', 'orders_pub')";

    /** The cluster always runs PostgreSQL 17, which {@code up} downloads if necessary. */
    @Test
    void a_lagging_subscriber_of_a_failover_slot_misses_no_row_after_a_failover() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of(LocalCluster.POSTGRESQL, "17"));
                InsertLoad load = Subscriber.publish(cluster);
                Subscriber subscriber = new Subscriber(cluster)) {
            // The subscriber may run an earlier version, which cannot create a failover slot.
            cluster.queryPrimary(
                    "SELECT pg_create_logical_replication_slot('orders_sub', 'pgoutput', failover => true)");
            subscriber.subscribe("WITH (create_slot = false)");
            new LogicalSlots(cluster).await("protected", "orders_sub");
            Incident incident = Incident.in(cluster, new MeasurementTable());
            subscriber.setEnabled(false);
            String isActive = "SELECT active FROM pg_replication_slots WHERE slot_name = 'orders_sub'";
            cluster.awaitThat(
                    "the subscriber has disconnected",
                    Subscriber.TIMEOUT,
                    () -> cluster.queryPrimary(isActive).equals("f"));
            int received = load.count();
            cluster.awaitThat("rows that the subscriber lacks", Incident.WRITABLE, () -> load.count() > received + 10);

            cluster.crash(incident.primary(), "host");
            incident.awaitSuccessor(load);
            subscriber.setEnabled(true);
            incident.start(incident.primary());

            subscriber.assertEqualsPrimary(load);
        }
    }

    /** Runs the installed PostgreSQL, so that the slot copies of versions before 17 stay covered. */
    @Tag("slow")
    @Test
    void switchovers_keep_a_protected_slot_and_report_the_loss_of_an_unprotected_one()
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, LocalCluster.INSTALLED_VERSION);
                InsertLoad load = Subscriber.publish(cluster);
                Subscriber subscriber = new Subscriber(cluster)) {
            LogicalSlots slots = new LogicalSlots(cluster);
            subscriber.subscribe("");
            cluster.queryPrimary("SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')");
            cluster.queryPrimary(READ_FORGOTTEN);
            String firstPort = cluster.queryPrimary("SHOW port");
            awaitProblem(cluster, "slot_unprotected", "orders_sub");
            awaitProblem(cluster, "slot_unprotected", "forgotten");

            cluster.succeed("clusterctl", "slot", "protect", "orders_sub", "--yes");
            assertThat(slots.namesIn("protected")).containsExactly("orders_sub");

            assertThat(cluster.succeed("clusterctl", "switchover", "--yes", "--accept-slot-loss")
                            .output())
                    .contains("forgotten");
            assertForgottenIsLost(cluster);

            String start = cluster.queryPrimary("SELECT pg_current_wal_lsn()");
            int switchovers = LogicalSlots.SWITCHOVERS;
            slots.switchOver(switchovers, "--accept-slot-loss");
            // The first primary still has the unprotected slot, and the command chooses its targets freely.
            if (cluster.queryPrimary("SHOW port").equals(firstPort)) {
                slots.switchOver(1, "--accept-slot-loss");
                switchovers++;
            }

            Incident.in(cluster, new MeasurementTable()).awaitRows("rows after the switchovers", load);
            subscriber.assertEqualsPrimary(load);
            // With archive_mode = on, each shutdown ends a segment of 16 MB. A promotion that skips WAL adds another.
            long limit = switchovers * (16L << 20) + LogicalSlots.SWITCHOVERS * (8L << 20);
            assertThat(cluster.queryPrimary("SELECT pg_current_wal_lsn() - '" + start + "' < " + limit))
                    .as("switchovers skip no WAL")
                    .isEqualTo("t");
            slots.await("protected", "orders_sub");
            assertForgottenIsLost(cluster);

            cluster.queryPrimary("SELECT pg_drop_replication_slot('forgotten')");
            cluster.await(
                    "no lost slot is reported",
                    Subscriber.TIMEOUT,
                    now -> now.isHealthy(2) && !now.hasProblem("slot_data_lost", ""));
        }
    }

    private static void assertForgottenIsLost(LocalCluster cluster) {
        awaitProblem(cluster, "slot_data_lost", "forgotten");
        new LogicalSlots(cluster).await("lost", "forgotten");
        assertThat(cluster.run("psql", "PRIMARY", "-c", READ_FORGOTTEN).stderr())
                .contains("cannot use physical replication slot for logical decoding");
    }

    private static void awaitProblem(LocalCluster cluster, String code, String slot) {
        cluster.await(
                "the status reports " + code + " for " + slot, Subscriber.TIMEOUT, now -> now.hasProblem(code, slot));
    }
}
