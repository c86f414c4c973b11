package io.quorate.agent.process;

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
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Measures the progress of processes that do not report any, from {@code /proc} (proc(5)). A process has worked between two measurements if
 *
 * <ul>
 *   <li>it has written at least one page, or
 *   <li>it was running or waiting for the disk at both measurements, and was scheduled in between. This covers computation and a long
 *       {@code fsync()}, which wakes up as its pages reach the disk.
 * </ul>
 *
 * A process that is stopped, waits for a lock, polls while idle, or waits for a disk that completes nothing has not worked. Not thread-safe.
 */
public final class ProcessWork implements Progress {
    /** Less than a page is a log message or a keepalive. */
    private static final long PAGE_BYTES = 8192;

    /** Positions of {@code utime} and {@code stime} in {@code stat}, counted from the state. */
    private static final int USER_TICKS = 11;

    private static final int SYSTEM_TICKS = 12;

    private final Supplier<? extends Collection<Long>> processes;
    private Map<Long, Sample> previous = Map.of();
    private long intervalsWithWork;
    private long bytesWritten;

    /** @param processes returns the process IDs to measure; it is called for every measurement */
    public ProcessWork(Supplier<? extends Collection<Long>> processes) {
        this.processes = processes;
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
                hasWorked |= entry.getValue().showsWorkSince(before);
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

    /** @param scheduled a sum of CPU time and context switches, which changes whenever the process runs */
    private record Sample(boolean isBusy, long scheduled, long written) {

        static Optional<Sample> of(long pid) {
            String stat = read(pid, "stat");
            if (stat.isEmpty()) {
                return Optional.empty();
            }
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            String status = read(pid, "status");
            long scheduled = Long.parseLong(fields[USER_TICKS])
                    + Long.parseLong(fields[SYSTEM_TICKS])
                    + number(status, "voluntary_ctxt_switches:")
                    + number(status, "nonvoluntary_ctxt_switches:");
            boolean isBusy = fields[0].equals("R") || fields[0].equals("D");
            return Optional.of(new Sample(isBusy, scheduled, number(read(pid, "io"), "wchar:")));
        }

        boolean showsWorkSince(Sample before) {
            return written - before.written >= PAGE_BYTES || (isBusy && before.isBusy && scheduled > before.scheduled);
        }

        /** Returns an empty text if the process has exited, or if the kernel does not provide the file to this user. */
        private static String read(long pid, String name) {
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
