package io.quorate.agent.postgres.health;

import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.agent.os.RunningTime;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.health.Activity.Processes;
import io.quorate.agent.postgres.health.Activity.State;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * Decides whether a server that responds late is slow or hung. The server is sampled only on request, so a server that
 * responds in time costs nothing. An instance belongs to one postmaster. This class is thread-safe.
 */
public final class ServerProgress {
    /** How long a disk may complete no write, in addition to {@link ResponseTimeouts#grace}. */
    private static final Duration DISK_STALL = Duration.ofSeconds(4);

    /**
     * The shorter limit for a sampled disk stall. Sampling begins only after the server is late, so a stall is observed
     * for less time than it has lasted.
     */
    private static final Duration OBSERVED_DISK_STALL = Duration.ofSeconds(2);

    /** The statistics of a device include the writes of other programs, so they count only for this long after the server's own I/O last advanced. */
    private static final Duration DISK_QUEUE = Duration.ofSeconds(30);

    private final ResponseTimeouts timeouts;
    private final LongFunction<Activity> sampler;
    private final LongSupplier nanoTime;
    private OptionalLong lastProgress = OptionalLong.empty();
    private OptionalLong lastDiskWrite = OptionalLong.empty();
    private OptionalLong lastWakeUp = OptionalLong.empty();
    private OptionalLong lastFlushProgress = OptionalLong.empty();

    public ServerProgress(long postmaster, ServerFiles files, ResponseTimeouts timeouts) {
        this(timeouts, new ActivitySampler(postmaster, files), RunningTime::nanoTime);
    }

    ServerProgress(ResponseTimeouts timeouts, LongFunction<Activity> sampler, LongSupplier nanoTime) {
        this.timeouts = timeouts;
        this.sampler = sampler;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns true if a server that has not responded to a query or a connection attempt is merely slow. Busy backends
     * do not count as progress if the postmaster is stopped or a disk completes no writes.
     *
     * @param waited how long the response has been outstanding
     * @param isWalWaiting true if the latest response showed WAL that had not been flushed
     */
    public synchronized boolean excusesLateAnswer(Duration waited, boolean isWalWaiting) {
        long now = nanoTime.getAsLong();
        Activity activity = sample(now);
        Processes processes = activity.processes();
        if (activity.isWalDiskWriting() || (activity.isDataDiskWriting() && !isWalWaiting)) {
            lastDiskWrite = OptionalLong.of(now);
        }
        Duration stalled = since(lastDiskWrite, now, processes.blockedFor());
        boolean isDiskHung = (exceeds(stalled, OBSERVED_DISK_STALL) && exceeds(waited, DISK_STALL))
                || (exceeds(stalled, DISK_STALL) && isWalWaiting)
                || (exceeds(processes.blockedFor(), DISK_QUEUE) && exceeds(since(lastWakeUp, now, waited), DISK_QUEUE));
        if (isDiskHung || activity.postmaster() == State.NOT_FOUND || isOverdue(waited)) {
            return false;
        }
        // A stopped process may hold the lock that the query waits for. Only a real shortage of CPU is a better
        // explanation.
        boolean isComputing = processes.isAnyStopped() ? processes.isStarved() : processes.isComputing();
        if (activity.postmaster() == State.ALIVE
                && (isComputing || processes.isWriting() || processes.isWaitingForDisk())) {
            lastProgress = OptionalLong.of(now);
            return true;
        }
        return !exceeds(since(lastProgress, now, waited), Duration.ZERO);
    }

    /**
     * Returns whether a primary whose WAL has not been flushed is merely slow: the flush waits for a disk that completes other writes, or no
     * process is blocked and the process that has to flush may be waiting for a processor.
     *
     * @param waited how long the flush position has not advanced although WAL was waiting
     */
    public synchronized boolean excusesLateFlush(Duration waited) {
        long now = nanoTime.getAsLong();
        Activity activity = sample(now);
        Processes processes = activity.processes();
        boolean isQueued = processes.isWaitingForDisk()
                && activity.isWalDiskWriting()
                && since(lastWakeUp, now, waited).compareTo(DISK_QUEUE.minus(DISK_STALL)) <= 0;
        boolean isStarved = processes.isStarved() && processes.blockedFor().isZero();
        if ((isQueued || isStarved) && !processes.isAnyStopped()) {
            lastFlushProgress = OptionalLong.of(now);
        }
        return !isOverdue(waited) && !exceeds(since(lastFlushProgress, now, waited), DISK_STALL);
    }

    private Activity sample(long now) {
        Activity activity = sampler.apply(now);
        if (activity.processes().isDiskWaitAdvancing()) {
            lastWakeUp = OptionalLong.of(now);
        }
        return activity;
    }

    private boolean isOverdue(Duration waited) {
        return waited.compareTo(timeouts.longestWait()) >= 0;
    }

    private boolean exceeds(Duration time, Duration limit) {
        return time.compareTo(limit.plus(timeouts.grace())) >= 0;
    }

    private static Duration since(OptionalLong moment, long now, Duration atMost) {
        return moment.isEmpty() ? atMost : Duration.ofNanos(Math.min(now - moment.getAsLong(), atMost.toNanos()));
    }
}
