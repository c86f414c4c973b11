package io.quorate.deploy.failover;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.Rounds;
import io.quorate.deploy.harness.SharedCluster;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests recovery after every process on every node is killed and only some nodes come back. */
@Tag("endurance")
@ExtendWith(SharedCluster.class)
@Tag("failover")
class DisasterIT {
    private static final Duration PHASE = Duration.ofSeconds(6);

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_old_primary_is_among_those_that_come_back_no_acknowledged_row_is_missing(
            boolean isPrimaryFirst, Incident incident) throws SQLException {
        String standby = incident.standbys().get(0);
        String late = incident.standbys().get(1);
        try (InsertLoad load = incident.load()) {
            incident.awaitRows("some rows", load);
            incident.cluster().crashHosts(incident.cluster().names());
            startInOrder(incident, isPrimaryFirst, incident.primary(), standby);
            incident.awaitRows("rows after the recovery", load);
            Duration rejoin = incident.start(late);
            incident.report("all killed, back: " + order(isPrimaryFirst, "primary", "standby"), load, rejoin);
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_old_primary_stays_down_the_standbys_have_all_acknowledged_rows(
            boolean isLowerFirst, Incident incident) throws SQLException {
        String lower = incident.standbys().get(0);
        String higher = incident.standbys().get(1);
        try (InsertLoad load = incident.load()) {
            incident.awaitRows("some rows", load);
            incident.cluster().crashHosts(incident.cluster().names());
            startInOrder(incident, isLowerFirst, lower, higher);
            incident.awaitRows("rows without the old primary", load);
            Duration rejoin = incident.start(incident.primary());
            incident.report("all killed, back: " + order(isLowerFirst, lower, higher), load, rejoin);
        }
    }

    /** Kills all nodes twice at random moments and restarts them in random order, however far they had recovered. */
    @Tag("slow")
    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void whichever_two_come_back_and_fail_again_nothing_that_was_acknowledged_is_missing(int round, Incident incident)
            throws SQLException {
        LocalCluster cluster = incident.cluster();
        Random random = Rounds.randomFor(round);
        List<String> order = new ArrayList<>(cluster.names());
        Collections.shuffle(order, random);
        try (InsertLoad load = incident.load()) {
            incident.awaitDelay(Rounds.randomDuration(random, Duration.ZERO, PHASE));
            cluster.crashHosts(cluster.names());
            order.subList(0, 2).forEach(cluster::start);
            incident.awaitRows("rows with " + order.subList(0, 2), load);
            cluster.crashHosts(order.subList(0, 2));
            Collections.shuffle(order, random);
            order.forEach(cluster::start);
            incident.awaitRows("rows with all nodes", load);
            incident.report("all killed twice, " + round + ", back last: " + order, load, Duration.ZERO);
        }
    }

    /** Starts two nodes, waiting until the first agent is running before starting the second. */
    private static void startInOrder(Incident incident, boolean isOneFirst, String one, String other) {
        LocalCluster cluster = incident.cluster();
        List<String> names = isOneFirst ? List.of(one, other) : List.of(other, one);
        AgentLog log = AgentLog.of(cluster.node(names.get(0)));
        cluster.start(names.get(0));
        cluster.awaitThat("the agent of " + names.get(0) + " runs", Incident.WRITABLE, log::isRunning);
        cluster.start(names.get(1));
    }

    private static String order(boolean isOneFirst, String one, String other) {
        return isOneFirst ? one + ", " + other : other + ", " + one;
    }
}
