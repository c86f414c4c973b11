package io.quorate.agent.feature.health;

import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.observation.DiskCounters;
import io.quorate.agent.core.observation.Workload;
import io.quorate.agent.core.observation.WorkloadMeter;
import io.quorate.agent.os.DataVolumes;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Samples the kernel's counters for the disks and the network of a server. This class is not thread-safe. */
final class WorkloadProbe {
    private static final Logger LOG = LoggerFactory.getLogger(WorkloadProbe.class);
    private static final Path CONTROL_GROUPS = Path.of("/sys/fs/cgroup");
    private static final int SENT_BYTES_FIELD = 9;

    private final WorkloadMeter meter = new WorkloadMeter();
    private final KernelDisks disks = new KernelDisks(Path.of("/sys"));
    private final Path data;
    private final FlushProbe flushes;

    WorkloadProbe(Path data, FlushProbe flushes) {
        this.data = data;
        this.flushes = flushes;
    }

    /** Reads the disks only while flushes are slow, and the network only on the primary. Blocks while a volume hangs. */
    Workload sample(boolean isPrimary) {
        boolean isSlow = flushes.latency()
                .filter(flush -> !Degradation.isFast(flush) || flush.latestMs() >= Degradation.SLOW_MS)
                .isPresent();
        Optional<DiskCounters> counters = isSlow ? diskCounters() : Optional.empty();
        Optional<Map<String, Long>> traffic = isPrimary ? networkBytes() : Optional.empty();
        long now = System.nanoTime();
        Workload measured = meter.add(now, flushes.completesSlowly(), counters, traffic);
        return meter.allowForCpuLoad(measured, now, isPrimary ? cpuWaitNanos() : Optional.empty());
    }

    /** Returns how long this thread has been runnable without a CPU, which includes the pauses of a CPU quota. */
    private static Optional<Long> cpuWaitNanos() {
        try {
            String[] fields =
                    RawText.read(Path.of("/proc/thread-self/schedstat")).strip().split(" ", -1);
            return fields.length > 1 ? Optional.of(Long.parseLong(fields[1])) : Optional.empty();
        } catch (IOException | NumberFormatException e) {
            LOG.atDebug().setCause(e).log("could not determine how long the agent waits for a CPU");
            return Optional.empty();
        }
    }

    private Optional<DiskCounters> diskCounters() {
        try {
            long postmaster = LockFile.read(data)
                    .flatMap(LockFile::pid)
                    .orElseThrow(() -> new IOException("the server is not running"));
            // A limit for the agent delays the flushes that it times.
            boolean isThrottled = isThrottled(Long.toString(postmaster)) || isThrottled("self");
            return Optional.of(disks.read(DataVolumes.of(data).values(), isThrottled));
        } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
            LOG.atDebug().setCause(e).log("could not determine how busy the server's disks are");
            return Optional.empty();
        }
    }

    private static boolean isThrottled(String process) throws IOException {
        return IoThrottle.isLimited(RawText.read(Path.of("/proc", process, "cgroup")), CONTROL_GROUPS);
    }

    private static Optional<Map<String, Long>> networkBytes() {
        try {
            return Optional.of(parseInterfaces(RawText.read(Path.of("/proc/self/net/dev"))));
        } catch (IOException | NumberFormatException e) {
            LOG.atDebug().setCause(e).log("could not determine how busy the network is");
            return Optional.empty();
        }
    }

    /** Returns the bytes that each interface other than the loopback has received and sent; see proc_pid_net(5). */
    static Map<String, Long> parseInterfaces(String table) {
        Map<String, Long> bytes = new HashMap<>();
        table.lines()
                .filter(line -> line.contains(":"))
                .map(line -> line.strip().split("[: ]+", -1))
                .filter(fields -> fields.length > SENT_BYTES_FIELD && !fields[0].equals("lo"))
                .forEach(fields -> {
                    bytes.put(fields[0] + " received", Long.parseLong(fields[1]));
                    bytes.put(fields[0] + " sent", Long.parseLong(fields[SENT_BYTES_FIELD]));
                });
        return bytes;
    }
}
