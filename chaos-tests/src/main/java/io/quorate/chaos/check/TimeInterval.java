package io.quorate.chaos.check;

import io.quorate.chaos.history.FaultWindow;
import io.quorate.chaos.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A time interval within a run.
 *
 * @param from the start, in nanoseconds since the run began
 * @param until the end, in nanoseconds since the run began; not before {@code from}
 */
public record TimeInterval(long from, long until) {
    public TimeInterval {
        if (from < 0 || until < from) {
            throw new IllegalArgumentException("invalid interval from " + from + " until " + until);
        }
    }

    /**
     * Returns the fault-free periods of a run. Each starts only after a grace period that follows the healing of the
     * previous fault.
     */
    public static List<TimeInterval> faultFree(History history, Duration grace) {
        List<FaultWindow> windows = FaultWindow.of(history).stream()
                .sorted(Comparator.comparingLong(FaultWindow::from))
                .toList();
        List<TimeInterval> faultFree = new ArrayList<>();
        long from = 0;
        for (FaultWindow window : windows) {
            if (from < window.from()) {
                faultFree.add(new TimeInterval(from, window.from()));
            }
            long healed = window.until();
            from = Math.max(from, healed == Long.MAX_VALUE ? healed : healed + grace.toNanos());
        }
        if (from < history.duration()) {
            faultFree.add(new TimeInterval(from, history.duration()));
        }
        return faultFree;
    }

    public long length() {
        return until - from;
    }
}
