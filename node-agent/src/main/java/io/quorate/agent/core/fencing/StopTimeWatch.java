package io.quorate.agent.core.fencing;

import io.quorate.agent.os.BootClock;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures, on the thread {@code guard-trial}, how long the guard needs to kill a server on this machine. It measures
 * when the agent starts and then every 10 minutes. While the result is missing or slow it measures every 10 s, because
 * a busy machine may have become idle. {@link #current} never blocks.
 */
public final class StopTimeWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StopTimeWatch.class);

    private final Measurement measurement;
    private final TaskRunner task = new TaskRunner(Task.GUARD_TRIAL, () -> isGood(measure()));
    private final CountDownLatch first = new CountDownLatch(1);
    private volatile GuardStopTime current;

    /** Performs one measurement, and throws an exception if it produces no result. */
    interface Measurement {
        List<Duration> run() throws IOException, InterruptedException;
    }

    /**
     * Creates the monitor without starting it.
     *
     * @param leaseDirectory the lease directory of the node; measurements use a separate subdirectory
     */
    public StopTimeWatch(
            Path script,
            List<String> realTimePrefix,
            Path leaseDirectory,
            BootClock clock,
            BootId boot,
            Duration floor) {
        this(
                new StopTimeMeasurement(
                        new GuardProgram(script, realTimePrefix),
                        leaseDirectory.toAbsolutePath().normalize().resolve("trial"),
                        clock,
                        boot)::run,
                floor);
    }

    StopTimeWatch(Measurement measurement, Duration floor) {
        this.measurement = measurement;
        this.current = GuardStopTime.unmeasured(floor);
    }

    /** Starts the thread, which makes the first measurement after the given delay. Call this only once. */
    public void start(Duration delay) {
        task.start();
        task.runAfter(delay);
    }

    /** Returns the latest result. */
    public GuardStopTime current() {
        return current;
    }

    /** Waits until the first measurement has finished, successfully or not, or until the timeout expires. */
    public void awaitFirst(Duration timeout) throws InterruptedException {
        var _ = first.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Stops measuring. Does not wait for a measurement in progress, which finishes on its own. */
    @Override
    public void close() {
        task.close();
    }

    private GuardStopTime measure() throws InterruptedException {
        GuardStopTime before = current;
        try {
            current = before.afterMeasurement(measurement.run());
            logIfChanged(before, current);
        } catch (IOException | RuntimeException failed) {
            current = before.afterFailure(Objects.requireNonNullElse(FailureText.of(failed), failed.toString()));
            if (!before.failure().equals(current.failure())) {
                LOG.atWarn().setCause(failed).log("could not measure the guard's stop time; retrying");
            }
        }
        first.countDown();
        return current;
    }

    static boolean isGood(GuardStopTime known) {
        return known.failure().isEmpty() && known.assumed().compareTo(known.floor()) <= 0;
    }

    /** Logs the first result, and every result that changes the assumed stop time. */
    private static void logIfChanged(GuardStopTime before, GuardStopTime now) {
        if (!before.isMeasured() || !before.assumed().equals(now.assumed())) {
            LOG.atInfo()
                    .addKeyValue("runs", now.runs())
                    .addKeyValue("counted", now.assumed())
                    .log("measured how long the guard needs to kill PostgreSQL after a deadline");
        }
    }
}
