package io.quorate.agent.http.ui;

import io.quorate.agent.os.DaemonThreads;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps what the page tells of the past, whether somebody looks or not, on the thread {@code page-chronicle}. */
final class Chronicle implements AutoCloseable {
    /** A pause of the agent is seen by how late this thread wakes up: so it is told too short by up to this much. */
    private static final long TICK_MS = 200;

    private static final long LOOK_MS = 1_000;
    private static final Logger LOG = LoggerFactory.getLogger(Chronicle.class);

    final LastHour hour = new LastHour();
    final Arrivals arrivals = new Arrivals();

    private final Supplier<Sight> sights;
    private final LongSupplier uptime;
    private final Thread thread = DaemonThreads.create("page-chronicle", this::run);
    private long lastLook = -LOOK_MS;
    private boolean isFailing;

    /** @param uptime in milliseconds */
    Chronicle(Supplier<Sight> sights, LongSupplier uptime) {
        this.sights = sights;
        this.uptime = uptime;
    }

    void start() {
        thread.start();
    }

    /** What the node knows now, after the events in it have got their time. From any thread. */
    synchronized Sight look() {
        Sight sight = sights.get();
        lastLook = uptime.getAsLong();
        arrivals.note(lastLook, sight.state().decisions().count(), sight.isInTouch());
        hour.note(lastLook, sight);
        return sight;
    }

    private void run() {
        try {
            while (true) {
                long before = uptime.getAsLong();
                TimeUnit.MILLISECONDS.sleep(TICK_MS);
                wokeUp(before);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /** The outermost frame of the thread: a defect is told once, and the next look is tried. */
    void wokeUp(long asleepSince) {
        long now = uptime.getAsLong();
        hour.note(now, LastHour.Figure.PAUSE_MS, Math.max(0, now - asleepSince - TICK_MS));
        try {
            lookIfDue(now);
            isFailing = false;
        } catch (RuntimeException bug) {
            if (!isFailing) {
                LOG.atError().setCause(bug).log("the page's last hour could not be kept; the next attempt follows");
            }
            isFailing = true;
        }
    }

    private synchronized void lookIfDue(long now) {
        if (now - lastLook >= LOOK_MS - TICK_MS / 2) {
            look();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
