package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.Loads;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.Rounds;
import io.quorate.deploy.harness.SharedCluster;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Kills the primary while the set of synchronous standbys keeps changing: standbys are removed after 2 s and added
 * again, and the primary runs with and without standbys. Each round is seeded by its number or by {@code -Dseed=}, and
 * prints its seed.
 */
@Tag("endurance")
@Tag("slow")
@ExtendWith(SharedCluster.class)
@Tag("failover")
class SyncRaceIT {
    private static final String SEED = "seed";
    private static final List<String> PARTS = List.of("postgres", "agent", "host");
    private static final int CLIENTS = 2;

    /** The period in which most of the changes caused by the standby faults occur. */
    private static final Duration RACE = Duration.ofSeconds(12);

    /** A change takes some tens of milliseconds, and so does the script that kills the primary. */
    private static final Duration RIGHT_AFTER = Duration.ofMillis(150);

    private static final Duration LONGEST_ABSENCE = Duration.ofSeconds(8);

    @ParameterizedTest(allowZeroInvocations = true)
    @ArgumentsSource(Rounds.class)
    void a_primary_that_is_killed_while_standbys_come_and_go_loses_nothing(int round, Incident incident)
            throws SQLException {
        LocalCluster cluster = incident.cluster();
        long seed = Long.getLong(SEED, round);
        Random random = Rounds.randomFor(Math.toIntExact(seed));
        String part = PARTS.get(random.nextInt(PARTS.size()));
        try (InsertLoad load = incident.load();
                Loads others = Loads.start(cluster.jdbcUrl(), CLIENTS);
                Loads old = incident.loadsOnPrimary(1);
                SyncListWatch list = SyncListWatch.on(cluster, incident.primary());
                StandbyFaults faults = StandbyFaults.begin(cluster, incident.standbys(), random.nextLong())) {
            String moment = awaitMoment(list, random);
            String listThen = list.current();
            cluster.run("crash", incident.primary(), part);
            System.out.printf("seed %d: killed the %s of %s %s%n", seed, part, incident.primary(), moment);
            faults.awaitEnd();
            System.out.printf("seed %d: lists %s; %s%n", seed, list.seen(), faults.actions());
            incident.awaitDelay(Rounds.randomDuration(random, Duration.ZERO, LONGEST_ABSENCE));
            faults.heal();
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            incident.awaitRows("rows after the recovery, seed " + seed, load);
            String text = "sync race, seed " + seed + " (" + part + " " + moment + ", list '" + listThen + "')";
            List<InsertLoad> all = others.with(load);
            all.addAll(old.all());
            incident.report(text, all, Duration.ZERO);
            assertThat(list.seen()).as("lists of the primary, seed " + seed).isNotEmpty();
        }
    }

    /**
     * Waits either until shortly after an observed change of the list or until a random moment, and returns a
     * description of that moment.
     */
    private static String awaitMoment(SyncListWatch list, Random random) {
        boolean isAfterChange = random.nextInt(3) > 0;
        int change = 1 + random.nextInt(3);
        Duration moment = Rounds.randomDuration(random, Duration.ZERO, RACE);
        Duration after = Rounds.randomDuration(random, Duration.ZERO, RIGHT_AFTER);
        if (!isAfterChange) {
            list.awaitChanges(Integer.MAX_VALUE, moment);
            return "after " + moment.toMillis() + " ms";
        }
        boolean isSeen = list.awaitChanges(change, RACE);
        list.awaitChanges(Integer.MAX_VALUE, after);
        return isSeen ? after.toMillis() + " ms after change " + change : "without change " + change;
    }
}
