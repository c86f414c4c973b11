package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.history.FaultWindow;
import io.quorate.chaos.history.Stamp;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.nemesis.Nemeses;
import io.quorate.chaos.nemesis.Nemesis;
import io.quorate.chaos.nemesis.Target;
import io.quorate.chaos.report.Run;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Degrades the host of each role in both three-node layouts, and checks the service while the fault lasts. */
@Tag("chaos")
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(900)
@Tag("degradation")
class DegradedHostIT {
    /** Shorter than every fault, so writes that resume only after the fault fail the run. */
    private static final Duration LONGEST_OUTAGE = Duration.ofSeconds(20);

    private static final Duration HOLD = Duration.ofSeconds(40);
    private static final Duration LONGEST_SLOWNESS = Duration.ofSeconds(90);
    private static final Nemesis BLOCKED_PORT = Nemeses.named("the primary's PostgreSQL port is cut off");

    private final long seed = ChaosSeed.get();
    private final Tier tier = new Tier();

    @AfterAll
    void close() {
        tier.close();
    }

    Stream<Arguments> plans() {
        return Stream.concat(
                plansOn("three data nodes", Shape.THREE, Target.COORDINATOR, Target.STANDBY, Target.PRIMARY),
                plansOn("with a witness", Shape.WITH_WITNESS, Target.WITNESS, Target.STANDBY, Target.PRIMARY));
    }

    private Stream<Arguments> plansOn(String layout, Shape shape, Target... targets) {
        return Stream.of(targets)
                .flatMap(target -> Nemeses.degrading(target).stream()
                        .map(nemesis -> new PlannedFault(
                                nemesis,
                                target == Target.PRIMARY && shape.equals(Shape.THREE) && !nemesis.equals(BLOCKED_PORT)
                                        ? LONGEST_SLOWNESS
                                        : HOLD))
                        .map(fault -> new Plan(
                                layout + ": " + fault.nemesis().name(),
                                shape,
                                seed,
                                List.of(fault),
                                LONGEST_OUTAGE,
                                false))
                        .filter(plan ->
                                FullIT.SCENARIO_FILTER.matcher(plan.name()).find())
                        .map(plan -> Arguments.of(plan, target)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("plans")
    void clients_write_during_the_fault(Plan plan, Target target) {
        if (target == Target.PRIMARY) {
            // Use a new cluster, because a cluster limits how often it moves away from a degraded primary.
            tier.close();
        }
        tier.awaitCoordinatorApartFromPrimary(plan);

        Run run = tier.run(plan);

        assertThat(run.verdict()).as(Tier.text(run)).isEqualTo(Verdict.VALID);
        FaultWindow fault = FaultWindow.of(run.history()).get(0);
        if (target != Target.PRIMARY) {
            assertThat(commitsUntil(run, Long.MAX_VALUE).map(Stamp::epoch).distinct())
                    .as("the primary keeps its epoch")
                    .hasSize(1);
        } else if (plan.strikes().get(0).nemesis().equals(BLOCKED_PORT)) {
            assertMovedWithin(run, fault, LONGEST_OUTAGE);
        } else if (plan.shape().equals(Shape.THREE)) {
            assertMovedWithin(run, fault, LONGEST_SLOWNESS);
        }
    }

    private static void assertMovedWithin(Run run, FaultWindow fault, Duration limit) {
        assertThat(commitsUntil(run, fault.from() + limit.toNanos())
                        .map(Stamp::node)
                        .distinct())
                .as("another node commits within %s", limit)
                .hasSizeGreaterThan(1);
    }

    private static Stream<Stamp> commitsUntil(Run run, long time) {
        return run.history().attempts().stream()
                .filter(attempt -> attempt.isAcknowledgement() && attempt.last().time() <= time)
                .flatMap(attempt -> attempt.stamp().stream());
    }
}
