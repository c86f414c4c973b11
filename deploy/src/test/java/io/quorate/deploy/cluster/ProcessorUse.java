package io.quorate.deploy.cluster;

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

/** How busy all processors of this machine are, from its making until it is closed. Where none is idle, steps side by side end no sooner. */
final class ProcessorUse implements AutoCloseable {
    private static final long BETWEEN_LOOKS_MILLIS = 20;

    private final NavigableMap<Long, Ticks> seen = new ConcurrentSkipListMap<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> looking;

    ProcessorUse() {
        look();
        looking = thread.scheduleWithFixedDelay(this::look, 0, BETWEEN_LOOKS_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** @param idle also while they wait for a disk */
    record Ticks(long all, long idle) {
        private static final int IDLE = 3;
        private static final int WAITING = 4;

        /** The columns after these count the time of guests once more. */
        private static final int COLUMNS = 8;

        /** @param line the first one of /proc/stat */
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

    /** Between the last looks before these two moments of {@link System#nanoTime}. */
    double percentBusy(long from, long until) {
        if (looking.isDone()) {
            throw new IllegalStateException("the processors are not looked at any more");
        }
        return seen.floorEntry(until)
                .getValue()
                .percentBusySince(seen.floorEntry(from).getValue());
    }

    private void look() {
        try (BufferedReader lines = Files.newBufferedReader(Path.of("/proc/stat"))) {
            seen.put(System.nanoTime(), Ticks.of(lines.readLine()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
