package io.quorate.agent.service;

import io.quorate.agent.os.RunningTime;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Waits for the control loop to stop PostgreSQL, and reports the progress to the caller and to systemd so that both keep waiting. */
public final class StopWait {
    /** The time allowed for the steps before and after the shutdown of PostgreSQL. */
    private static final Duration OTHER_STEPS = Duration.ofSeconds(40);

    private static final Duration SYSTEMD_RESERVE = Duration.ofMinutes(2);
    private static final Duration BETWEEN_REPORTS = Duration.ofSeconds(5);

    private StopWait() {}

    /**
     * Returns when the server has stopped.
     *
     * @param progress returns the progress note of the running operation, which changes for as long as the operation is within its own limit
     * @throws TimeoutException when the operator's time limit has passed, or no progress was reported for too long
     */
    public static void await(
            Future<?> stopped, NodeStopRequest order, Supplier<Optional<String>> progress, SystemdNotifier notices)
            throws InterruptedException, ExecutionException, TimeoutException {
        Duration timeout = order.limit().time().plus(OTHER_STEPS);
        long end = RunningTime.nanoTime() + timeout.toNanos();
        Optional<String> reported = Optional.empty();
        while (!hasCompleted(stopped, Math.min(BETWEEN_REPORTS.toNanos(), end - RunningTime.nanoTime()))) {
            Optional<String> current = progress.get();
            if (current.isPresent() && !current.equals(reported)) {
                reported = current;
                order.report(current.get());
                if (!order.limit().isFixed()) {
                    end = RunningTime.nanoTime() + timeout.toNanos();
                    notices.stopping(timeout.plus(SYSTEMD_RESERVE));
                }
            }
            if (RunningTime.nanoTime() - end >= 0) {
                throw new TimeoutException();
            }
        }
    }

    private static boolean hasCompleted(Future<?> stopped, long nanos) throws InterruptedException, ExecutionException {
        try {
            stopped.get(nanos, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException notYet) {
            return false;
        }
    }
}
