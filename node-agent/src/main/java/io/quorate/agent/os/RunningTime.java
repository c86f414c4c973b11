package io.quorate.agent.os;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * A monotonic clock that stands still while this process is stalled by garbage collection, a stop signal or a lack of
 * CPU time. It measures the time limits after which PostgreSQL is blamed. It must never measure a lease or the age of
 * information. This class is thread-safe.
 *
 * <p>A thread detects stalls by waking up late, so up to 0.6 s of the first one still count. It then ticks rapidly, and
 * only punctual ticks count, because a process that is short of memory runs for a moment between its stalls.
 */
public final class RunningTime {
    private static final long TICK_NANOS = Duration.ofMillis(500).toNanos();
    private static final long RAPID_TICK_NANOS = Duration.ofMillis(10).toNanos();
    private static final long TOLERANCE_NANOS = Duration.ofMillis(100).toNanos();
    private static final int RAPID_TICKS = 100;

    private static final RunningTime PROCESS = new RunningTime(System::nanoTime);

    private final LongSupplier realTime;
    private long tickedAt;
    private long counted;
    private long maxStep = Long.MAX_VALUE;
    private int rapidTicksLeft;

    RunningTime(LongSupplier realTime) {
        this.realTime = realTime;
        tickedAt = realTime.getAsLong();
        counted = tickedAt;
    }

    /** Starts the detection of stalls for the life of the process. Until then, the clock equals the system's. */
    public static void start() {
        DaemonThreads.create("running-time", () -> {
                    while (true) {
                        LockSupport.parkNanos(PROCESS.tick());
                    }
                })
                .start();
    }

    /** Returns the time, which cannot be compared with {@link System#nanoTime}. */
    public static long nanoTime() {
        return PROCESS.read();
    }

    synchronized long read() {
        return counted + Math.min(realTime.getAsLong() - tickedAt, maxStep);
    }

    /** Advances the clock, and returns the time until the next tick. It allocates nothing, so it works with a full heap. */
    synchronized long tick() {
        long step = realTime.getAsLong() - tickedAt;
        boolean isLate = step > Math.max(maxStep, TOLERANCE_NANOS);
        tickedAt += step;
        counted += isLate ? maxStep : step;
        rapidTicksLeft = isLate ? RAPID_TICKS : Math.max(0, rapidTicksLeft - 1);
        maxStep = rapidTicksLeft > 0 ? 0 : TICK_NANOS + TOLERANCE_NANOS;
        return rapidTicksLeft > 0 ? RAPID_TICK_NANOS : TICK_NANOS;
    }
}
