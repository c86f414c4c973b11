package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.deploy.harness.Succession;
import io.quorate.deploy.harness.WritableWatch;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests two data nodes and a witness. If any one of the three is lost, the other two continue, and a single node never
 * does.
 */
@Tag("failover")
@Tag("slow")
class WitnessIT {
    @RegisterExtension
    static final SharedCluster CLUSTER = SharedCluster.forThisClass(ClusterShape.TWO_AND_A_WITNESS);

    private static final String WITNESS =
            ClusterShape.TWO_AND_A_WITNESS.witness().orElseThrow();

    /** As in FailoverIT, this is the lease of 6 s plus a margin for a busy machine. */
    private static final Duration AFTER_EXPIRY = Duration.ofSeconds(6).plusSeconds(15);
    /** The time until a primary continues without its standby. This needs a Raft log entry, not a lease expiry. */
    private static final Duration UNTIL_ALONE = Duration.ofSeconds(10);
    /**
     * Longer than the lease, a Raft election and the choice of a candidate together. A node that is not primary by then
     * was not eligible.
     */
    private static final Duration NO_PROMOTION_WAIT = Duration.ofSeconds(10);

    @Test
    void a_lost_primary_is_replaced_when_the_witness_coordinates(Incident whole) throws SQLException {
        losePrimary(true, whole);
    }

    @Test
    void a_lost_primary_is_replaced_when_the_standby_coordinates(Incident whole) throws SQLException {
        losePrimary(false, whole);
    }

    private static void losePrimary(boolean isWitnessCoordinator, Incident whole) throws SQLException {
        Incident incident = coordinatedBy(whole, isWitnessCoordinator);
        LocalCluster cluster = incident.cluster();
        AgentLog witness = AgentLog.of(cluster.node(WITNESS));
        try (InsertLoad load = incident.load()) {
            cluster.crash(incident.primary(), "host");
            Succession seen = incident.awaitSuccessor(load);
            assertThat(seen.successorName()).isEqualTo(standby(incident));
            ClusterStatus alone = awaitAlone(cluster);
            assertThat(alone.primary()).contains(standby(incident));
            Duration rejoin = incident.start(incident.primary());
            FaultMeasurement figure = report(incident, "host killed, " + seen.text(), load, rejoin);
            assertThat(figure.epoch()).isEqualTo(incident.before().epoch() + 1);
            figure.assertGapBelow(AFTER_EXPIRY);
            incident.assertLastReason("the lease of " + incident.primary() + " expired");
            assertThat(witness.contains("GrantLease["))
                    .as("the witness granted it")
                    .isEqualTo(isWitnessCoordinator);
        }
    }

    @Test
    void the_primary_continues_without_either_the_witness_or_the_standby(Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        try (InsertLoad load = incident.load()) {
            cluster.crash(WITNESS, "host");
            ClusterStatus degraded = cluster.await(
                    "the other nodes have a coordinator and report the witness as unreachable",
                    Incident.WRITABLE,
                    now -> now.isQuorum() && now.state(WITNESS).equals("unreachable"));
            assertThat(degraded.problemsOf(WITNESS))
                    .anyMatch(problem -> problem.startsWith("the agent has not reported"));
            // A client without a class archive can need more than the default timeout on a slow machine.
            assertThat(cluster.run("clusterctl", "--timeout=30s", "status").exitCode())
                    .isEqualTo(5);
            incident.awaitRows("rows without the witness", load);
            cluster.start(WITNESS);
            cluster.awaitHealthy(Incident.STREAMS);

            // This change needs a majority, and only two of the three nodes are left, so the witness has voted.
            cluster.crash(standby(incident), "host");
            awaitAlone(cluster);
            incident.awaitRows("rows of the primary alone", load);
            Duration rejoin = incident.start(standby(incident));
            FaultMeasurement figure = report(incident, "witness killed, then standby", load, rejoin);
            assertThat(figure.epoch())
                    .as("no failover")
                    .isEqualTo(incident.before().epoch());
            figure.assertGapBelow(UNTIL_ALONE);
        }
    }

    @Test
    void a_witness_cannot_be_made_the_primary(Incident incident) {
        LocalCluster cluster = incident.cluster();
        for (String command : List.of("switchover", "failover")) {
            ProgramRun run = cluster.run("clusterctl", command, "--to", WITNESS, "--yes");
            assertThat(run.exitCode()).as(run.output()).isEqualTo(1);
            assertThat(run.stderr()).contains("refused: ", WITNESS + " is a witness and does not run PostgreSQL");
        }
        ClusterStatus after = cluster.awaitHealthy(Incident.STREAMS);
        assertThat(after.primary()).contains(incident.primary());
        assertThat(after.epoch()).isEqualTo(incident.before().epoch());
        assertNeverPrimary(WITNESS, incident);
    }

