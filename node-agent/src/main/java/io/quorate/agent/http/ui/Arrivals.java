package io.quorate.agent.http.ui;

import io.quorate.consensus.model.DecisionLog;
import java.util.OptionalLong;

/**
 * Records when each event arrived, measured by this agent's uptime, so that event ages do not depend on any wall clock.
 * Events that the agent catches up on, after its start or after a network partition, happened at an unknown earlier
 * time and get no arrival time. This class is thread-safe and uses a fixed amount of memory.
 */
final class Arrivals {
    /** A grace period that exceeds the time to elect a coordinator and to catch up with the Raft log. */
    private static final long GRACE_MS = 5_000;

    private static final long NOT_KNOWN = -1;

    private final long[] uptimes = new long[DecisionLog.CAPACITY];
    private long count;
    private long lastInTouch = -2 * GRACE_MS;
    private long followsFrom = Long.MAX_VALUE;

    /**
     * Records the arrival time of any new events.
     *
     * @param events the total number of events so far
     */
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
