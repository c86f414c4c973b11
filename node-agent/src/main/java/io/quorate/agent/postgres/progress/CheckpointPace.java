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
    private static final double LARGEST_STEP = 0.5;
    private static final double GROWTH = 1.5;
    private static final double GROWTH_AFTER_CONGESTION = 1.1;
    private static final double GROWTH_WHILE_CONGESTED = 1.2;

    /** With this target the checkpointer no longer sleeps. */
    private static final double SMALLEST_TARGET = 1e-6;

    private final double configuredTarget;
    private final double smallestStep;
    private final Duration latencyLimit;
    private double target;
    private double lowestTarget;
    private double step;
    private boolean wasCongested;

    /** @param dirtyBytes an estimate of what the checkpoint has to write */
    CheckpointPace(double configuredTarget, long dirtyBytes, Duration latencyLimit) {
        this.configuredTarget = configuredTarget;
        this.latencyLimit = latencyLimit;
        this.smallestStep = Math.min(LARGEST_STEP, FIRST_BURST_BYTES / Math.max(1, dirtyBytes));
        this.target = configuredTarget;
        this.lowestTarget = configuredTarget;
        this.step = smallestStep;
    }

    /** Takes the latency of a WAL flush that started after the previous target took effect, and returns the next target. */
    double next(Duration flushLatency) {
        boolean isCongested = flushLatency.compareTo(latencyLimit) > 0;
        if (isCongested) {
            step *= wasCongested ? GROWTH_WHILE_CONGESTED : 1;
        } else if (wasCongested) {
            step /= 2;
        } else {
            // Above the lowest target so far the checkpointer may still be pausing, so a short latency says little.
            step *= target <= lowestTarget ? GROWTH : GROWTH_AFTER_CONGESTION;
        }
        step = Math.min(LARGEST_STEP, Math.max(smallestStep, step));
        wasCongested = isCongested;
        double next = isCongested ? target * (1 + step) : target / (1 + step);
        target = Math.min(configuredTarget, Math.max(SMALLEST_TARGET, next));
        lowestTarget = Math.min(lowestTarget, target);
        return target;
    }
}
