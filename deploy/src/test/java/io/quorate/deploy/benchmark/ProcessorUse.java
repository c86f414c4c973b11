package io.quorate.deploy.benchmark;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Samples the CPU utilization of this machine from construction until it is closed. If no CPU is idle, running steps in
 * parallel does not make them finish sooner.
 */
final class ProcessorUse implements AutoCloseable {
    private static final long SAMPLE_INTERVAL_MILLIS = 20;

    private final NavigableMap<Long, Ticks> samples = new ConcurrentSkipListMap<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> sampling;

    ProcessorUse() {
        sample();
        sampling = thread.scheduleWithFixedDelay(this::sample, 0, SAMPLE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * The CPU time counters of /proc/stat.
     *
     * @param idle the idle time, including I/O wait
     */
    record Ticks(long all, long idle) {
        private static final int IDLE = 3;
        private static final int WAITING = 4;

        /** The later columns repeat guest time that these columns already include. */
        private static final int COLUMNS = 8;

        /**
         * Parses the counters.
         *
         * @param line the first line of /proc/stat
         */
        static Ticks of(String line) {
            long[] columns = Arrays.stream(line.split(" +", -1))
                    .skip(1)
                    .limit(COLUMNS)
                    .mapToLong(Long::parseLong)
                    .toArray();
            return new Ticks(Arrays.stream(columns).sum(), columns[IDLE] + columns[WAITING]);
        }

        double percentBusySince(Ticks before) {
            return 100 - 100.0 * (idle - before.idle) / (all - before.all);
        }
    }

    /** Returns the utilization between the last samples taken before the two {@link System#nanoTime} values. */
    double percentBusy(long from, long until) {
        if (sampling.isDone()) {
            throw new IllegalStateException("CPU sampling has stopped");
        }
        return samples.floorEntry(until)
                .getValue()
                .percentBusySince(samples.floorEntry(from).getValue());
    }

    private void sample() {
        try (BufferedReader lines = Files.newBufferedReader(Path.of("/proc/stat"))) {
            samples.put(System.nanoTime(), Ticks.of(lines.readLine()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
