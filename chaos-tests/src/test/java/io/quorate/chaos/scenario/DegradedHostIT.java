package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.day.ShellFunctions;
import io.quorate.chaos.history.FaultWindow;
import io.quorate.chaos.history.Stamp;
import io.quorate.chaos.lab.ExecResult;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.nemesis.Injection;
import io.quorate.chaos.nemesis.Nemeses;
import io.quorate.chaos.nemesis.Nemesis;
import io.quorate.chaos.nemesis.Scene;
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

    /** The lab slows a disk down with a control group, for which Quorate only warns. */
    private static final Nemesis THROTTLED_DISK = Nemeses.named("the primary's data disk is slow");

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
                                new AfterCheckpoint(nemesis),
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
        tier.awaitCoordinatorApartFromPrimary(plan);

        Run run = tier.run(plan);
        long epochs =
                commitsUntil(run, Long.MAX_VALUE).map(Stamp::epoch).distinct().count();
        if (epochs > 1) {
            // The next plan needs a new cluster, because a cluster limits how often it moves away from a degraded
            // primary.
            tier.close();
        }

        assertThat(run.verdict()).as(Tier.text(run)).isEqualTo(Verdict.VALID);
        FaultWindow fault = FaultWindow.of(run.history()).get(0);
        if (target != Target.PRIMARY) {
            assertThat(epochs).as("the primary keeps its epoch").isOne();
        } else if (plan.strikes().get(0).nemesis().equals(new AfterCheckpoint(BLOCKED_PORT))) {
            assertMovedWithin(run, fault, LONGEST_OUTAGE);
        } else if (plan.shape().equals(Shape.THREE)
                && !plan.strikes().get(0).nemesis().equals(new AfterCheckpoint(THROTTLED_DISK))) {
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

    /** Injects a fault after a checkpoint. A switchover flushes every changed file, and creating the tables has changed many. */
    private record AfterCheckpoint(Nemesis fault) implements Nemesis {
        @Override
        public String name() {
            return fault.name();
        }

        @Override
        public boolean keepsMajority() {
            return fault.keepsMajority();
        }

        @Override
        public Injection inject(Scene scene) {
            ExecResult checkpoint = scene.lab()
                    .host(scene.primary())
                    .execAsAccount("sh", "-c", ShellFunctions.DEFINITIONS + "sql CHECKPOINT");
            assertThat(checkpoint.exitCode()).as(checkpoint.stderr()).isZero();
            return fault.inject(scene);
        }
    }
}
