package io.quorate.agent.api.http.ui;

import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Samples the history that the web page shows, on the thread {@code page-chronicle}, whether or not the page is open.
 */
final class PageSampler implements AutoCloseable {
    /**
     * The sleep interval. A pause of the agent is measured by how late this thread wakes up, so it can be
     * underestimated by up to this much.
     */
    private static final long TICK_MS = Task.PAGE.shortPeriod.toMillis();

    private static final long SAMPLE_INTERVAL_MS = 1_000;

    final LastHour hour = new LastHour();
    final EventTimes eventTimes = new EventTimes();

    private final Supplier<PageModel> models;
    private final LongSupplier uptime;
    private final TaskRunner task = TaskRunner.of(Task.PAGE, this::onTick);
    private long asleepSince;
    private long lastSample = -SAMPLE_INTERVAL_MS;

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
        task.start();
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

    void onTick() {
        long now = uptime.getAsLong();
        hour.record(now, LastHour.Series.PAUSE_MS, Math.max(0, now - asleepSince - TICK_MS));
        try {
            sampleIfDue(now);
        } finally {
            asleepSince = uptime.getAsLong();
        }
    }

    private synchronized void sampleIfDue(long now) {
        if (now - lastSample >= SAMPLE_INTERVAL_MS - TICK_MS / 2) {
            sample();
        }
    }

    @Override
    public void close() {
        task.close();
    }
}
