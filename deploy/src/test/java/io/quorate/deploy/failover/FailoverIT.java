package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.NodeFactsReader;
import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SharedCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests what happens to writes when a component of the primary fails, and to the old primary when that component is
 * back.
 *
 * <p>The limits on the write outage are loose enough for a busy machine. On an idle machine the outage is under 1 s if
 * no lease has to expire, and slightly longer than the lease duration otherwise. The table at the end of the run shows
 * the measurements.
 */
@ExtendWith(SharedCluster.class)
@Tag("failover")
@Tag("versions")
class FailoverIT {
    /** The default of {@code lease.duration}, which the files written by {@code up} use. */
    private static final Duration LEASE = Duration.ofSeconds(6);
    /**
     * Allows, on a busy machine, for a Raft leader election, choosing and promoting a primary, and clients with a
     * connection timeout of 1 s.
     */
    private static final Duration AFTER_EXPIRY = LEASE.plusSeconds(15);
    /**
     * The limit when the holder releases the lease, so that nothing has to expire. On a busy machine the history is
     * better evidence of that than the length of the outage.
     */
    private static final Duration AFTER_RELEASE = Duration.ofSeconds(10);

    private static final Duration REJOIN = Duration.ofSeconds(30);

    @Tag("slow")
    @Test
    void a_primary_whose_postgresql_is_killed_is_replaced_and_streams_again(Incident incident) throws SQLException {
        try (InsertLoad load = incident.load()) {
            incident.cluster().crash(incident.primary(), "postgres");
            long crash = System.nanoTime();
            incident.awaitSuccessor(load);
            Duration rejoin = incident.awaitStreaming(incident.primary(), crash);
            assertReplaced(incident, incident.report("PostgreSQL killed", load, rejoin), AFTER_RELEASE);
            incident.assertLastReason(incident.primary() + " released the lease");
        }
    }

    /** A busy session does not notice that its postmaster has exited until its statement finishes. */
    @Tag("slow")
    @Test
    void a_session_that_outlives_the_postmaster_does_not_delay_the_failover(Incident incident) throws Exception {
        LocalCluster cluster = incident.cluster();
        AgentLog log = AgentLog.of(cluster.node(incident.primary()));
        try (InsertLoad load = incident.load();
                Connection session = DriverManager.getConnection(cluster.jdbcUrlOf(incident.primary(), REJOIN));
                Statement statement = session.createStatement()) {
            FutureTask<Boolean> busy = new FutureTask<>(() -> statement.execute(
                    "DO $$ BEGIN RAISE LOG 'busy'; WHILE clock_timestamp() < now() + '30 s' LOOP END LOOP; END $$"));
            new Thread(busy, "busy-session").start();
            Path serverLog = cluster.node(incident.primary()).resolve("state/postgres/log/postgresql.log");
            cluster.awaitThat(
                    "the session is busy",
                    REJOIN,
                    () -> Files.readString(serverLog).contains("LOG:  busy"));

            cluster.killPostmaster(incident.primary());

            incident.awaitSuccessor(load);
            assertThat(Duration.between(
                            log.timeOf("the postmaster has exited").orElseThrow(),
                            log.timeOf("rule=\"N03\"").orElseThrow()))
                    .as("the session was killed as an orphan, before the server could count as hung")
                    .isLessThan(NodeFactsReader.MAX_SILENCE);
            assertReplaced(incident, incident.report("postmaster killed", load, Duration.ZERO), AFTER_RELEASE);
        }
    }

    @Tag("quick")
    @Test
    void a_primary_whose_host_is_killed_is_replaced_and_streams_again_after_its_start(Incident incident)
            throws SQLException {
        try (InsertLoad load = incident.load()) {
            incident.cluster().crash(incident.primary(), "host");
            incident.awaitSuccessor(load);
            Duration rejoin = incident.start(incident.primary());
            assertReplaced(incident, incident.report("host killed", load, rejoin), AFTER_EXPIRY);
            incident.assertLastReason("the lease of " + incident.primary() + " expired");
        }
    }

    @Tag("quick")
    @Test
    void a_switchover_moves_the_primary_by_one_epoch_and_loses_no_row(Incident incident) throws SQLException {
        try (InsertLoad load = incident.load()) {
            long start = System.nanoTime();
            ProgramRun run = incident.cluster().run("clusterctl", "switchover", "--yes");
            assertThat(run.exitCode()).as(run.output()).isZero();
            incident.awaitSuccessor(load);
            Duration rejoin = incident.awaitStreaming(incident.primary(), start);
            FaultMeasurement figure = incident.report("switchover", load, rejoin);
            assertReplaced(incident, figure, AFTER_RELEASE);
            incident.assertLastReason("switchover from " + incident.primary());
        }
    }

    @Test
    void a_dry_run_or_a_switchover_to_an_unknown_node_changes_nothing(Incident incident) {
        LocalCluster cluster = incident.cluster();
        ProgramRun wrong = cluster.run("clusterctl", "switchover", "--to", "nosuch", "--yes");
        assertThat(wrong.exitCode()).as(wrong.output()).isEqualTo(2);
        assertThat(wrong.stderr()).contains("nosuch").doesNotContain("Exception");
        String target = incident.standbys().get(0);
        ProgramRun dryRun = cluster.run("clusterctl", "switchover", "--to", target, "--dry-run");
        assertThat(dryRun.exitCode()).as(dryRun.output()).isZero();
        ClusterStatus after = cluster.awaitHealthy(Incident.STREAMS);
        assertThat(after.primary()).contains(incident.primary());
        assertThat(after.epoch()).isEqualTo(incident.before().epoch());
    }

    private static void assertReplaced(Incident incident, FaultMeasurement figure, Duration longestGap) {
        assertThat(figure.epoch())
                .as("one epoch, also after the rejoin")
                .isEqualTo(incident.before().epoch() + 1);
        figure.assertGapBelow(longestGap);
        figure.assertRejoinedWithin(REJOIN);
    }
}
