package io.quorate.agent.core.fencing;

import io.quorate.agent.os.BootClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the end of a lease inside the agent. The thread {@code lease-deadline} kills PostgreSQL when the deadline of
 * the {@link LeaseClock} has passed. It waits for no other thread before its first attempt, and the fence action that
 * it runs must not do so either. It logs only afterwards, because logging can block.
 *
 * <p>It fences once for each deadline, and retries for as long as fencing fails and the deadline is unchanged. It
 * checks every 50 ms while a lease is held, because a suspended machine can resume after its deadline. If the clock
 * cannot be read, the deadline counts as passed.
 */
public final class DeadlineFence implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DeadlineFence.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final LeaseClock lease;
    private final BootClock clock;
    private final BooleanSupplier fence;
    private final Thread thread;
    private volatile boolean isClosed;

    /** The deadline for which fencing has succeeded. Accessed only by the deadline thread. */
    private @Nullable Duration fenced;

    /** The number of consecutive failed attempts. Accessed only by the deadline thread. */
    private int failures;

    /** Creates an instance without starting its thread, for callers that invoke {@link #check} themselves. */
    DeadlineFence(LeaseClock lease, BootClock clock, BooleanSupplier fence) {
        this.lease = lease;
        this.clock = clock;
        this.fence = fence;
        this.thread = new Thread(this::watch, "lease-deadline");
        thread.setDaemon(true);
    }

    /**
     * Creates an instance and starts its thread.
     *
     * @param clock a dedicated clock, so that no lock is shared with other threads
     * @param fence kills all PostgreSQL processes and restores the standing fence, within its own timeout; returns true
     *     if no process is left and the fence is in place
     */
    public static DeadlineFence start(LeaseClock lease, BootClock clock, BooleanSupplier fence) {
        DeadlineFence started = new DeadlineFence(lease, clock, fence);
        lease.onLeaseStart(() -> LockSupport.unpark(started.thread));
        started.thread.start();
        return started;
    }

    /** Returns false if the thread has exited. The node must not hold a lease in that case. */
    public boolean isAlive() {
        return thread.isAlive();
    }

    /**
     * Stops the thread without fencing, and waits up to 5 s for fencing that is in progress. Call this only when no
     * server is writable.
     */
    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
        try {
            thread.join(STOP_TIMEOUT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void watch() {
        while (!isClosed) {
            try {
                check();
            } catch (Throwable broken) {
                // Catch everything, because this thread must never stop checking the deadline. The next check retries
                // whatever failed.
                reportException(broken);
            }
            // This thread is never interrupted on purpose, and an interrupt flag that stayed set would make it spin.
            Thread.interrupted();
            if (lease.epoch().isPresent()) {
                LockSupport.parkNanos(untilNextCheck().toNanos());
            } else if (!isClosed) {
                LockSupport.park(this);
            }
        }
    }

    void check() {
        Optional<Duration> deadline = lease.deadline();
        if (deadline.isEmpty() || deadline.get().equals(fenced) || !isPassed(deadline.get())) {
            return;
        }
        if (!deadline.equals(lease.deadline())) {
            // The lease was renewed or ended while this thread was stalled. The next check uses the current deadline.
            return;
        }
        // Logging can block on a busy disk, so fence first.
        boolean isFenced = fence.getAsBoolean();
        if (failures == 0) {
            LOG.atWarn()
                    .addKeyValue("deadline", deadline.get())
                    .log("the lease deadline has passed: fencing PostgreSQL");
        }
        if (isFenced) {
            fenced = deadline.get();
            failures = 0;
            LOG.atWarn()
                    .addKeyValue("deadline", deadline.get())
                    .log("PostgreSQL is fenced: all of its processes have exited, and the fence is in place");
        } else {
            reportFailure(
                    "could not fence PostgreSQL after the lease deadline: processes are still running, or the fence is not in place; retrying",
                    null);
        }
    }

    private boolean isPassed(Duration deadline) {
        try {
            return clock.now().compareTo(deadline) >= 0;
        } catch (RuntimeException unreadable) {
            return true;
        }
    }

    /**
     * Returns the time until the next check: the polling interval, or the time until the deadline if that is shorter.
     */
    private Duration untilNextCheck() {
        return lease.remaining()
                .filter(left -> left.compareTo(POLL_INTERVAL) < 0)
                .orElse(POLL_INTERVAL);
    }

    private void reportException(Throwable broken) {
        try {
            reportFailure("could not kill PostgreSQL after the lease deadline; retrying", broken);
        } catch (Throwable unloggable) {
            // The failure cannot be logged, and the thread must keep running.
        }
    }

    /** Logs the first of a series of failures, and then every 100th, which is about every 5 s. */
    private void reportFailure(String message, @Nullable Throwable cause) {
        if (failures++ % 100 == 0) {
            LOG.atError().setCause(cause).log(message);
        }
    }
}
