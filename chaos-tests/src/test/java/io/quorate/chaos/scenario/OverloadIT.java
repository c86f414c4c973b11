package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.history.FaultWindow;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.report.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that a primary whose only processor is saturated by its sessions is fenced in time, and is not replaced merely for being busy. */
@Tag("chaos")
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(600)
@Tag("degradation")
class OverloadIT {
    private static final int SESSIONS = Integer.parseInt(System.getProperty("chaos.overload.sessions", "300"));

    /** The number of runs for each fault. With 0, the seed selects one fault, which runs once. */
    private static final int ROUNDS = Integer.parseInt(System.getProperty("chaos.overload.rounds", "0"));

    private static final List<String> FAULTS = List.of(
            "the primary is overloaded, then the primary is cut off with a client",
            "the primary is overloaded, then the primary's agent stopped");

    /** Leaves time for the lease to expire. The fault then continues until the new primary commits. */
    private static final Duration HOLD = Duration.ofSeconds(8);

    private final long seed = ChaosSeed.get();
    private final Tier tier = new Tier();
    private final List<String> measurements = new ArrayList<>();

    @AfterAll
    void close() {
        measurements.forEach(System.out::println);
        tier.close();
    }

    List<Plan> plans() {
        if (ROUNDS == 0) {
            return List.of(plan(seed, HOLD, FAULTS.get(Math.floorMod(seed, FAULTS.size()))));
        }
        List<Plan> plans = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            for (String fault : FAULTS) {
                plans.add(plan(seed + round, HOLD, fault));
            }
        }
        return List.copyOf(plans);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("plans")
    void every_session_is_killed_before_the_new_primary_commits(Plan plan) {
        Run run = run(plan);

        assertThat(run.verdict()).as(Tier.text(run)).isEqualTo(Verdict.VALID);
        assertThat(evidence(run)).contains("all sessions were killed", "the new primary's first commit");
    }

    @Test
    void overload_alone_causes_no_failover() {
        Run run = run(plan(seed, Duration.ofMinutes(2), "the primary is overloaded"));

        assertThat(run.verdict()).as(Tier.text(run)).isEqualTo(Verdict.VALID);
        assertThat(evidence(run)).contains("the sessions kept running, and no new primary committed");
    }

    private Run run(Plan plan) {
        Run run = tier.run(plan);
        String line = run.verdict() + " " + plan.name() + ": " + evidence(run);
        System.out.println(line);
        measurements.add(line);
        return run;
    }

    private static Plan plan(long seed, Duration hold, String fault) {
        return Plan.of(seed, hold, fault).on(SESSIONS + " sessions", Shape.THREE.withSpareConnections(SESSIONS));
    }

    private static String evidence(Run run) {
        return FaultWindow.of(run.history()).get(0).evidence().orElse("no evidence");
    }
}
