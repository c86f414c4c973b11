package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ReplayBlock;
import io.quorate.deploy.harness.Rounds;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.deploy.harness.Succession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Tests which node may become primary when the nodes have different amounts of WAL, and when no node may. */
@Tag("endurance")
@ExtendWith(SharedCluster.class)
@Tag("failover")
class ElectionIT {
    /** An election waits at most 5 s for a node that has not reported. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(6);

    /** Longer than all waits of an election, including a preceding Raft leader election. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(15);

    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void the_standby_that_acknowledged_the_last_commit_is_promoted_though_it_replays_slowly_and_reports_last(
            int round, Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        String lagging = incident.standbys().get(0);
        String upToDate = incident.standbys().get(1);
        try (InsertLoad load = incident.load()) {
            cluster.crash(lagging, "host");
            // The synchronous standbys change now. A standby whose replay is blocked at that moment loses its
            // connection and cannot reconnect, so wait for the change first.
            cluster.await(
                    "writes wait for " + upToDate + " alone",
                    Incident.WRITABLE,
                    now -> now.established().equals(Optional.of(List.of(upToDate))));
            incident.awaitRows("rows that " + lagging + " lacks", load);
            try (ReplayBlock block = ReplayBlock.on(cluster, upToDate)) {
                incident.awaitRows("rows that are not replayed", load);
                assertThat(block.unreplayedBytes()).isPositive();
                cluster.crash(incident.primary(), "host");
                cluster.start(lagging);
                cluster.await(
                        "there is no primary, or the next epoch has begun",
                        Incident.WRITABLE,
                        now -> hasQuorumAndNoPrimary(now) || isNext(incident, now));
                if (cluster.isWithin(LONGEST_WAIT, now -> isNext(incident, now))) {
                    System.out.println("chosen before it had replayed");
                }
            }
            Succession seen = incident.awaitSuccessor(load);
            Duration rejoin = incident.start(incident.primary());
            incident.report("slow replay, " + round + " (" + seen.text() + ")", load, rejoin);
            assertThat(seen.successorName()).isEqualTo(upToDate);
        }
    }

    @Tag("slow")
    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void a_second_failover_right_after_the_first_loses_nothing(int round, Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        Random random = Rounds.randomFor(round);
        Duration between = Rounds.randomDuration(random, Duration.ZERO, Duration.ofSeconds(2));
        try (InsertLoad load = incident.load()) {
            cluster.crash(incident.primary(), "host");
            Succession first = Succession.watch(cluster, incident.primary(), Incident.WRITABLE);
            incident.awaitDelay(between);
            cluster.crash(first.successorName(), "host");
            cluster.start(incident.primary());
            String outcome = startLastIfRefused(incident, first.successorName());
            incident.awaitRows("rows after both", load);
            cluster.start(first.successorName());
            String text = "two failovers, " + round + " (" + between.toMillis() + " ms apart, " + outcome + ")";
            incident.report(text, load, Duration.ZERO);
        }
    }

    @Tag("slow")
    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void a_failover_just_after_a_standby_rejoins_a_lone_primary_loses_nothing(int round, Incident incident)
            throws SQLException {
        LocalCluster cluster = incident.cluster();
        Duration back = Rounds.randomDuration(Rounds.randomFor(round), Duration.ZERO, Duration.ofSeconds(3));
        String down = incident.standbys().get(round % 2);
        String returns = incident.standbys().get(1 - round % 2);
        try (InsertLoad load = incident.load()) {
            long receiver = cluster.processes(returns).walReceiver().orElseThrow();
            cluster.crash(down, "host");
            assertThat(NodeProcesses.signal("STOP", receiver)).isTrue();
            cluster.await(
                    "alone",
                    Incident.WRITABLE,
                    now -> now.established().filter(List::isEmpty).isPresent());
            incident.awaitRows("rows of the primary alone", load);
            assertThat(NodeProcesses.signal("CONT", receiver)).isTrue();
            incident.awaitDelay(back);
            cluster.crash(incident.primary(), "host");
            cluster.start(down);
            String outcome = startLastIfRefused(incident, incident.primary());
            incident.awaitRows("rows after the recovery", load);
            cluster.start(incident.primary());
            String text = "back from alone, " + round + " (for " + back.toMillis() + " ms, " + outcome + ")";
            incident.report(text, load, Duration.ZERO);
        }
    }

    @Tag("slow")
    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void a_standby_that_lost_its_directory_does_not_count_in_an_election(int round, Incident incident)
            throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        String behind = incident.standbys().get(round % 2);
        String empty = incident.standbys().get(1 - round % 2);
        try (InsertLoad load = incident.load()) {
            cluster.crash(behind, "host");
            incident.awaitRows("rows that only " + empty + " has acknowledged", load);
            cluster.crashHosts(List.of(incident.primary(), empty));
            Path data = cluster.data(empty);
            Path lost = data.resolveSibling("data.lost-" + System.nanoTime());
            Files.move(data, lost);
            incident.standbys().forEach(cluster::start);
            cluster.await("two of three, and no primary", Incident.WRITABLE, ElectionIT::hasQuorumAndNoPrimary);
            assertThat(cluster.isWithin(
                            ELECTION_TIMEOUT,
                            now -> now.isQuorum() && now.primary().isPresent()))
                    .as("a node becomes primary without the acknowledged rows")
                    .isFalse();
            cluster.start(incident.primary());
            incident.awaitRows("rows after the recovery", load);
            incident.report("synchronous standby lost its directory, " + round, load, Duration.ZERO);
            LocalCluster.remove(lost);
        }
    }

    /**
     * Starts the last node if no primary is elected without it. Both outcomes are correct: either a node that certainly
     * has all acknowledged writes is elected, or no node is until the last one is back.
     */
    private static String startLastIfRefused(Incident incident, String last) {
        LocalCluster cluster = incident.cluster();
        if (cluster.isWithin(ELECTION_TIMEOUT, now -> hasPrimaryOtherThan(now, last))) {
            return "chosen without " + last;
        }
        cluster.start(last);
        return "refused without " + last;
    }

    private static boolean hasPrimaryOtherThan(ClusterStatus now, String last) {
        return now.isQuorum()
                && now.primary()
                        .filter(name -> !name.equals(last) && now.state(name).equals("running"))
                        .isPresent();
    }

    private static boolean isNext(Incident incident, ClusterStatus now) {
        return now.epoch() > incident.before().epoch();
    }

    private static boolean hasQuorumAndNoPrimary(ClusterStatus now) {
        return now.isQuorum() && now.primary().isEmpty();
    }
}
