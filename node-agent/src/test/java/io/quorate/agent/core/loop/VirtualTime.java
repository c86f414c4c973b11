package io.quorate.agent.core.loop;

import io.quorate.agent.os.BootClock;
import io.quorate.consensus.log.InMemoryLogs;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The virtual time of a whole cluster, which advances only when the test requests it. It serves as boot time, monotonic
 * time and the timer of the Raft log. All nodes share it, so their clocks run at the same rate. This class is
 * thread-safe.
 */
public final class VirtualTime implements BootClock, InMemoryLogs.Timer {
    private final AtomicLong nanos = new AtomicLong(Duration.ofSeconds(1000).toNanos());
    private final PriorityQueue<Due> waiting =
            new PriorityQueue<>(Comparator.comparingLong(Due::at).thenComparingLong(Due::number));
    private long number;

    @Override
    public Duration now() {
        return Duration.ofNanos(nanos.get());
    }

    /** Returns the monotonic time in nanoseconds. */
    long nanoTime() {
        return nanos.get();
    }

    @Override
    public synchronized void after(Duration delay, Runnable task) {
        waiting.add(new Due(nanos.get() + delay.toNanos(), number++, task));
    }

    /**
     * Advances the time, and runs each task that becomes due on the calling thread, at its scheduled time.
     *
     * @param moved runs whenever the time has advanced, before the tasks that became due
     */
    void advance(Duration by, Runnable moved) {
        long until = nanos.get() + by.toNanos();
        for (Optional<Due> next = nextUntil(until); next.isPresent(); next = nextUntil(until)) {
            nanos.set(Math.max(nanos.get(), next.get().at()));
            moved.run();
            next.get().task().run();
        }
        nanos.set(until);
        moved.run();
    }

    private synchronized Optional<Due> nextUntil(long until) {
        Due first = waiting.peek();
        if (first == null || first.at() > until) {
            return Optional.empty();
        }
        waiting.remove();
        return Optional.of(first);
    }

    private record Due(long at, long number, Runnable task) {}
}
