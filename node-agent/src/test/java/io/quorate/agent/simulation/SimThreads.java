package io.quorate.agent.simulation;

import io.quorate.agent.core.loop.LoopThreads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * The threads of one simulated agent. They are {@link Coroutine}s that wait in the simulated time of the agent's
 * process.
 */
public final class SimThreads implements LoopThreads {
    private static final long MIN_POLL_INTERVAL = 10 * Dice.MS;

    private final SimProcess process;
    private final Events events;
    private final Runnable onProgress;
    private final List<Worker> workers = new ArrayList<>();

    /**
     * Creates the threads of one process.
     *
     * @param onProgress runs whenever an operation has made progress
     */
    SimThreads(SimProcess process, Events events, Runnable onProgress) {
        this.process = process;
        this.events = events;
        this.onProgress = onProgress;
    }

    @Override
    public ExecutorService single(String name) {
        Worker worker = new Worker();
        workers.add(worker);
        return worker;
    }

    /** Keeps the idle pace after a stall, which is the harder case. */
    @Override
    public boolean haveStalledRecently() {
        return false;
    }

    /** Aborts all operations in progress. */
    void kill() {
        workers.forEach(Worker::shutdownNow);
    }

    /** Suspends the calling operation for the given time. */
    void pause(long nanos) {
        Coroutine current = Coroutine.current();
        process.after(nanos, () -> resume(current));
        current.stop();
    }

    /** Stalls the whole agent for the given time, starting now. */
    void stall(long nanos) {
        process.stop();
        events.after(nanos, process::continueRunning);
    }

    private void resume(Coroutine coroutine) {
        coroutine.resume();
        onProgress.run();
    }

    @Override
    public <T> T outcome(CompletableFuture<T> future, Duration limit) throws TimeoutException {
        if (!waitUntil(future::isDone, MIN_POLL_INTERVAL / 2, limit)) {
            throw new TimeoutException();
        }
        return future.join();
    }

    @Override
    public boolean await(BooleanSupplier condition, Duration pollInterval, Duration limit) {
        return waitUntil(condition, Math.max(pollInterval.toNanos(), MIN_POLL_INTERVAL), limit);
    }

    /**
     * Waits for a condition. The operation is resumed only once, at the end, because thread switches are the main cost
     * of the simulation.
     */
    private boolean waitUntil(BooleanSupplier condition, long pollInterval, Duration limit) {
        long until = events.now() + limit.toNanos();
        if (!condition.getAsBoolean()) {
            Coroutine current = Coroutine.current();
            pollLater(current, condition, pollInterval, until);
            current.stop();
        }
        return condition.getAsBoolean();
    }

    private void pollLater(Coroutine waiting, BooleanSupplier condition, long pollInterval, long until) {
        process.after(pollInterval, () -> {
            if (condition.getAsBoolean() || events.now() >= until) {
                resume(waiting);
            } else {
                pollLater(waiting, condition, pollInterval, until);
            }
        });
    }

    /** Runs its tasks sequentially. */
    private final class Worker extends AbstractExecutorService {
        private final Deque<Runnable> tasks = new ArrayDeque<>();
        private Coroutine current = new Coroutine(() -> {});
        private boolean isBusy;
        private boolean isShutDown;

        @Override
        public void execute(Runnable task) {
            if (isShutDown) {
                return;
            }
            tasks.add(task);
            if (!isBusy) {
                isBusy = true;
                process.after(0, this::begin);
            }
        }

        private void begin() {
            current = new Coroutine(this::work);
            resume(current);
        }

        private void work() {
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
            isBusy = false;
        }

        @Override
        public List<Runnable> shutdownNow() {
            isShutDown = true;
            tasks.clear();
            if (isBusy) {
                current.kill();
            }
            return List.of();
        }

        @Override
        public void shutdown() {
            isShutDown = true;
        }

        @Override
        public boolean isShutdown() {
            return isShutDown;
        }

        @Override
        public boolean isTerminated() {
            return isShutDown;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return true;
        }
    }
}
