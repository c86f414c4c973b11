package io.quorate.agent.bootstrap;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/** Whether what somebody waits for has to be told: when there is something new in it, and once a minute. For one thread. */
final class Reminder {
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private final LongSupplier nanoTime;
    private final Set<String> told = new HashSet<>();
    private long last;

    Reminder(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.last = nanoTime.getAsLong();
    }

    /** @param reasons everything that is waited for now, and why */
    boolean isDue(Collection<String> reasons) {
        long now = nanoTime.getAsLong();
        if (now - last >= INTERVAL.toNanos()) {
            told.clear();
        }
        // One that comes and goes is told once a minute.
        boolean isNew = told.addAll(reasons);
        last = isNew ? now : last;
        return isNew;
    }
}
