package io.quorate.consensus.ratis;

import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.Leadership;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@code log-listener} thread, which notifies subscribers so that they do not run on Ratis threads. Several
 * consecutive changes may be reported in one call, always with the newest state.
 */
final class LogListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogListener.class);
    static final long POLL_MILLIS = 100;
    private static final long FOLLOWER_POLL_MILLIS = 500;
    private static final long CLOSE_MILLIS = 1000;

    private final List<Consumer<AppliedState>> subscribers = new CopyOnWriteArrayList<>();
    private final Semaphore changes = new Semaphore(0);
    private final Supplier<AppliedState> applied;
    private final Supplier<Leadership> leadership;
    private final BooleanSupplier everyPoll;
    private final Consumer<String> died;
    private final Thread thread = new Thread(this::run, "log-listener");
    private volatile boolean isClosed;
    private @Nullable Leadership lastReported;

    /**
     * Creates the listener without starting its thread.
     *
     * @param everyPoll a task that runs on the listener's thread about every 100 ms. It returns true if this node
     *     follows a leader, and then runs less often, because only a leader has urgent duties.
     */
    LogListener(
            Supplier<AppliedState> applied,
            Supplier<Leadership> leadership,
            BooleanSupplier everyPoll,
            Consumer<String> died) {
        this.applied = applied;
        this.leadership = leadership;
        this.everyPoll = everyPoll;
        this.died = died;
        thread.setDaemon(true);
    }

    void start() {
        lastReported = leadership.get();
        thread.start();
    }

    void subscribe(Consumer<AppliedState> subscriber) {
        subscribers.add(subscriber);
    }

    /** Signals a change to the listener's thread. This method never blocks. */
    void changed() {
        changes.release();
    }

    @Override
    public void close() {
        isClosed = true;
        thread.interrupt();
        if (Thread.currentThread() == thread) {
            return;
        }
        try {
            thread.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try {
            watch();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException | Error e) {
            LOG.atError().setCause(e).log("the Raft log listener thread failed");
            died.accept("the Raft log listener thread failed: " + e);
        }
    }

    private void watch() throws InterruptedException {
        boolean isFollowing = false;
        while (!isClosed) {
            boolean hasChanged =
                    changes.tryAcquire(isFollowing ? FOLLOWER_POLL_MILLIS : POLL_MILLIS, TimeUnit.MILLISECONDS);
            changes.drainPermits();
            isFollowing = everyPoll.getAsBoolean();
            // Ratis does not notify a follower that has lost its leader.
            Leadership now = leadership.get();
            if (hasChanged || !now.equals(lastReported)) {
                lastReported = now;
                AppliedState newest = applied.get();
                subscribers.forEach(subscriber -> notifySubscriber(subscriber, newest));
            }
        }
    }

    private static void notifySubscriber(Consumer<AppliedState> subscriber, AppliedState newest) {
        try {
            subscriber.accept(newest);
        } catch (RuntimeException e) {
            LOG.atError().setCause(e).log("a subscriber of the Raft log threw an exception");
        }
    }
}
