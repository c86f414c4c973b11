package io.quorate.deploy.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a node whose clock is wrong by a year works like any other. No date in a certificate or in the Raft log
 * excludes it.
 */
@Tag("slow")
@Tag("fencing")
@Requires(tools = "libfaketime")
class FalseClockIT {
    private static final long MOST_OF_A_YEAR = Duration.ofDays(360).toSeconds();

    @ParameterizedTest
    @ValueSource(strings = {"-365d", "+365d"})
    void a_node_that_starts_with_a_skewed_clock_streams_votes_and_becomes_primary(String error)
            throws IOException, SQLException {
        SkewedClock clock = new SkewedClock(error);
        MeasurementTable figures = new MeasurementTable();
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            String node = Incident.in(cluster, figures).standbys().get(0);
            cluster.crash(node, "host");
            restart(cluster, clock, node);
            assertThat(cluster.run("clusterctl", "check").stdout())
                    .as("the clock check of its agent")
                    .containsPattern(node + " +clock +CRITICAL");

            Incident loss = Incident.in(cluster, figures);
            try (InsertLoad load = loss.load()) {
                // Two nodes remain, so a leader needs the votes of both.
                cluster.crash(loss.primary(), "host");
                loss.awaitSuccessor(load);
                loss.report("host killed, clock of " + node + " " + error, load, loss.start(loss.primary()));
            }
            if (!cluster.awaitHealthy(Incident.STREAMS).primary().orElseThrow().equals(node)) {
                cluster.succeed("clusterctl", "switchover", "--to", node, "--yes");
            }

            Incident end = Incident.in(cluster, figures);
            assertThat(end.primary()).isEqualTo(node);
            try (InsertLoad load = end.load()) {
                end.awaitRows("rows on the node with the skewed clock", load);
                cluster.crash(node, "host");
                end.awaitSuccessor(load);
                end.report("host killed, its clock " + error, load, restart(cluster, clock, node));
            }
        }
        System.out.print(figures.text());
    }

    /** Restarts the node with the skewed clock and returns the time until it streams. */
    private static Duration restart(LocalCluster cluster, SkewedClock clock, String node) throws SQLException {
        // The last report of the node stays valid for two seconds after it went down.
        cluster.await(node + " is no longer reported as a standby", Incident.STREAMS, now -> !now.isStreaming(node));
        long start = System.nanoTime();
        clock.start(cluster, node);
        cluster.await(node + " streams", Incident.STREAMS, now -> now.isStreaming(node));
        Duration rejoin = Duration.ofNanos(System.nanoTime() - start);
        try (ServerProbe probe = cluster.probe(node)) {
            String now = String.valueOf(probe.value("SELECT extract(epoch FROM clock_timestamp())::bigint"));
            assertThat(Math.abs(Long.parseLong(now) - System.currentTimeMillis() / 1000))
                    .as("error of the clock of " + node + ", in seconds")
                    .isGreaterThan(MOST_OF_A_YEAR);
        }
        return rejoin;
    }
}
