package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.PortBoundaries.Boundary;
import io.quorate.agent.core.loop.WriteSampler.Write;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.consensus.model.ClusterSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the checks of {@link StoppedAgentScenarioTest} with real servers and guards, at step boundaries that
 * {@code -Dseed=} selects. An agent freezes between two steps until its lease has expired, and then resumes. It tests
 * four boundaries, or twelve in long runs.
 */
@Tag("endurance")
@Tag("slow")
@Timeout(900)
@Tag("fencing")
class StoppedAgentIT {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int BOUNDARIES = Integer.getInteger("endurance.rounds", 1) > 1 ? 12 : 4;
    private static final List<StepPlan> PLANS = List.of(
            StepPlan.RENEWAL, StepPlan.FAILOVER, StepPlan.RESTART_IN_PLACE, StepPlan.ALONE, StepPlan.BACK_FROM_ALONE);

    private final ProcUptimeClock clock = new ProcUptimeClock();

    private record FreezePoint(StepPlan plan, Boundary boundary) {}

    @Test
    void an_agent_that_is_frozen_between_two_steps_past_its_lease_leaves_a_fenced_server_and_goes_on()
            throws IOException {
        List<FreezePoint> freezePoints = freezePoints();
        Collections.shuffle(freezePoints, new Random(SEED));
        System.out.println("seed " + SEED + ": " + BOUNDARIES + " of " + freezePoints.size() + " boundaries");
        try (RealCluster cluster = RealCluster.healthy()) {
            cluster.primary().server().execute("CREATE TABLE written (id bigint)");
            for (FreezePoint point : freezePoints.subList(0, BOUNDARIES)) {
                try {
                    freezeAt(point, cluster);
                } catch (AssertionError found) {
                    throw new AssertionError("seed " + SEED + ", " + point + ": " + found.getMessage(), found);
                }
            }
        }
    }

    private static List<FreezePoint> freezePoints() {
        List<FreezePoint> freezePoints = new ArrayList<>();
        for (StepPlan plan : PLANS) {
            for (String step : plan.steps()) {
                Stream<String> parts = step.equals("promote")
                        ? Stream.of("before ", "before the question of ", "after the question of ", "after ")
                        : Stream.of("before ", "after ");
                parts.forEach(part -> freezePoints.add(new FreezePoint(plan, new Boundary(part + step, 1))));
            }
        }
        return freezePoints;
    }

    private void freezeAt(FreezePoint point, RealCluster cluster) {
        RealNode primary = cluster.primary();
        RealNode standby = cluster.standby();
        RealNode subject = point.plan() == StepPlan.FAILOVER ? standby : primary;
        prepare(point.plan(), cluster, primary, standby);
        CompletableFuture<Duration> stoppedAt = new CompletableFuture<>();
        try (WriteSampler own = WriteSampler.start(subject.server());
                WriteSampler other = WriteSampler.start((subject == primary ? standby : primary).server())) {
            subject.boundaries().stopAt(point.boundary(), () -> {
                subject.freeze().begin();
                stoppedAt.complete(clock.now());
                subject.freeze().hold();
            });
            begin(point.plan(), primary, standby);
            cluster.await("the agent reaches the boundary", stoppedAt::isDone);
            Duration end = endOfLease(subject, stoppedAt.join());
            cluster.await("the lease is over", () -> clock.now().compareTo(end) > 0);
            cluster.await("its server is fenced", subject::isFenced);
            List<Write> tooLate = own.accepted().stream()
                    .filter(write -> write.begun().compareTo(end) >= 0)
                    .toList();
            assertThat(tooLate)
                    .as("accepted after the end of the lease at " + end)
                    .isEmpty();
            primary.freeze().end();
            standby.freeze().end();
            cluster.awaitHealthy();
            requireOrder(own, other);
            System.out.printf("%s: %s%n", point, lastBefore(end, own));
        }
    }

    private static String lastBefore(Duration end, WriteSampler sampler) {
        return sampler.accepted().stream()
                .filter(write -> write.done().compareTo(end) < 0)
                .reduce((before, last) -> last)
                .map(last -> "last write " + end.minus(last.done()).toMillis() + " ms before the end of the lease")
                .orElse("no write before");
    }

    /**
     * Returns the end of the lease, based on the guards' deadline and on the latest deadline that any earlier renewal
     * could have given.
     */
    private static Duration endOfLease(RealNode subject, Duration stoppedAt) {
        Duration latest = stoppedAt.plus(ClusterSettings.DEFAULT.leaseDuration());
        return subject.armedUntil()
                .map(deadline -> deadline.plus(ClusterSettings.DEFAULT.leaseMargin()))
                .filter(end -> end.compareTo(latest) < 0)
                .orElse(latest);
    }

    private static void prepare(StepPlan plan, RealCluster cluster, RealNode primary, RealNode standby) {
        if (plan == StepPlan.RESTART_IN_PLACE || plan == StepPlan.BACK_FROM_ALONE) {
            begin(StepPlan.ALONE, primary, standby);
            cluster.awaitRecorded(0);
        }
    }

    private static void begin(StepPlan plan, RealNode primary, RealNode standby) {
        switch (plan) {
            case RESTART_IN_PLACE -> primary.kill();
            case FAILOVER -> {
                // Simulate a lost host, whose agent does not restart the server.
                primary.freeze().begin();
                primary.kill();
            }
            case ALONE -> {
                standby.freeze().begin();
                standby.kill();
            }
            case BACK_FROM_ALONE -> standby.freeze().end();
            default -> {
                // Renewals happen without a trigger.
            }
        }
    }

    /** Asserts that no write was accepted in an epoch after a write of a later epoch. */
    private static void requireOrder(WriteSampler own, WriteSampler other) {
        List<Write> all = Stream.of(own, other)
                .flatMap(sampler -> sampler.accepted().stream())
                .toList();
        List<Write> overtaken = all.stream()
                .filter(write -> all.stream()
                        .anyMatch(later ->
                                later.epoch() > write.epoch() && later.done().compareTo(write.begun()) < 0))
                .toList();
        assertThat(overtaken)
                .as("accepted after a later epoch had accepted a write")
                .isEmpty();
    }
}
