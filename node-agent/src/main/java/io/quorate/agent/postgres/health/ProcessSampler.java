package io.quorate.agent.postgres.health;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.health.Activity.Processes;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringTokenizer;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Samples a postmaster and its children in {@code /proc} (proc(5)). A sample reads one file for each process. The interval between samples grows
 * with the number of processes, so that the share of a processor that sampling takes stays the same. Not thread-safe.
 */
final class ProcessSampler {
    private static final Duration FIRST_INTERVAL = Duration.ofMillis(50);
    private static final Duration MIN_INTERVAL = Duration.ofMillis(400);
    private static final Duration INTERVAL_PER_PROCESS = Duration.ofNanos(400_000);

    /** An older sample belongs to an earlier incident, and says nothing about the time since. */
    private static final Duration MAX_AGE = Duration.ofSeconds(5);

    /** The kernel lists the children in the order of their start, so the checkpointer and the WAL writer are among the first. */
    private static final int BACKGROUND_PROCESSES = 16;

    private static final long TICK_NANOS = 10_000_000;

    /** The minimum CPU share and, below, write rate that count as progress. The agent's own queries stay below both. */
    private static final double MIN_CPU_SHARE = 0.1;

    private static final long MIN_BYTES_PER_SECOND = 128 << 10;

    private final long postmaster;
    private Map<Long, Sample> previous = Map.of();
    private Processes summary = Processes.IDLE;
    private long sampledAt;
    private Duration interval = Duration.ZERO;

    ProcessSampler(long postmaster) {
        this.postmaster = postmaster;
    }

    /** Returns the latest summary, after taking a new sample if one is due. */
    Processes sample(long now) {
        long elapsed = now - sampledAt;
        if (!previous.isEmpty() && elapsed < interval.toNanos()) {
            return summary;
        }
        if (elapsed > interval.plus(MAX_AGE).toNanos()) {
            previous = Map.of();
        }
        if (previous.isEmpty()) {
            // A single sample proves nothing: a backend that was just started for a client's retry is runnable on a
            // server that hangs.
            previous = readAll(now);
            long start = System.nanoTime();
            LockSupport.parkNanos(FIRST_INTERVAL.toNanos());
            elapsed = System.nanoTime() - start;
            interval = MIN_INTERVAL;
        } else {
            interval = MIN_INTERVAL.plus(INTERVAL_PER_PROCESS.multipliedBy(previous.size()));
        }
        Map<Long, Sample> current = readAll(now);
        summary = summarize(current, elapsed, now);
        previous = current;
        sampledAt = now;
        return summary;
    }

    private Map<Long, Sample> readAll(long now) {
        Map<Long, Sample> all = new HashMap<>();
        for (long pid : processes()) {
            read(pid, all.size() < BACKGROUND_PROCESSES, now).ifPresent(sample -> all.put(pid, sample));
        }
        return all;
    }

    private Processes summarize(Map<Long, Sample> current, long elapsed, long now) {
        long ticks = 0;
        long written = 0;
        long blocked = 0;
        boolean isStarved = false;
        boolean isWaitingForDisk = false;
        boolean isDiskWaitAdvancing = false;
        for (Map.Entry<Long, Sample> entry : current.entrySet()) {
            Sample sample = entry.getValue();
            Sample before = previous.get(entry.getKey());
            if (before != null) {
                long used = sample.ticks() - before.ticks();
                ticks += used;
                written += before.written() > 0 ? Math.max(0, sample.written() - before.written()) : 0;
                isStarved |= sample.state() == 'R' && before.state() == 'R' && !isNoticeable(used, elapsed);
                isWaitingForDisk |= sample.state() == 'D';
                isDiskWaitAdvancing |=
                        before.state() == 'D' && sample.state() == 'D' && sample.wakeUps() > before.wakeUps();
                blocked = Math.max(blocked, now - sample.blockedSince());
            }
        }
        return new Processes(
                isStarved || isNoticeable(ticks, elapsed),
                isStarved,
                written > 0 && written * 1e9 / elapsed >= MIN_BYTES_PER_SECOND,
                current.values().stream().anyMatch(sample -> sample.state() == 'T' || sample.state() == 't'),
                isWaitingForDisk,
                isDiskWaitAdvancing,
                Duration.ofNanos(blocked));
    }

    private static boolean isNoticeable(long ticks, long elapsed) {
        return ticks > 1 && ticks * TICK_NANOS >= elapsed * MIN_CPU_SHARE;
    }

    private List<Long> processes() {
        List<Long> pids = new ArrayList<>(List.of(postmaster));
        Optional<String> children = file(postmaster, "task/" + postmaster + "/children");
        if (children.isPresent()) {
            for (StringTokenizer tokens = new StringTokenizer(children.get()); tokens.hasMoreTokens(); ) {
                pids.add(Long.parseLong(tokens.nextToken()));
            }
        } else {
            // The kernel was built without CONFIG_PROC_CHILDREN. This reads all of /proc.
            Stream<ProcessHandle> found = ProcessHandle.of(postmaster).stream().flatMap(ProcessHandle::children);
            found.forEach(child -> pids.add(child.pid()));
        }
        return pids;
    }

    private Optional<Sample> read(long pid, boolean isBackground, long now) {
        return file(pid, "stat")
                .filter(stat -> !stat.isEmpty())
                .map(ProcessStatus::parse)
                .map(process -> {
                    char state = process.state();
                    long ticks = process.cpuTicks();
                    String io = isBackground || state == 'D' ? file(pid, "io").orElse("") : "";
                    long written = counter(io, "wchar:");
                    long work = ticks + process.majorFaults() + counter(io, "rchar:") + written;
                    long wakeUps =
                            state == 'D' ? counter(file(pid, "status").orElse(""), "voluntary_ctxt_switches:") : 0;
                    return new Sample(
                            state, ticks, written, work, wakeUps, blockedSince(previous.get(pid), state, work, now));
                });
    }

    private static long blockedSince(@Nullable Sample before, char state, long work, long now) {
        boolean isStillBlocked = before != null && state == 'D' && before.state() == 'D' && before.work() == work;
        return before != null && isStillBlocked ? before.blockedSince() : now;
    }

    private static long counter(String io, String label) {
        int start = io.indexOf(label);
        return start < 0
                ? 0
                : Long.parseLong(io.substring(start + label.length(), io.indexOf('\n', start))
                        .strip());
    }

    /**
     * Reads a file in {@code /proc/PID}. Returns empty if the process has exited or the file is not available; such a
     * process contributes no evidence.
     */
    static Optional<String> file(long pid, String name) {
        try (InputStream in = new FileInputStream("/proc/" + pid + "/" + name)) {
            return Optional.of(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1));
        } catch (IOException unavailable) {
            return Optional.empty();
        }
    }

    /**
     * One sample of one process.
     *
     * @param work a sum of counters that changes whenever the process computes, reads, writes or swaps in a page
     */
    private record Sample(char state, long ticks, long written, long work, long wakeUps, long blockedSince) {}
}
