package io.quorate.agent.core.fencing;

import java.time.Duration;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Tracks the longest delay of a lease renewal within a day. One thread may record delays, and any thread may read. */
final class RenewalDelays {
    private static final long HOUR_NANOS = Duration.ofHours(1).toNanos();
    private static final int HOURS = 24;

    private final NavigableMap<Long, Duration> longestByHour = new TreeMap<>();
    private volatile Optional<Duration> longest = Optional.empty();

    void record(long nowNanos, Duration delay) {
        long hour = Math.floorDiv(nowNanos, HOUR_NANOS);
        longestByHour.merge(hour, delay, (first, second) -> first.compareTo(second) > 0 ? first : second);
        longestByHour.headMap(hour - HOURS, true).clear();
        longest = Optional.of(Collections.max(longestByHour.values()));
    }

    /** Returns the longest delay in the day before the last recorded one, or empty if none was recorded. */
    Optional<Duration> longest() {
        return longest;
    }
}
