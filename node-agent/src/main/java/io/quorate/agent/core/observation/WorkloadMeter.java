package io.quorate.agent.core.observation;

import io.quorate.agent.core.observation.SampleWindow.Span;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Turns the kernel's counters into a {@link Workload}. Work means completed operations and bytes. Utilization would not do,
 * because it is 100 % on a saturated disk and on a defective one. This class is not thread-safe.
 */
public final class WorkloadMeter {
    /** This is a quarter of what a small cloud volume offers. */
    private static final long IDLE_OPERATIONS_PER_SECOND = 25;
    /** A few large requests saturate a volume whose throughput is limited. */
    private static final long IDLE_BYTES_PER_SECOND = 1_000_000;
    /**
     * A disk whose requests take this long on average cannot do more than the work that counts as idle. If they are faster, the
     * flush has waited elsewhere: for a CPU, for memory, for a frozen file system or in a control group.
     */
    private static final long SLOW_REQUEST_MS = 1000 / IDLE_OPERATIONS_PER_SECOND;

    /** This is a fifth of the network delay at which the primary moves. */
    private static final Duration PROMPT_CPU_WAIT = Duration.ofMillis(20);

    private static final Duration SHORTEST_SPAN = Duration.ofSeconds(4);

    private final SampleWindow<Long> cpuWait = new SampleWindow<>((later, earlier) -> later >= earlier);
    private final SampleWindow<DiskCounters> disks = new SampleWindow<>(DiskCounters::continues);
    private final SampleWindow<Map<String, Long>> network = new SampleWindow<>(WorkloadMeter::continues);

    /**
     * Adds one reading of the counters, and returns the workload of the last 20 s.
     *
     * @param flushesCompleteSlowly see {@link LatencyMeter#completesSlowly}
     * @param networkBytes the bytes of each interface and direction
     */
    public Workload add(
            long nanos,
            boolean flushesCompleteSlowly,
            Optional<DiskCounters> diskCounters,
            Optional<Map<String, Long>> networkBytes) {
        return new Workload(
                disks.add(nanos, diskCounters)
                        .filter(span -> span.length().compareTo(SHORTEST_SPAN) >= 0)
                        .map(span -> work(span, flushesCompleteSlowly)),
                network.add(nanos, networkBytes).filter(Span::isComplete).flatMap(WorkloadMeter::busiest),
                Optional.empty());
    }

    /**
     * Returns the workload without its claim that the network is idle, unless the agent has had a CPU whenever it needed one. A reply
     * that waits for a CPU looks like one that waits in the network.
     *
     * @param cpuWaitNanos the total time for which a thread that runs once a second has waited for a CPU
     */
    public Workload allowForCpuLoad(Workload measured, long nanos, Optional<Long> cpuWaitNanos) {
        boolean isPrompt = cpuWait.add(nanos, cpuWaitNanos)
                .filter(span -> span.isComplete() && span.perSecond(total -> total) < PROMPT_CPU_WAIT.toNanos())
                .isPresent();
        return isPrompt || measured.isNetworkBusy()
                ? measured
                : new Workload(measured.disks(), Optional.empty(), measured.mayGiveWayIn());
    }

    private static DiskWork work(Span<DiskCounters> span, boolean flushesCompleteSlowly) {
        long operations = span.perSecond(DiskCounters::operations);
        long bytes = span.perSecond(DiskCounters::bytes);
        if (operations >= IDLE_OPERATIONS_PER_SECOND || bytes >= IDLE_BYTES_PER_SECOND) {
            return new DiskWork(DiskWork.Verdict.SATURATED, operations, bytes);
        }
        if (span.first().isThrottled() || span.last().isThrottled()) {
            return new DiskWork(DiskWork.Verdict.THROTTLED, operations, bytes);
        }
        long requests = span.last().operations() - span.first().operations();
        long requestMs = span.last().requestMs() - span.first().requestMs();
        boolean areRequestsSlow = requests > 0 && requestMs / requests >= SLOW_REQUEST_MS;
        boolean isDefective = span.isComplete() && flushesCompleteSlowly && areRequestsSlow;
        return new DiskWork(
                isDefective ? DiskWork.Verdict.DEFECTIVE : DiskWork.Verdict.INCONCLUSIVE, operations, bytes);
    }

    /** Considers the interfaces that existed at both ends of the span, because those of containers come and go. */
    private static Optional<Long> busiest(Span<Map<String, Long>> span) {
        return span.last().keySet().stream()
                .filter(span.first()::containsKey)
                .map(name -> span.perSecond(bytes -> bytes.getOrDefault(name, 0L)))
                .max(Long::compare);
    }

    private static boolean continues(Map<String, Long> later, Map<String, Long> earlier) {
        return later.entrySet().stream().allMatch(each -> each.getValue() >= earlier.getOrDefault(each.getKey(), 0L));
    }
}
