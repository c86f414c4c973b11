package io.quorate.agent.core.fencing;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Estimates how long after the deadline a guard has signalled every process of the running server. The estimate is the
 * greater of what the guards measure now, and what the scheduler allows if all sessions become CPU-bound at once. The
 * second part is needed because such a burst also starves the agent, which then cannot react to a measurement any more.
 * Not thread-safe.
 */
final class ServerStopTime {
    /** The CPU time that a guard is charged regardless of the server's size: its own work and two scheduler time slices. */
    private static final Duration FIXED_WORK = Duration.ofMillis(10);

    private static final Duration WORK_PER_PROCESS = Duration.ofNanos(10_000);

    /** The median of these few measurements ignores a single stall, such as a suspended machine. */
    private static final int KEPT_MEASUREMENTS = 5;

    private static final int SAFETY_FACTOR = 2;

    private final Deque<Duration> measurements = new ArrayDeque<>();

    /** Records the delay that a guard has measured against the real server. */
    void measured(Duration delay) {
        measurements.addLast(delay);
        if (measurements.size() > KEPT_MEASUREMENTS) {
            measurements.removeFirst();
        }
    }

    /** Discards the measurements, because they belong to a server that no longer runs. */
    void reset() {
        measurements.clear();
    }

    /**
     * Returns the estimated time that a guard needs to signal all processes of the server.
     *
     * @param processes how many processes the server has
     * @param processors how many processors they can use
     * @param sessionWeight the CPU share of one session relative to that of a guard
     */
    Duration estimate(int processes, int processors, double sessionWeight) {
        Duration work = FIXED_WORK.plus(WORK_PER_PROCESS.multipliedBy(processes));
        double slowdown = 1 + sessionWeight * processes / processors;
        Duration worstCase = Duration.ofNanos((long) (work.toNanos() * slowdown));
        Duration observed = median().multipliedBy(SAFETY_FACTOR);
        return observed.compareTo(worstCase) > 0 ? observed : worstCase;
    }

    private Duration median() {
        List<Duration> sorted = measurements.stream().sorted().toList();
        return sorted.isEmpty() ? Duration.ZERO : sorted.get((sorted.size() - 1) / 2);
    }
}
