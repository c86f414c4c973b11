package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.ServerProcesses;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the server on the thread {@code server-watch}: periodically, on request, and when a primary's postmaster exits.
 * If an earlier agent has started the primary, its exit is noticed within 40 ms. The listener receives each observation on
 * that thread.
 */
final class ServerWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerWatch.class);
    private static final Duration EXIT_CHECK_INTERVAL = Duration.ofMillis(40);
    static final Duration NORMAL_INTERVAL = Duration.ofMillis(500);
    private static final Duration FAST_INTERVAL = Duration.ofMillis(10);

    private final PostgresServer server;
    private final ServerProcesses processes;
    private final LongSupplier generation;
    private final BiConsumer<ServerObservation, Long> listener;
    private final Semaphore pollRequests = new Semaphore(0);
    private final Thread thread;
    private Optional<Long> subscribed = Optional.empty();
    private Optional<PendingObservation> delivered = Optional.empty();
    private long deliveredAtNanos;
    private boolean isExitSignaled;
    private volatile boolean isFastPolling;
    private volatile boolean isClosed;

    /**
     * Creates the monitor without starting it.
     *
     * @param generation read before each poll; its value is passed to the listener with the observation
     */
    ServerWatch(
            PostgresServer server,
            ServerProcesses processes,
            LongSupplier generation,
            BiConsumer<ServerObservation, Long> listener) {
        this.server = server;
        this.processes = processes;
        this.generation = generation;
        this.listener = listener;
        this.thread = DaemonThreads.create("server-watch", this::run);
    }

    void start() {
        thread.start();
    }

    /** Requests an immediate poll. */
    void requestPoll() {
        pollRequests.release();
    }

    /** Enables or disables frequent polling, which is used while a change is expected. */
    void setFastPolling(boolean isFast) {
        boolean isNew = isFast && !isFastPolling;
        isFastPolling = isFast;
        if (isNew) {
            requestPoll();
        }
    }

    /** Polls the server now, without notifying the listener yet. */
    PendingObservation poll() {
        long before = generation.getAsLong();
        return new PendingObservation(server.poll(), before);
    }

    private void run() {
        while (!isClosed) {
            PendingObservation look = poll();
            try {
                if (!isRepeated(look)) {
                    delivered = Optional.of(look);
                    deliveredAtNanos = System.nanoTime();
                    look.deliver();
                }
                pause(look.observation());
            } catch (InterruptedException closed) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    /**
     * Waits until the next poll is due. A standby's postmaster is checked less often, because its exit is not urgent.
     * An immediate restart would also make {@code pg_ctl stop} fail, which must see that {@code postmaster.pid} is gone.
     */
    private void pause(ServerObservation observation) throws InterruptedException {
        Optional<Long> postmaster = observation.postmaster();
        if (observation.process().isPrimary()) {
            subscribeToExit(postmaster);
        }
        boolean isWoken = isExitSignaled && postmaster.equals(subscribed);
        boolean needsChecks = postmaster.isPresent() && !isWoken && observation.process() != ServerProcess.IN_RECOVERY;
        Duration interval = needsChecks ? EXIT_CHECK_INTERVAL : NORMAL_INTERVAL;
        long since = System.nanoTime();
        while (!isClosed && !isIntervalOver(Duration.ofNanos(System.nanoTime() - since))) {
            boolean isRequested = pollRequests.tryAcquire(
                    (isFastPolling ? FAST_INTERVAL : interval).toMillis(), TimeUnit.MILLISECONDS);
            isRequested |= pollRequests.drainPermits() > 0;
            if (postmaster.filter(this::isGone).isPresent()) {
                LOG.atInfo().addKeyValue("postmaster", postmaster.get()).log("the postmaster has exited");
                return;
            }
            if (isRequested) {
                return;
            }
        }
    }

    /** Returns true if a new primary is unchanged while it waits for its standbys, which the loop needs to learn only once per tick. */
    private boolean isRepeated(PendingObservation next) {
        return isFastPolling
                && next.observation.process() == ServerProcess.PRIMARY
                && !next.observation.admitsClients()
                && System.nanoTime() - deliveredAtNanos < LoopPace.TICK.toNanos()
                && delivered
                        .filter(last -> last.before == next.before && last.observation.equals(next.observation))
                        .isPresent();
    }

    private void subscribeToExit(Optional<Long> postmaster) {
        if (!postmaster.equals(subscribed)) {
            subscribed = postmaster;
            isExitSignaled = postmaster
                    .flatMap(processes::exitOf)
                    .map(exit -> exit.thenRun(this::requestPoll))
                    .isPresent();
        }
    }

    /**
     * Returns true if the next poll is due. This is for callers that do not use the thread.
     *
     * @param postmaster the pid of the postmaster in the last observation
     */
    boolean isDue(Duration sinceLast, Optional<Long> postmaster) {
        boolean isAsked = pollRequests.drainPermits() > 0;
        return isAsked
                || isIntervalOver(sinceLast)
                || postmaster.filter(this::isGone).isPresent();
    }

    private boolean isIntervalOver(Duration sinceLast) {
        return sinceLast.compareTo(isFastPolling ? FAST_INTERVAL : NORMAL_INTERVAL) >= 0;
    }

    /**
     * Returns true if the postmaster is known to have exited. An error must not terminate this thread, because the loop
     * would then keep using its last observation.
     */
    private boolean isGone(long postmaster) {
        try {
            return !processes.isAlive(postmaster);
        } catch (UncheckedIOException notKnown) {
            LOG.atDebug().setCause(notKnown).log("could not determine whether the postmaster is running");
            return false;
        }
    }

    @Override
    public void close() {
        isClosed = true;
        thread.interrupt();
    }

    /** An observation that has not been delivered to the listener yet. */
    final class PendingObservation {
        private final ServerObservation observation;
        private final long before;

        private PendingObservation(ServerObservation observation, long before) {
            this.observation = observation;
            this.before = before;
        }

        ServerObservation observation() {
            return observation;
        }

        void deliver() {
            listener.accept(observation, before);
        }
    }
}
