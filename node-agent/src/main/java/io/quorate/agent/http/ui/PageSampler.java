package io.quorate.agent.http.ui;

import io.quorate.agent.os.DaemonThreads;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Samples the history that the web page shows, on the thread {@code page-chronicle}, whether or not the page is open.
 */
final class PageSampler implements AutoCloseable {
    /**
     * The sleep interval. A pause of the agent is measured by how late this thread wakes up, so it can be
     * underestimated by up to this much.
     */
    private static final long TICK_MS = 200;

    private static final long SAMPLE_INTERVAL_MS = 1_000;
    private static final Logger LOG = LoggerFactory.getLogger(PageSampler.class);

    final LastHour hour = new LastHour();
    final EventTimes eventTimes = new EventTimes();

    private final Supplier<PageModel> models;
    private final LongSupplier uptime;
    private final Thread thread = DaemonThreads.create("page-chronicle", this::run);
    private long lastSample = -SAMPLE_INTERVAL_MS;
    private boolean isFailing;

    /**
     * Creates the sampler without starting it.
     *
     * @param uptime supplies the agent's uptime in milliseconds
     */
    PageSampler(Supplier<PageModel> models, LongSupplier uptime) {
        this.models = models;
        this.uptime = uptime;
    }

    void start() {
        thread.start();
    }

    /**
     * Returns the node's current view, after recording the arrival times of its events. May be called from any thread.
     */
    synchronized PageModel sample() {
        PageModel model = models.get();
        lastSample = uptime.getAsLong();
        eventTimes.update(lastSample, model.state().decisions().count(), model.isConnected());
        hour.record(lastSample, model);
        return model;
    }

    private void run() {
        try {
            while (true) {
                long before = uptime.getAsLong();
                TimeUnit.MILLISECONDS.sleep(TICK_MS);
                onTick(before);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /** Handles one tick of the thread. An exception is logged once, and sampling continues. */
    void onTick(long asleepSince) {
        long now = uptime.getAsLong();
        hour.record(now, LastHour.Series.PAUSE_MS, Math.max(0, now - asleepSince - TICK_MS));
        try {
            sampleIfDue(now);
            isFailing = false;
        } catch (RuntimeException bug) {
            if (!isFailing) {
                LOG.atError().setCause(bug).log("could not record a sample for the web page's history; retrying");
            }
            isFailing = true;
        }
    }

    private synchronized void sampleIfDue(long now) {
        if (now - lastSample >= SAMPLE_INTERVAL_MS - TICK_MS / 2) {
            sample();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
