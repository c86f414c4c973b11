package io.quorate.agent.api.http.ui;

import io.quorate.consensus.model.DecisionLog;
import java.util.OptionalLong;

/**
 * Records when each event arrived, measured by this agent's uptime, so that event ages do not depend on any wall clock.
 * Events that the agent catches up on, after its start or after a network partition, happened at an unknown earlier
 * time and get no arrival time. This class is thread-safe and uses a fixed amount of memory.
 */
final class EventTimes {
    /** A grace period that exceeds the time to elect a coordinator and to catch up with the Raft log. */
    private static final long GRACE_MS = 5_000;

    private static final long UNKNOWN = -1;

    private final long[] uptimes = new long[DecisionLog.CAPACITY];
    private long count;
    private long lastConnected = -2 * GRACE_MS;
    private long followsFrom = Long.MAX_VALUE;

    /**
     * Records the arrival time of any new events.
     *
     * @param events the total number of events so far
     */
    synchronized void update(long uptime, long events, boolean isConnected) {
        if (uptime - lastConnected > GRACE_MS) {
            followsFrom = isConnected ? uptime + GRACE_MS : Long.MAX_VALUE;
        }
        if (isConnected) {
            lastConnected = uptime;
        }
        for (long number = Math.max(count, events - uptimes.length) + 1; number <= events; number++) {
            uptimes[slotOf(number)] = uptime >= followsFrom ? uptime : UNKNOWN;
        }
        count = events;
    }

    synchronized OptionalLong of(long number) {
        boolean isKept = number <= count && number > Math.max(0, count - uptimes.length);
        return isKept && uptimes[slotOf(number)] != UNKNOWN
                ? OptionalLong.of(uptimes[slotOf(number)])
                : OptionalLong.empty();
    }

    private int slotOf(long number) {
        return (int) (number % uptimes.length);
    }
}
