package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Limits the time for which a call is blocked. Waiting for a CPU and pauses of the whole JVM do not count. */
final class BlockedTime {
    private static final Duration TICK = Duration.ofMillis(20);

    private BlockedTime() {}

    static <T> T assertBelow(Duration limit, Supplier<T> call) {
        AtomicLong ticks = new AtomicLong();
        ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
        try {
            Path status = Path.of("/proc/thread-self/status").toRealPath();
            Future<?> sampling = sampler.scheduleWithFixedDelay(
                    () -> ticks.addAndGet(isRunnable(status) ? 0 : 1),
                    TICK.toMillis(),
                    TICK.toMillis(),
                    TimeUnit.MILLISECONDS);
            T result = call.get();
            assertThat(sampling.isDone()).as("the sampling has failed").isFalse();
            assertThat(TICK.multipliedBy(ticks.get())).as("the blocked time").isLessThan(limit);
            return result;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            sampler.shutdown();
        }
    }

    private static boolean isRunnable(Path status) {
        try {
            return Files.readString(status).contains("State:\tR");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
