package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.PortBoundaries.Boundary;
import io.quorate.consensus.model.PauseState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Stalls an agent at a boundary between two steps until long after its lease has expired, and then resumes it. This is
 * done at every boundary of every plan. {@link SafetyCheck} checks every event, including the acknowledged commits.
 */
record Standstill(StepPlan plan, Standstill.Scope stop) {
    /** The length of the stall, which exceeds the lease and allows another node to take over. */
    private static final Duration STANDSTILL = LoopCluster.LEASE.plusSeconds(4);

    private static final int TRIES = 2;
    private static final Duration AFTERWARDS = Duration.ofSeconds(1);

    /** The part of the agent that is stalled. */
    enum Scope {
        /** The whole process is stalled, and only its guard keeps running. */
        AGENT,
        /** One thread is stalled while the agent is partitioned. Its other threads keep running. */
        THREAD
    }

    void everywhere() {
        on("before");
        on("after");
    }

    /**
     * Stalls at half of all boundaries.
     *
     * @param side the side of each step, {@code before} or {@code after}
     */
    private void on(String side) {
        List<Boundary> boundaries = plan.boundaries().stream()
                .filter(boundary -> boundary.step().startsWith(side))
                .toList();
        List<Boundary> reached = new ArrayList<>();
        for (Boundary boundary : boundaries) {
            if (isSafeWithRetriesAt(boundary)) {
                reached.add(boundary);
            }
        }
        for (String step : plan.steps()) {
            assertThat(reached)
                    .as("stopped " + side + " " + step + ", of " + boundaries)
                    .contains(new Boundary(side + " " + step, 1));
        }
    }

    /** Retries a boundary, because whether some steps run depends on thread timing. */
    private boolean isSafeWithRetriesAt(Boundary boundary) {
        boolean isReached = false;
        for (int i = 0; i < TRIES && !isReached; i++) {
            isReached = isSafeAt(boundary);
        }
        return isReached;
    }

    /** Runs one stall. Returns false if the boundary was not reached. */
    private boolean isSafeAt(Boundary boundary) {
        try (LoopCluster cluster = LoopCluster.healthy()) {
            StepPlan.Stage stage = new StepPlan.Stage(cluster);
            plan.prepare(stage);
            stage.write();
            LoopNode node = plan.subject(cluster);
            AtomicBoolean isReached = new AtomicBoolean();
            node.boundaries().stopAt(boundary, () -> stall(node, isReached));
            plan.begin(stage);
            if (!stage.isWithin(StepPlan.LENGTH, isReached::get)) {
                stage.heal();
                return false;
            }
            sleepThroughLease(cluster, node);
            stage.write();
            stage.heal();
            stage.write();
            cluster.pass(AFTERWARDS);
            return true;
        } catch (AssertionError found) {
            throw new AssertionError(plan + ", " + stop + " stopped " + boundary + ": " + found.getMessage(), found);
        }
    }

    /** Stalls the agent. Runs on the agent thread that has reached the boundary. */
    private void stall(LoopNode node, AtomicBoolean isReached) {
        boolean isLoop = Thread.currentThread().getName().equals("agent-loop");
        Freeze one = isLoop ? node.hang() : node.standstill();
        Freeze freeze = stop == Scope.AGENT ? node.server().freeze() : one;
        freeze.begin();
        isReached.set(true);
        freeze.hold();
    }

    private void sleepThroughLease(LoopCluster cluster, LoopNode node) {
        if (stop == Scope.THREAD) {
            cluster.isolate(node);
        }
        cluster.pass(STANDSTILL);
        // The lease cannot expire during a pause, or until a renewal has ended the pause.
        if (cluster.state().pause().kind() == PauseState.Kind.RUNNING) {
            assertThat(node.server().isWritable()).as(cluster.toString()).isFalse();
        }
        if (stop == Scope.THREAD) {
            cluster.heal();
            // Let the other threads learn first what has happened in the meantime.
            cluster.pass(AFTERWARDS);
            node.hang().end();
            node.standstill().end();
        } else {
            node.server().freeze().end();
        }
    }
}
