package io.quorate.agent.app.bootstrap;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Throttles the log messages of a wait: a message is due when there is a new reason, and otherwise once a minute. Not
 * thread-safe.
 */
public final class WaitLogThrottle {
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private final LongSupplier nanoTime;
    private final Set<String> logged = new HashSet<>();
    private long last;

    public WaitLogThrottle(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.last = nanoTime.getAsLong();
    }

    /**
     * Returns true if the reasons should be logged now.
     *
     * @param reasons all current reasons for waiting
     */
    public boolean isDue(Collection<String> reasons) {
        long now = nanoTime.getAsLong();
        if (now - last >= INTERVAL.toNanos()) {
            logged.clear();
        }
        // A reason that comes and goes is logged only once a minute.
        boolean isNew = logged.addAll(reasons);
        last = isNew ? now : last;
        return isNew;
    }
}
