package io.quorate.agent.core.loop;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.RunningTime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Provides the threads and the waiting primitives for the tasks that run alongside the control loop. The simulation
 * supplies an implementation with virtual time.
 */
public interface LoopThreads {
    /** The implementation with platform threads and real time. */
    LoopThreads REAL = new Real();

    /** Returns an executor that runs one task at a time, in submission order. */
    ExecutorService single(String name);

    /**
     * Blocks until the future completes, and returns its result.
     *
     * @throws TimeoutException if it does not complete within the limit
     */
    <T> T outcome(CompletableFuture<T> future, Duration limit)
            throws InterruptedException, ExecutionException, TimeoutException;

    /**
     * Blocks until the condition holds, the limit expires, or the thread is interrupted.
     *
     * @param pollInterval the polling interval
     * @return true if the condition became true in time
     */
    boolean await(BooleanSupplier condition, Duration pollInterval, Duration limit);

    /** Returns true if the threads have recently been stalled, which makes another stall likely. */
    boolean haveStalledRecently();

    /** Uses daemon threads and the monotonic clock of the process. This class is thread-safe. */
    final class Real implements LoopThreads {
        @Override
        public boolean haveStalledRecently() {
            return RunningTime.hasStalledRecently();
        }

        @Override
        public ExecutorService single(String name) {
            return Executors.newSingleThreadExecutor(DaemonThreads.named(name));
        }

        @Override
        public <T> T outcome(CompletableFuture<T> future, Duration limit)
                throws InterruptedException, ExecutionException, TimeoutException {
            return future.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        }

        @Override
        public boolean await(BooleanSupplier condition, Duration pollInterval, Duration limit) {
            long until = System.nanoTime() + limit.toNanos();
            while (!condition.getAsBoolean()) {
                if (System.nanoTime() - until >= 0 || Thread.currentThread().isInterrupted()) {
                    return false;
                }
                LockSupport.parkNanos(pollInterval.toNanos());
            }
            return true;
        }
    }
}
