package io.quorate.agent.postgres.progress;

import java.time.Duration;

/**
 * Chooses {@code checkpoint_completion_target} so that a spread checkpoint runs as fast as the disk allows without delaying commits.
 *
 * <p>The checkpointer sleeps whenever the share of buffers that it has written exceeds {@code elapsed / (checkpoint_timeout * target)}. Dividing
 * the target by {@code 1 + step} therefore makes it write {@code step} times what it has written so far at once, and multiplying the target
 * makes it pause. The step grows while the latency of a WAL flush stays on the same side of the limit, and shrinks after every congestion. The
 * checkpoint is never slower than with the configured target.
 */
final class CheckpointPace {
    private static final double FIRST_BURST_BYTES = 2 << 20;
    private static final double LARGEST_STEP = 0.25;
    private static final double REDUCTION = 3;
    private static final double GROWTH = 1.3;
    private static final double GROWTH_AFTER_CONGESTION = 1.1;
    private static final double GROWTH_WHILE_CONGESTED = 1.2;

    /**
     * The length of a pause as a multiple of the flush latency, chosen so that the disk queue drains although clients
     * also write.
     */
    private static final double PAUSE_PER_LATENCY = 1.5;

    private static final double LARGEST_PAUSE = 0.5;

    private static final int SLOW_FLUSHES_TO_ADAPT = 5;
    private static final Duration HIGHEST_LIMIT = Duration.ofSeconds(1);

    /** The smallest target, at which the checkpointer no longer sleeps. */
    private static final double SMALLEST_TARGET = 1e-6;

    private final double configuredTarget;
    private final double smallestStep;
    private Duration latencyLimit;
    private double target;
    private double step;
    private int slowFlushes;
    private boolean wasCongested;
    private boolean hasBeenCongested;

    /**
     * Creates the controller for one checkpoint.
     *
     * @param dirtyBytes an estimate of what the checkpoint has to write
     */
    CheckpointPace(double configuredTarget, long dirtyBytes, Duration latencyLimit) {
        this.configuredTarget = configuredTarget;
        this.latencyLimit = latencyLimit;
        this.smallestStep = Math.min(LARGEST_STEP, FIRST_BURST_BYTES / Math.max(1, dirtyBytes));
        this.target = configuredTarget;
        this.step = smallestStep;
    }

    /**
     * Returns the next value of checkpoint_completion_target.
     *
     * @param flushLatency the latency of a WAL flush that started after the previous target took effect
     * @param elapsed the time since this object began to pace the checkpoint
     */
    double next(Duration flushLatency, Duration elapsed) {
        adaptLimit(flushLatency);
        boolean isCongested = flushLatency.compareTo(latencyLimit) > 0;
        if (isCongested) {
            step *= wasCongested ? GROWTH_WHILE_CONGESTED : 1;
        } else if (wasCongested) {
            step /= REDUCTION;
        } else {
            step *= hasBeenCongested ? GROWTH_AFTER_CONGESTION : GROWTH;
        }
        step = Math.min(LARGEST_STEP, Math.max(smallestStep, step));
        wasCongested = isCongested;
        hasBeenCongested |= isCongested;
        double pause =
                Math.min(LARGEST_PAUSE, PAUSE_PER_LATENCY * flushLatency.toNanos() / Math.max(1, elapsed.toNanos()));
        double next = isCongested ? target * (1 + Math.max(step, pause)) : target / (1 + step);
        target = Math.min(configuredTarget, Math.max(SMALLEST_TARGET, next));
        return target;
    }

    /** Returns the latency above which the disk counts as congested. */
    Duration latencyLimit() {
        return latencyLimit;
    }

    /** Raises the limit if flushes stay slow at the configured pace: the clients' own load is the cause then, as after a promotion. */
    private void adaptLimit(Duration flushLatency) {
        boolean isSlowAnyway = target >= configuredTarget && flushLatency.compareTo(latencyLimit) > 0;
        slowFlushes = isSlowAnyway ? slowFlushes + 1 : 0;
        if (slowFlushes >= SLOW_FLUSHES_TO_ADAPT) {
            Duration raised = flushLatency.plus(flushLatency.dividedBy(2));
            latencyLimit = raised.compareTo(HIGHEST_LIMIT) < 0 ? raised : HIGHEST_LIMIT;
            step = smallestStep;
        }
    }
}
