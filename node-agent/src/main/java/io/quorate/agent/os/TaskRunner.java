package io.quorate.agent.os;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs one {@link Task} on its own thread, so that a blocked task delays no other. The short period applies after a run
 * that failed or has work left, and for 20 s after any event of its {@link Scheduler}, because a change has consequences
 * that no event announces. Otherwise the idle period applies. A repeated failure is logged once. This class is thread-safe.
 */
public final class TaskRunner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TaskRunner.class);
    private static final Duration SETTLING = Duration.ofSeconds(20);
    private static final Duration MAX_YIELD = Duration.ofMillis(1500);
    private static final Duration RECONNECT = Duration.ofMillis(400);
    private static final long NEVER = Long.MAX_VALUE / 2;

    private final Task task;
    private final Work work;
    private final Thread thread;
    private final Queue<Runnable> queue = new ArrayDeque<>();
    private final Runnable run = this::runOnce;
    private Duration idlePeriod = Duration.ZERO;
    private long settledAt = System.nanoTime();
    private long dueAt = settledAt + NEVER;
    private long outageEnd = settledAt;
    private volatile boolean hasRun;
    private boolean isStopped;
    private volatile Optional<Throwable> lastFailure = Optional.empty();

    /** Performs one run, and returns true if the task is idle, or false if it needs its short period. */
    public interface Work {
        boolean run() throws Exception;
    }

    /** Performs one run of a task that is idle unless it fails. */
    public interface Action {
        void run() throws Exception;
    }

    public TaskRunner(Task task, Work work) {
        this.task = task;
        this.work = work;
        this.thread = DaemonThreads.create(task.thread, this::serve);
    }

    public static TaskRunner of(Task task, Action action) {
        return new TaskRunner(task, () -> {
            action.run();
            return true;
        });
    }

    public void start() {
        start(task.idlePeriod);
    }

    /** Starts the task with a configured idle period. */
    public synchronized void start(Duration period) {
        idlePeriod = period;
        runAfter(task.events.contains(TaskEvent.START) ? Duration.ZERO : task.shortPeriod);
    }

    synchronized void on(TaskEvent event) {
        settle();
        // The first run keeps its delay, in which the Raft log catches up.
        if (hasRun && task.events.contains(event)) {
            // An edit can endanger acknowledged commits, so its repair does not yield.
            outageEnd = event == TaskEvent.SERVER_EDIT ? System.nanoTime() : outageEnd;
            notifyAll();
            runSoon();
        }
    }

    synchronized void settle() {
        settledAt = System.nanoTime() + SETTLING.toNanos();
        runAfter(task.shortPeriod);
    }

    synchronized void setOutage(boolean isOngoing) {
        long now = System.nanoTime();
        if (isOngoing && Task.YIELDING.contains(task)) {
            outageEnd = now + NEVER;
        } else if (outageEnd - now > RECONNECT.toNanos()) {
            outageEnd = now + RECONNECT.toNanos();
            notifyAll();
        }
    }

    /** Returns true shortly after an event. */
    public synchronized boolean isSettling() {
        return settledAt - System.nanoTime() > 0;
    }

    /** Requests an additional run. Several requests that are waiting result in one run. */
    public synchronized void runSoon() {
        var _ = queue.contains(run) || execute(run);
    }

    /** Brings the next periodic run forward, unless it is due before the delay has passed. */
    public synchronized void runAfter(Duration delay) {
        long at = System.nanoTime() + delay.toNanos();
        if (at - dueAt < 0) {
            dueAt = at;
            wake();
        }
    }

    /** Runs another action on the task's thread, between two runs. Returns false if the task has been stopped. */
    public synchronized boolean execute(Runnable action) {
        wake();
        return !isStopped && queue.add(action);
    }

    private synchronized void wake() {
        if (thread.getState() == Thread.State.NEW && !isStopped) {
            thread.start();
        }
        notifyAll();
    }

    private void serve() {
        for (Optional<Runnable> next = awaitNext(); next.isPresent(); next = awaitNext()) {
            try {
                next.get().run();
            } catch (RuntimeException | Error failure) {
                LOG.atError().setCause(failure).log("background task {} failed unexpectedly", task.thread);
                runAfter(task.shortPeriod);
            }
        }
    }

    private synchronized Optional<Runnable> awaitNext() {
        long latest = System.nanoTime() + NEVER;
        while (true) {
            // An interrupt cancels only the run at which it was aimed.
            var _ = Thread.interrupted();
            long now = System.nanoTime();
            if (dueAt - now <= 0) {
                dueAt += NEVER;
                runSoon();
            }
            long wait = queue.isEmpty() ? dueAt - now : 0;
            if (queue.size() == 1 && queue.contains(run)) {
                latest = now + Math.min(latest - now, MAX_YIELD.toNanos());
                wait = Math.min(latest - now, outageEnd - now);
            }
            if (isStopped || wait <= 0) {
                return Optional.ofNullable(queue.poll());
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, wait);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Performs one run on the calling thread. The caller must ensure that it does not overlap with another. */
    public void runOnce() {
        hasRun = true;
        boolean isIdle = false;
        try {
            isIdle = work.run();
            lastFailure = Optional.empty();
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        } catch (Exception failure) {
            if (!lastFailure.map(Throwable::toString).equals(Optional.of(failure.toString()))) {
                LOG.atLevel(task.failureLevel)
                        .setCause(
                                failure instanceof RuntimeException && task.failureLevel != Level.INFO ? failure : null)
                        .log("could not {}: {}", task.purpose, failure.toString());
            }
            lastFailure = Optional.of(failure);
        }
        synchronized (this) {
            Duration period = isIdle && !isSettling() ? idlePeriod : task.shortPeriod;
            if (!period.isZero() && Thread.currentThread() == thread) {
                runAfter(period);
            }
        }
    }

    public Optional<Throwable> lastFailure() {
        return lastFailure;
    }

    /** Stops the task without waiting. The current run and the requests that are waiting still complete. */
    public synchronized void stopAfterCurrentRun() {
        isStopped = true;
        notifyAll();
    }

    /** Stops the task and interrupts the current run, unless the task has already been stopped. Does not wait. */
    @Override
    public synchronized void close() {
        if (!isStopped) {
            isStopped = true;
            queue.clear();
            thread.interrupt();
        }
    }
}
