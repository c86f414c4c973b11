package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Timeline;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Checks that a restart of the primary in a healthy cluster keeps the timeline and the unlogged rows, while a loop
 * starts PostgreSQL by hand.
 *
 * @param advanceTo runs the simulation until the given time
 */
record UndisturbedRestart(World world, LongConsumer advanceTo) {
    private static final long STEP = 100 * Dice.MS;
    private static final long TIMEOUT = 90_000 * Dice.MS;

    /** Longer than a lease, so that no earlier fault can still cause a failover. */
    private static final long CALM = 7_000 * Dice.MS;

    void check() {
        awaitCalm();
        Host primary = world.host(world.newest().lease().orElseThrow().holder());
        Disk disk = primary.postgres().disk;
        Timeline timeline = disk.wal.timeline();
        long rows = ++disk.unloggedRows;
        world.trace(primary.id() + ": an operator restarts the primary, and a loop starts it by hand");
        primary.manualStarts().repeatFor(TIMEOUT);
        CompletableFuture<? extends ActionResult<?>> result =
                primary.agent().orElseThrow().restartServer();
        await(result::isDone, "the restart of the primary has not finished");
        primary.manualStarts().kill();
        if (!(result.join() instanceof ActionResult.Done<?>)
                || !disk.wal.timeline().equals(timeline)
                || disk.unloggedRows < rows) {
            throw new Violation("a clean restart did not keep timeline " + timeline + " and the unlogged rows: "
                    + result.join() + "; " + primary);
        }
        await(() -> SimulationRun.isHealthy(world), "the cluster has not recovered from the restart");
    }

    private void awaitCalm() {
        long until = world.events().now() + TIMEOUT;
        long since = world.events().now();
        while (world.events().now() - since < CALM) {
            step(until, "the cluster has not stayed healthy");
            since = isCalm() ? since : world.events().now();
        }
    }

    private boolean isCalm() {
        ClusterState state = world.newest();
        return SimulationRun.isHealthy(world)
                && state.pause().kind() == PauseState.Kind.RUNNING
                && state.switchover().isEmpty()
                && world.hosts().stream().allMatch(host -> host.agent().isPresent());
    }

    private void await(BooleanSupplier condition, String otherwise) {
        long until = world.events().now() + TIMEOUT;
        while (!condition.getAsBoolean()) {
            step(until, otherwise);
        }
    }

    private void step(long until, String otherwise) {
        if (world.events().now() > until) {
            throw new Violation(otherwise + " within 90 s");
        }
        // Time advances only to the last event that is due.
        world.events().after(STEP, () -> {});
        advanceTo.accept(world.events().now() + STEP);
    }
}
