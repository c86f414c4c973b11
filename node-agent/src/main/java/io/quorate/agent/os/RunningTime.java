package io.quorate.agent.os;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * A monotonic clock that stands still while this process is stalled by garbage collection, a stop signal or a lack of
 * CPU time. It measures the time limits after which PostgreSQL is blamed. It must never measure a lease or the age of
 * information. This class is thread-safe.
 *
 * <p>A thread detects stalls by waking up late, so up to 0.6 s of the first one still count. It then ticks rapidly,
 * because stalls come in series. Each further one counts 250 ms at most, so that an agent that is starved permanently
 * still detects a hang. Time spent in garbage collection does not count even then.
 */
public final class RunningTime {
    private static final long TICK_NANOS = Duration.ofMillis(500).toNanos();
    private static final long RAPID_TICK_NANOS = Duration.ofMillis(10).toNanos();
    private static final long TOLERANCE_NANOS = Duration.ofMillis(100).toNanos();
    private static final long LATE_TICK_NANOS = Duration.ofMillis(250).toNanos();
    private static final long RECENT_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int RAPID_TICKS = 100;

    private static final RunningTime PROCESS = new RunningTime(System::nanoTime);

    private final LongSupplier realTime;
    private long tickedAt;
    private long counted;
    private long collected;
    private volatile long stalledAt;
    private long maxStep = Long.MAX_VALUE;
    private int rapidTicksLeft;

    RunningTime(LongSupplier realTime) {
        this.realTime = realTime;
        tickedAt = realTime.getAsLong();
        counted = tickedAt;
        stalledAt = tickedAt - RECENT_NANOS;
    }

    /** Starts the detection of stalls for the life of the process. Until then, the clock equals the system's. */
    public static void start() {
        DaemonThreads.create("running-time", PROCESS::run).start();
    }

    private void run() {
        GarbageCollectorMXBean[] collectors =
                ManagementFactory.getGarbageCollectorMXBeans().toArray(GarbageCollectorMXBean[]::new);
        while (true) {
            long millis = 0;
            for (GarbageCollectorMXBean collector : collectors) {
                millis += collector.getCollectionTime();
            }
            LockSupport.parkNanos(tick(TimeUnit.MILLISECONDS.toNanos(millis)));
        }
    }

    /** Returns true for a minute after a stall. */
    public static boolean hasStalledRecently() {
        return System.nanoTime() - PROCESS.stalledAt < RECENT_NANOS;
    }

    /** Returns the time, which cannot be compared with {@link System#nanoTime}. */
    public static long nanoTime() {
        return PROCESS.read();
    }

    synchronized long read() {
        return counted + Math.min(realTime.getAsLong() - tickedAt, maxStep);
    }

    /** Advances the clock, and returns the time until the next tick. It allocates nothing, so it works with a full heap. */
    synchronized long tick(long totalCollectionNanos) {
        long step = realTime.getAsLong() - tickedAt;
        boolean isLate = step > Math.max(maxStep, TOLERANCE_NANOS);
        tickedAt += step;
        long withoutCollection = step - (totalCollectionNanos - collected);
        collected = totalCollectionNanos;
        counted += isLate ? Math.max(maxStep, Math.min(withoutCollection, LATE_TICK_NANOS)) : step;
        if (isLate) {
            stalledAt = tickedAt;
        }
        rapidTicksLeft = isLate ? RAPID_TICKS : Math.max(0, rapidTicksLeft - 1);
        maxStep = rapidTicksLeft > 0 ? 0 : TICK_NANOS + TOLERANCE_NANOS;
        return rapidTicksLeft > 0 ? RAPID_TICK_NANOS : TICK_NANOS;
    }
}
