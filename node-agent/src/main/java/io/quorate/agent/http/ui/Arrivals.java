package io.quorate.agent.http.ui;

import io.quorate.consensus.model.DecisionLog;
import java.util.OptionalLong;

/**
 * When each event got here, by this agent's uptime: ages that no wrong clock has a part in. What an agent catches up with, after its start or
 * after it was out of touch, has happened at some time before, and gets none. Thread-safe; its memory is fixed.
 */
final class Arrivals {
    /** Longer than the choice of a coordinator takes, and than catching up with the log. */
    private static final long GRACE_MS = 5_000;

    private static final long NOT_KNOWN = -1;

    private final long[] uptimes = new long[DecisionLog.CAPACITY];
    private long count;
    private long lastInTouch = -2 * GRACE_MS;
    private long followsFrom = Long.MAX_VALUE;

    /** @param events how many there have been */
    synchronized void note(long uptime, long events, boolean isInTouch) {
        if (uptime - lastInTouch > GRACE_MS) {
            followsFrom = isInTouch ? uptime + GRACE_MS : Long.MAX_VALUE;
        }
        if (isInTouch) {
            lastInTouch = uptime;
        }
        for (long number = Math.max(count, events - uptimes.length) + 1; number <= events; number++) {
            uptimes[place(number)] = uptime >= followsFrom ? uptime : NOT_KNOWN;
        }
        count = events;
    }

    synchronized OptionalLong of(long number) {
        boolean isKept = number <= count && number > Math.max(0, count - uptimes.length);
        return isKept && uptimes[place(number)] != NOT_KNOWN
                ? OptionalLong.of(uptimes[place(number)])
                : OptionalLong.empty();
    }

    private int place(long number) {
        return (int) (number % uptimes.length);
    }
}
