package io.quorate.deploy.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.FinishedRounds;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.Loads;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.Rounds;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.deploy.harness.Succession;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Tests processes that are suspended and later resume with stale state: the primary's agent, its whole host, or all
 * nodes except the primary.
 */
@Tag("endurance")
@ExtendWith(SharedCluster.class)
@Tag("fencing")
class FreezeIT {
    private static final Duration LEASE = Duration.ofSeconds(6);
    private static final Duration TWO_AND_A_HALF_LEASES = Duration.ofSeconds(15);
    /** This freeze duration is used once in a long run. */
    private static final Duration LONG = Duration.ofSeconds(90);

    private static final int CLIENTS = 3;

    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void postgresql_whose_agent_is_frozen_is_gone_before_another_node_is_writable(int round, Incident incident)
            throws SQLException {
        LocalCluster cluster = incident.cluster();
        Duration phase = Rounds.randomDuration(Rounds.randomFor(round), Duration.ZERO, LEASE);
        boolean isLong = round == 1 && FinishedRounds.areKept();
        try (InsertLoad load = incident.load();
                Loads old = incident.loadsOnPrimary(1)) {
            incident.awaitDelay(phase);
            long frozen = System.nanoTime();
            cluster.succeed("freeze", incident.primary(), "agent");
            Succession seen = incident.awaitSuccessor(load);
            seen.assertOneAfterTheOther();
            incident.awaitDelay(remaining(isLong ? LONG : TWO_AND_A_HALF_LEASES, frozen));
            long thaw = System.nanoTime();
            cluster.succeed("thaw", incident.primary());
            Duration rejoin = incident.awaitStreaming(incident.primary(), thaw);
            FaultMeasurement figure =
                    incident.report("agent frozen, " + round + " (" + seen.text() + ")", old.with(load), rejoin);
            assertThat(figure.epoch()).isEqualTo(incident.before().epoch() + 1);
        }
    }

    @Tag("slow")
    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void a_host_that_was_frozen_acknowledges_nothing_that_was_begun_after_another_epoch_had(
            int round, Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        Random draws = Rounds.randomFor(round);
        Duration phase = Rounds.randomDuration(draws, Duration.ZERO, LEASE);
        Duration freeze = Rounds.randomDuration(draws, LEASE.plusSeconds(3), LEASE.multipliedBy(3));
        try (InsertLoad load = incident.load();
                Loads old = incident.loadsOnPrimary(CLIENTS)) {
            incident.awaitDelay(phase);
            long frozen = System.nanoTime();
            cluster.succeed("freeze", incident.primary(), "host");
            Succession seen = incident.awaitSuccessor(load);
            incident.awaitDelay(remaining(freeze, frozen));
            long thaw = System.nanoTime();
            cluster.succeed("thaw", incident.primary());
            Duration rejoin = incident.awaitStreaming(incident.primary(), thaw);
            FaultMeasurement figure =
                    incident.report("host frozen, " + round + " (" + seen.text() + ")", old.with(load), rejoin);
            assertThat(figure.epoch()).isEqualTo(incident.before().epoch() + 1);
        }
    }

    /**
     * Simulates a primary that is isolated together with its clients. No other node answers, but none takes over
     * either. A takeover needs networks that can be partitioned: see {@link CutIT}.
     */
    @Tag("slow")
    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void a_primary_whose_peers_are_frozen_acknowledges_nothing_and_stops_when_its_lease_expires(
            int round, Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        Duration phase = Rounds.randomDuration(Rounds.randomFor(round), Duration.ZERO, LEASE);
        List<String> others = incident.standbys();
        try (InsertLoad load = incident.load();
                Loads near = incident.loadsOnPrimary(CLIENTS)) {
            incident.awaitDelay(phase);
            others.parallelStream().forEach(name -> cluster.succeed("freeze", name, "host"));
            long cut = System.nanoTime();
            incident.awaitGone(incident.primary());
            Duration untilGone = Duration.ofNanos(System.nanoTime() - cut);
            assertThat(near.begunAfter(cut))
                    .as("acknowledged to clients on its side")
                    .isEmpty();
            others.parallelStream().forEach(name -> cluster.succeed("thaw", name));
            incident.awaitRows("rows when all answer again", load);
            String text = "others frozen, " + round + " (gone after " + untilGone.toMillis() + " ms)";
            incident.report(text, near.with(load), Duration.ZERO);
        }
    }

    @Tag("slow")
    @Test
    void a_standby_that_has_recovered_while_its_agent_was_frozen_is_not_killed(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        String standby = incident.standbys().get(0);
        long postmaster = cluster.processes(standby).postmaster();
        long agent = Long.parseLong(
                Files.readString(cluster.node(standby).resolve("agent.pid")).strip());
        assertThat(NodeProcesses.signal("STOP", postmaster)).isTrue();
        // The agent notices the hang within about 3 s, and kills the server after 5.8 s at the earliest.
        incident.awaitDelay(Duration.ofSeconds(3));
        assertThat(NodeProcesses.signal("STOP", agent)).isTrue();
        assertThat(NodeProcesses.signal("CONT", postmaster)).isTrue();
        incident.awaitDelay(LEASE);
        cluster.succeed("thaw", standby);

        cluster.awaitHealthy(Incident.STREAMS);
        assertThat(cluster.processes(standby).postmaster()).isEqualTo(postmaster);
    }

    private static Duration remaining(Duration whole, long begun) {
        Duration rest = whole.minusNanos(System.nanoTime() - begun);
        return rest.isNegative() ? Duration.ZERO : rest;
    }
}
