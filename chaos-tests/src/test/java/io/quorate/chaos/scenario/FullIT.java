package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.nemesis.Nemeses;
import io.quorate.chaos.nemesis.Nemeses.Group;
import io.quorate.chaos.nemesis.Nemesis;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

    List<Plan> lostHosts() {
        List<Plan> plans = plansOf(Group.HOSTS, Group.PAIRS);
        plans.add(Plan.of(
                        seed,
                        LONG,
                        "the primary's postmaster killed",
                        "the primary is cut off with a client",
                        "the primary's host is killed")
                .underSustainedWrites());
        for (String fault : List.of(
                "the witness is cut off", "the primary's host loses power", "the primary is cut off with a client")) {
            plans.add(Plan.of(seed, LONG, fault).on("with a witness", Shape.WITH_WITNESS));
        }
        for (String fault : List.of(
                "everybody hears the two neighbours only",
                "the primary's host is killed, and soon a standby's host loses power")) {
            plans.add(Plan.of(seed, LONG, fault).on("five hosts", Shape.FIVE));
        }
        for (String fault : List.of(
                "no host can resolve names", "no host can resolve names, and soon the primary's host is killed")) {
            plans.add(Plan.of(seed, LONG, fault).on("by name", Shape.WITH_NAMES));
        }
        return selected(plans);
    }

    List<Plan> isolatedPrimaries() {
        List<Plan> plans = plansOf(Group.PROCESSES, Group.NETWORKS);
        for (String fault : List.of(
                "the primary's host is frozen",
                "the primary's agent stopped",
                "the primary's guards stopped",
                "the primary's PostgreSQL stopped",
                "the primary is cut off",
                "the primary's data disk hangs")) {
            plans.add(Plan.of(seed, LESS_THAN_A_LEASE, fault));
        }
        for (Nemesis fault : Nemeses.in(Group.CLOCKS)) {
            plans.add(Plan.of(seed, LONG, fault.name()).on("false clocks", Shape.WITH_FAKE_CLOCKS));
        }
        return selected(plans);
    }

    List<Plan> failingResources() {
        List<Plan> plans = plansOf(Group.DISKS, Group.LOADS);
        plans.add(Plan.of(seed, Duration.ofMinutes(1), "the primary's backends crash repeatedly"));
        plans.add(Plan.of(seed, LONG, "the primary's disk loses flushed WAL"));
        plans.add(Plan.of(seed, LONG, "a standby's disk loses flushed WAL"));
        plans.add(Plan.of(seed, LONG, "the primary's disk loses flushed WAL").on("with a witness", Shape.WITH_WITNESS));
        return selected(plans);
    }

    List<Plan> manualActions() {
        List<Plan> plans = plansOf(Group.MANUAL_ACTIONS);
        plans.add(Plan.of(seed, LONG, "a standby moves while its old copy runs, and the primary is lost"));
        return selected(plans);
    }

    @Tag("failover")
    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("lostHosts")
    void lost_hosts_violate_no_guarantee(Plan plan) {
        check(plan);
    }

    @Tag("fencing")
    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("isolatedPrimaries")
    void isolated_primaries_violate_no_guarantee(Plan plan) {
        check(plan);
    }

    @Tag("damage")
    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("failingResources")
    void failing_resources_violate_no_guarantee(Plan plan) {
        check(plan);
    }

    @Tag("maintenance")
    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("manualActions")
    void manual_actions_violate_no_guarantee(Plan plan) {
        check(plan);
    }

    private List<Plan> plansOf(Group... groups) {
        // An earlier method may have changed its lab permanently.
        tier.close();
        return Nemeses.in(groups).stream()
                .filter(nemesis -> nemesis.appliesTo(Shape.THREE))
                .map(nemesis -> Plan.of(seed, LONG, nemesis.name()))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static List<Plan> selected(List<Plan> plans) {
        return plans.stream()
                .filter(plan -> SCENARIO_FILTER.matcher(plan.name()).find())
                .toList();
    }

    private void check(Plan plan) {
        Tier.PlanOutcome done = tier.runOrResume(plan);

        assertThat(done.verdict()).as(done.text()).isEqualTo(Verdict.VALID);
    }
}
