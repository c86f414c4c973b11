package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests eager failover on real nodes. The lease is so long that no result can be caused by its expiry, even on a busy
 * machine.
 */
@Tag("slow")
@Tag("failover")
class EagerFailoverIT {
    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final ClusterShape SHAPE = new ClusterShape(3, false, Map.of(), true);

    private final MeasurementTable figures = new MeasurementTable();

    @AfterEach
    void print_the_measurements() {
        System.out.print(figures.text());
    }

    @Test
    void a_lost_host_is_replaced_before_its_lease_expires_and_streams_again() throws IOException, SQLException {
        try (LocalCluster cluster = createCluster()) {
            Incident incident = settled(cluster);
            try (InsertLoad load = incident.load()) {
                incident.awaitRows("rows", load);
                cluster.crash(incident.primary(), "host");
                incident.awaitSuccessor(load);
                Duration rejoin = incident.start(incident.primary());

                assertReplaced(incident, incident.report("host killed", load, rejoin));
            }
        }
    }

    @Test
    void a_primary_that_resumes_while_suspected_stays_primary_and_one_that_resumes_after_the_grant_becomes_a_standby()
            throws IOException, SQLException {
        try (LocalCluster cluster = createCluster()) {
            raiseFalseAlarm(settled(cluster));

            Incident incident = settled(cluster);
            try (InsertLoad load = incident.load();
                    InsertLoad pinnedLoad = InsertLoad.start(cluster.jdbcUrlOf(incident.primary(), LEASE))) {
                incident.awaitRows("rows", pinnedLoad);
                cluster.succeed("freeze", incident.primary(), "host");
                incident.awaitSuccessor(load);
                long thawed = System.nanoTime();
                cluster.succeed("thaw", incident.primary());
                Duration rejoin = incident.awaitStreaming(incident.primary(), thawed);

                assertReplaced(incident, incident.report("host frozen", List.of(load, pinnedLoad), rejoin));
            }
        }
    }

    /**
     * Causes a false suspicion. One standby cannot write its promise, so the suspicion stays open until the primary is
     * back.
     */
    private static void raiseFalseAlarm(Incident incident) throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        long postmaster = cluster.processes(incident.primary()).postmaster();
        String promising = incident.standbys().get(0);
        Path blocked = promise(cluster, incident.standbys().get(1));
        Files.deleteIfExists(blocked);
        Files.createDirectory(blocked);
        try (InsertLoad load = incident.load()) {
            incident.awaitRows("rows", load);
            cluster.succeed("freeze", incident.primary(), "host");
            Path promise = promise(cluster, promising);
            cluster.awaitThat(
                    promising + " has made a promise for the suspicion",
                    LEASE,
                    () -> Files.exists(promise) && Files.readString(promise).contains("renewals"));
            cluster.succeed("thaw", incident.primary());
            cluster.awaitThat(
                    promising + " follows again",
                    LEASE,
                    () -> cluster.run("clusterctl", "events")
                            .stdout()
                            .contains("a lease renewal has cleared the suspicion"));
            Files.delete(blocked);
            incident.awaitRows("rows after the false alarm", load);

            assertThat(incident.report("false alarm", load, Duration.ZERO).epoch())
                    .isEqualTo(incident.before().epoch());
            assertThat(cluster.processes(incident.primary()).postmaster()).isEqualTo(postmaster);
        }
    }

    private static Path promise(LocalCluster cluster, String node) {
        return cluster.node(node).resolve("state/postgres/promise");
    }

    private static LocalCluster createCluster() throws IOException {
        return LocalCluster.in(
                ClusterLocation.singleUse(SHAPE.nodes()),
                SHAPE,
                Map.of("QUORATE_LEASE_DURATION", LEASE.toSeconds() + "s"));
    }

    /**
     * Waits until the Raft leader is not on the primary's host, because losing that host would otherwise add a Raft
     * election.
     */
    private Incident settled(LocalCluster cluster) {
        cluster.await(
                "a standby coordinates",
                LocalCluster.STARTUP_TIMEOUT,
                now -> now.isHealthy(2) && !now.primary().equals(Optional.of(now.coordinator())));
        return Incident.in(cluster, figures);
    }

    private static void assertReplaced(Incident incident, FaultMeasurement figure) {
        assertThat(figure.epoch())
                .as("one epoch, also after the rejoin")
                .isEqualTo(incident.before().epoch() + 1);
        incident.assertLastReason("the primary " + incident.primary() + " was suspected of having failed");
        figure.assertGapBelow(LEASE.minusSeconds(5));
    }
}