    @Test
    void a_standby_that_is_left_alone_promotes_nothing_until_the_witness_is_back(Incident incident)
            throws SQLException {
        LocalCluster cluster = incident.cluster();
        try (InsertLoad load = incident.load()) {
            cluster.crashHosts(List.of(incident.primary(), WITNESS));
            try (WritableWatch watch = WritableWatch.on(cluster)) {
                incident.awaitDelay(NO_PROMOTION_WAIT);
                assertThat(watch.count())
                        .as("answers of a writable server without a majority")
                        .isZero();
            }
            ClusterStatus minority = cluster.status();
            assertThat(minority.isQuorum()).isFalse();
            assertThat(minority.role(standby(incident))).isEqualTo("standby");
            cluster.start(WITNESS);
            Succession seen = incident.awaitSuccessor(load);
            assertThat(seen.successorName()).isEqualTo(standby(incident));
            Duration rejoin = incident.start(incident.primary());
            report(incident, "primary and witness killed, " + seen.text() + " from its return", load, rejoin);
        }
    }

    @Test
    void a_standby_that_missed_what_the_primary_acknowledged_alone_is_not_promoted(Incident incident)
            throws SQLException {
        LocalCluster cluster = incident.cluster();
        try (InsertLoad load = incident.load()) {
            cluster.crash(standby(incident), "host");
            awaitAlone(cluster);
            incident.awaitRows("rows of the primary alone", load);
            cluster.crash(incident.primary(), "host");
            cluster.start(standby(incident));
            cluster.await("two of three, and no primary", Incident.WRITABLE, WitnessIT::hasQuorumAndNoPrimary);
            assertThat(cluster.isWithin(
                            NO_PROMOTION_WAIT,
                            now -> now.epoch() > incident.before().epoch()))
                    .as("a node becomes primary without the acknowledged rows")
                    .isFalse();
            cluster.start(incident.primary());
            incident.awaitRows("rows of the node that has all the data", load);
            report(incident, "primary lost alone, its standby back first", load, Duration.ZERO);
        }
    }

    /**
     * Makes the witness or the standby the coordinator by killing the agent that coordinates instead. If the primary
     * wins the election, it transfers leadership to the witness once all nodes are back. For a standby to coordinate, a
     * switchover makes that primary a standby.
     */
    private static Incident coordinatedBy(Incident incident, boolean isWitness) {
        LocalCluster cluster = incident.cluster();
        String third = isWitness ? standby(incident) : WITNESS;
        if (!incident.before().coordinator().equals(isWitness ? WITNESS : standby(incident))) {
            cluster.crash(third, "agent");
            ClusterStatus elected = cluster.await(
                    "another coordinator than " + third,
                    Incident.WRITABLE,
                    now -> now.isQuorum()
                            && !now.coordinator().equals(third)
                            && cluster.names().contains(now.coordinator()));
            if (!isWitness && elected.coordinator().equals(incident.primary())) {
                cluster.succeed("clusterctl", "switchover", "--yes");
            }
            cluster.start(third);
        }
        cluster.await(
                (isWitness ? "the witness" : "the standby") + " coordinates",
                Incident.STREAMS,
                now -> now.isQuorum()
                        && now.primary()
                                .filter(name -> !name.equals(now.coordinator()))
                                .isPresent()
                        && now.coordinator().equals(WITNESS) == isWitness);
        Incident again = Incident.in(cluster, incident.figures());
        assertThat(again.before().coordinator()).isEqualTo(isWitness ? WITNESS : standby(again));
        return again;
    }

    private static String standby(Incident incident) {
        return incident.standbys().get(0);
    }

    private static ClusterStatus awaitAlone(LocalCluster cluster) {
        return cluster.await(
                "alone",
                Incident.WRITABLE,
                now -> now.isQuorum() && now.established().filter(List::isEmpty).isPresent());
    }

    private static boolean hasQuorumAndNoPrimary(ClusterStatus now) {
        return now.isQuorum() && now.primary().isEmpty();
    }

    private static FaultMeasurement report(Incident incident, String fault, InsertLoad load, Duration rejoin)
            throws SQLException {
        FaultMeasurement figure = incident.report(fault, load, rejoin);
        assertNeverPrimary(WITNESS, incident);
        return figure;
    }

    private static void assertNeverPrimary(String node, Incident incident) {
        assertThat(incident.promotions())
                .noneMatch(promotion -> promotion.path("holder").asText().equals(node));
    }
}
