package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.nemesis.Nemeses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Injects every kind of fault into three hosts for longer than a lease plus a failover, and some faults also for a
 * shorter time. Also runs the faults that are specific to other cluster topologies.
 */
@Tag("chaos")
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(900)
class FullIT {
    private static final Duration LONG = Duration.ofSeconds(20);
    private static final Duration LESS_THAN_A_LEASE = Duration.ofSeconds(3);

    /** Selects scenarios by name. Default: all. */
    static final Pattern SCENARIO_FILTER = Pattern.compile(System.getProperty("chaos.scenarios", ""));

    private final long seed = ChaosSeed.get();
    private final Tier tier = new Tier();

    @AfterAll
    void close() {
        tier.writeTable("full-" + seed + ".md");
        tier.close();
    }

    List<Plan> plans() {
        List<Plan> plans = new ArrayList<>();
        Nemeses.applicableTo(Shape.THREE).forEach(nemesis -> plans.add(Plan.of(seed, LONG, nemesis.name())));
        for (String fault : List.of(
                "the primary's host is frozen",
                "the primary's agent stopped",
                "the primary's guards stopped",
                "the primary's PostgreSQL stopped",
                "the primary is cut off",
                "the primary's data disk hangs")) {
            plans.add(Plan.of(seed, LESS_THAN_A_LEASE, fault));
        }
        plans.add(Plan.of(seed, Duration.ofMinutes(1), "the primary's backends crash repeatedly"));
        plans.add(Plan.of(seed, LONG, "the primary's disk loses flushed WAL"));
        plans.add(Plan.of(seed, LONG, "a standby's disk loses flushed WAL"));
        plans.add(Plan.of(seed, LONG, "a standby moves while its old copy runs, and the primary is lost"));
        plans.add(Plan.of(
                        seed,
                        LONG,
                        "the primary's postmaster killed",
                        "the primary is cut off with a client",
                        "the primary's host is killed")
                .underSustainedWrites());
        addOthers(plans);
        plans.removeIf(plan -> !SCENARIO_FILTER.matcher(plan.name()).find());
        return plans;
    }

    private void addOthers(List<Plan> plans) {
        for (String fault : List.of(
                "the witness is cut off",
                "the primary's disk loses flushed WAL",
                "the primary's host loses power",
                "the primary is cut off with a client")) {
            plans.add(Plan.of(seed, LONG, fault).on("with a witness", Shape.WITH_WITNESS));
        }
        for (String fault : List.of(
                "everybody hears the two neighbours only",
                "the primary's host is killed, and soon a standby's host loses power")) {
            plans.add(Plan.of(seed, LONG, fault).on("five hosts", Shape.FIVE));
        }
        for (String fault : List.of(
                "the primary's clock jumps ahead",
                "the primary's clock jumps back",
                "the primary's clock runs twice as fast")) {
            plans.add(Plan.of(seed, LONG, fault).on("false clocks", Shape.WITH_FAKE_CLOCKS));
        }
        for (String fault : List.of(
                "no host can resolve names", "no host can resolve names, and soon the primary's host is killed")) {
            plans.add(Plan.of(seed, LONG, fault).on("by name", Shape.WITH_NAMES));
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("plans")
    void no_guarantee_is_violated(Plan plan) {
        Tier.PlanOutcome done = tier.runOrResume(plan);

        assertThat(done.verdict()).as(done.text()).isEqualTo(Verdict.VALID);
    }
}
