package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Measures the progress of processes that do not report any, from {@code /proc} (proc(5)). A process has worked between two measurements if
 *
 * <ul>
 *   <li>it has written at least one page or read at least 1 MB, or
 *   <li>it was waiting for the disk at both measurements and was scheduled in between. This covers a long {@code fsync()}, which wakes up as its
 *       pages reach the disk. Or
 *   <li>it has used a noticeable amount of CPU time, or was runnable at both measurements and was scheduled in between.
 * </ul>
 *
 * A process that is stopped, waits for a lock, polls while idle, or waits for a disk that completes nothing has not worked. Not thread-safe.
 */
public final class ProcessWork implements Progress {
    /** A write of less than one page is only a log message or a keepalive, and does not count as progress. */
    private static final long PAGE_BYTES = 8192;

    private static final long READ_BYTES = 1 << 20;

    /**
     * The least CPU time that counts as progress: 50 ms, and at least 1% of the interval. That is more than a process
     * needs for polling.
     */
    private static final long CPU_TICKS = 5;

    private final Supplier<? extends Collection<Long>> processes;
    private final boolean countsComputation;
    private Map<Long, Sample> previous = Map.of();
    private long intervalsWithWork;
    private long bytesWritten;

    /**
     * Creates a measure that counts both I/O and computation as progress.
     *
     * @param processes returns the process IDs to measure; it is called for every measurement
     */
    public ProcessWork(Supplier<? extends Collection<Long>> processes) {
        this(processes, true);
    }

    private ProcessWork(Supplier<? extends Collection<Long>> processes, boolean countsComputation) {
        this.processes = processes;
        this.countsComputation = countsComputation;
    }

    /** Returns a measure that ignores computation, for processes that may be in an endless loop. */
    public static ProcessWork ofInputAndOutput(Supplier<? extends Collection<Long>> processes) {
        return new ProcessWork(processes, false);
    }

    /** Returns the process and all its descendants. */
    public static List<Long> treeOf(ProcessHandle process) {
        return Stream.concat(Stream.of(process), process.descendants())
                .map(ProcessHandle::pid)
                .toList();
    }

    @Override
    public Optional<Long> measure() {
        Map<Long, Sample> current = new HashMap<>();
        try {
            processes.get().forEach(pid -> Sample.of(pid).ifPresent(sample -> current.put(pid, sample)));
        } catch (UncheckedIOException unknown) {
            return Optional.empty();
        }
        boolean hasWorked = false;
        for (Map.Entry<Long, Sample> entry : current.entrySet()) {
            Sample before = previous.get(entry.getKey());
            if (before != null) {
                hasWorked |= entry.getValue().hasTransferredSince(before)
                        || (countsComputation && entry.getValue().hasComputedSince(before));
                bytesWritten += Math.max(0, entry.getValue().written() - before.written());
            }
        }
        previous = current;
        intervalsWithWork += hasWorked ? 1 : 0;
        return Optional.of(intervalsWithWork);
    }

    /** Returns how many bytes the processes have written to files, pipes and sockets between the first and the latest measurement. */
    public long bytesWritten() {
        return bytesWritten;
    }

    /** Returns how many bytes a process has written since it started, or 0 if the kernel does not report that. */
    public static long bytesWrittenBy(long pid) {
        return Sample.number(Sample.file(pid, "io"), "wchar:");
    }

    private record Sample(long nanos, char state, long ticks, long switches, long read, long written) {

        static Optional<Sample> of(long pid) {
            String stat = file(pid, "stat");
            if (stat.isEmpty()) {
                return Optional.empty();
            }
            ProcessStatus process = ProcessStatus.parse(stat);
            String status = file(pid, "status");
            String io = file(pid, "io");
            return Optional.of(new Sample(
                    System.nanoTime(),
                    process.state(),
                    process.cpuTicks(),
                    number(status, "voluntary_ctxt_switches:") + number(status, "nonvoluntary_ctxt_switches:"),
                    number(io, "rchar:"),
                    number(io, "wchar:")));
        }

        boolean hasTransferredSince(Sample before) {
            return written - before.written >= PAGE_BYTES
                    || read - before.read >= READ_BYTES
                    || (state == 'D' && before.state == 'D' && switches > before.switches);
        }

        boolean hasComputedSince(Sample before) {
            long seconds = TimeUnit.NANOSECONDS.toSeconds(nanos - before.nanos);
            return ticks - before.ticks >= Math.max(CPU_TICKS, seconds)
                    || (isBusy() && before.isBusy() && switches > before.switches);
        }

        private boolean isBusy() {
            return state == 'R' || state == 'D';
        }

        /** Returns an empty text if the process has exited, or if the kernel does not provide the file to this user. */
        private static String file(long pid, String name) {
            try {
                return Files.readString(Path.of("/proc", Long.toString(pid), name), StandardCharsets.ISO_8859_1);
            } catch (IOException unavailable) {
                return "";
            }
        }

        private static long number(String text, String label) {
            return text.lines()
                    .filter(line -> line.startsWith(label))
                    .mapToLong(line ->
                            Long.parseLong(line.substring(label.length()).strip()))
                    .findFirst()
                    .orElse(0);
        }
    }
}
