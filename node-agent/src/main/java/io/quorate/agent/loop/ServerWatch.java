package io.quorate.agent.loop;

import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.PostgresServer;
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
 * Polls the server on the thread {@code server-watch}: periodically, immediately on request, and within 40 ms after the
 * postmaster of a primary has exited. The listener receives each observation on that thread.
 */
final class ServerWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerWatch.class);
    private static final Duration DEATH_LOOK = Duration.ofMillis(40);
    private static final Duration CALM = Duration.ofMillis(500);
    private static final Duration HURRIED = Duration.ofMillis(10);

    private final PostgresServer server;
    private final ServerProcesses processes;
    private final LongSupplier moment;
    private final BiConsumer<ServerObservation, Long> listener;
    private final Semaphore asked = new Semaphore(0);
    private final Thread thread;
    private volatile boolean isHurried;
    private volatile boolean isClosed;

    /**
     * Creates the monitor without starting it.
     *
     * @param moment read before each poll; its value is passed to the listener with the observation
     */
    ServerWatch(
            PostgresServer server,
            ServerProcesses processes,
            LongSupplier moment,
            BiConsumer<ServerObservation, Long> listener) {
        this.server = server;
        this.processes = processes;
        this.moment = moment;
        this.listener = listener;
        this.thread = DaemonThreads.create("server-watch", this::run);
    }

    void start() {
        thread.start();
    }

    /** Requests an immediate poll. */
    void look() {
        asked.release();
    }

    /** Enables or disables frequent polling, which is used while a change is expected. */
    void hurry(boolean hurried) {
        boolean isNew = hurried && !isHurried;
        isHurried = hurried;
        if (isNew) {
            look();
        }
    }

    /** Polls the server now, without notifying the listener yet. */
    Taken take() {
        long before = moment.getAsLong();
        return new Taken(server.poll(), before);
    }

    private void run() {
        while (!isClosed) {
            Taken look = take();
            try {
                look.tell();
                pause(look.seen());
            } catch (InterruptedException closed) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    /**
     * Waits until the next poll is due. A standby's postmaster is checked less often, because its exit is not urgent.
     */
    private void pause(ServerObservation seen) throws InterruptedException {
        Optional<Long> postmaster = seen.postmaster();
        Duration calm = seen.process() == ServerProcess.IN_RECOVERY ? CALM : DEATH_LOOK;
        long since = System.nanoTime();
        while (!isClosed && !isOver(Duration.ofNanos(System.nanoTime() - since))) {
            if (asked.tryAcquire((isHurried ? HURRIED : calm).toMillis(), TimeUnit.MILLISECONDS)) {
                asked.drainPermits();
                return;
            }
            if (postmaster.filter(this::isGone).isPresent()) {
                LOG.atInfo().addKeyValue("postmaster", postmaster.get()).log("the postmaster has exited");
                return;
            }
        }
    }

    /**
     * Returns true if the next poll is due. This is for callers that do not use the thread.
     *
     * @param postmaster the pid of the postmaster in the last observation
     */
    boolean isDue(Duration sinceLast, Optional<Long> postmaster) {
        boolean isAsked = asked.drainPermits() > 0;
        return isAsked || isOver(sinceLast) || postmaster.filter(this::isGone).isPresent();
    }

    private boolean isOver(Duration sinceLast) {
        return sinceLast.compareTo(isHurried ? HURRIED : CALM) >= 0;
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
    final class Taken {
        private final ServerObservation seen;
        private final long before;

        private Taken(ServerObservation seen, long before) {
            this.seen = seen;
            this.before = before;
        }

        ServerObservation seen() {
            return seen;
        }

        void tell() {
            listener.accept(seen, before);
        }
    }
}
