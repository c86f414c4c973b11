package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.HostProcesses;
import io.quorate.chaos.lab.HostProcesses.State;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Measures, on a thread of its own, when the last of some backends is killed and when it exits. It polls one backend at a time, so it uses little
 * CPU time. Each measured time is later than the real one by up to a polling interval and one pass over the backends.
 */
final class KillWatch {
    private static final Duration POLL = Duration.ofMillis(10);

    private final HostProcesses host;
    private final List<ProcessHandle> backends;
    private final LongSupplier clock;
    private CompletableFuture<Void> polling = CompletableFuture.allOf();
    private volatile boolean isCancelled;
    private volatile Optional<Long> deadline = Optional.empty();
    private volatile Optional<Long> killed = Optional.empty();
    private volatile Optional<Long> exited = Optional.empty();

    /**
     * Creates the monitor without starting it.
     *
     * @param clock returns the time of the history, in nanoseconds
     */
    KillWatch(HostProcesses host, List<ProcessHandle> backends, LongSupplier clock) {
        this.host = host;
        this.backends = List.copyOf(backends);
        this.clock = clock;
    }

    void start() {
        polling = CompletableFuture.runAsync(this::poll, task -> new Thread(task, "kill-watch").start());
    }

    private void poll() {
        killed = awaitAll(State.KILLED, this::readDeadline);
        exited = awaitAll(State.EXITED, () -> {});
    }

    private void readDeadline() {
        host.timeToLeaseDeadline().ifPresent(left -> deadline = Optional.of(clock.getAsLong() + left.toNanos()));
    }

    /**
     * Returns the time at which all backends had reached the state, or empty if the watch was cancelled before that.
     */
    private Optional<Long> awaitAll(State wanted, Runnable whileWaiting) {
        for (ProcessHandle backend : backends) {
            while (HostProcesses.state(backend).compareTo(wanted) < 0) {
                if (isCancelled) {
                    return Optional.empty();
                }
                whileWaiting.run();
                LockSupport.parkNanos(POLL.toNanos());
            }
        }
        return Optional.of(clock.getAsLong());
    }

    /** Returns whether the last deadline that was seen before the backends were killed has passed. */
    boolean hasLeaseExpired() {
        return deadline.filter(time -> time <= clock.getAsLong()).isPresent();
    }

    /** Stops the watch and returns the measurements, or throws the exception that made the measurement fail. */
    KillTiming stop(Optional<Long> firstCommit) {
        cancel();
        polling.join();
        return new KillTiming(deadline, killed, exited, firstCommit);
    }

    void cancel() {
        isCancelled = true;
    }
}
