package io.quorate.deploy.degradation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The smallest work in any 20 s and the longest flush during a load, which show how far the load is from looking like a defect. */
record DiskWatch(long operationsPerSecond, long kilobytesPerSecond, long longestFlushMs) {
    private static final int WINDOW_SECONDS = 20;

    private record Reading(long nanos, long operations, long kilobytes) {}

    /** Watches the devices for the given time. The flushes are timed on the last volume, which holds the WAL. */
    static DiskWatch during(Duration time, List<Path> volumes) throws IOException {
        List<Reading> readings = new ArrayList<>();
        Path probe = volumes.getLast().resolve("flush-probe");
        long end = System.nanoTime() + time.toNanos();
        AtomicLong longest = new AtomicLong();
        CompletableFuture<Void> flush = CompletableFuture.completedFuture(null);
        long flushBegin = 0;
        while (System.nanoTime() - end < 0) {
            readings.add(read(volumes));
            if (flush.isDone()) {
                flush.join();
                flushBegin = System.nanoTime();
                flush = CompletableFuture.runAsync(() -> longest.accumulateAndGet(flushNanos(probe), Math::max));
            } else {
                longest.accumulateAndGet(System.nanoTime() - flushBegin, Math::max);
            }
            DiskLoadIT.pause(Duration.ofSeconds(1));
        }
        return new DiskWatch(
                smallest(readings, Reading::operations),
                smallest(readings, Reading::kilobytes),
                longest.get() / 1_000_000);
    }

    private static long flushNanos(Path file) {
        long begin = System.nanoTime();
        try {
            Files.write(
                    file, new byte[1], StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return System.nanoTime() - begin;
    }

    private static Reading read(List<Path> volumes) throws IOException {
        long operations = 0;
        long sectors = 0;
        for (Path volume : volumes) {
            Path stat = Path.of(Files.getFileStore(volume).name().replace("/dev/", "/sys/block/"), "stat");
            long[] fields = Stream.of(Files.readString(stat).strip().split(" +", -1))
                    .mapToLong(Long::parseLong)
                    .toArray();
            operations += fields[0] + fields[4] + fields[11] + fields[15];
            sectors += fields[2] + fields[6] + fields[13];
        }
        return new Reading(System.nanoTime(), operations, sectors * 512 / 1000);
    }

    private static long smallest(List<Reading> readings, ToLongFunction<Reading> counter) {
        return IntStream.range(WINDOW_SECONDS, readings.size())
                .mapToLong(last -> {
                    Reading from = readings.get(last - WINDOW_SECONDS);
                    Reading to = readings.get(last);
                    return 1_000_000_000
                            * (counter.applyAsLong(to) - counter.applyAsLong(from))
                            / (to.nanos() - from.nanos());
                })
                .min()
                .orElseThrow();
    }
}
