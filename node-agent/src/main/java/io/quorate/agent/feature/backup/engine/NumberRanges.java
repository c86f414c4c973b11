package io.quorate.agent.feature.backup.engine;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set of multiples of a step, stored as ranges. Its size depends on the number of gaps, so it can hold the
 * millions of consecutive WAL segments of an archive. All arguments must be multiples of the step.
 */
final class NumberRanges {
    private final long step;
    private final NavigableMap<Long, Long> lastByFirst = new TreeMap<>();

    NumberRanges(long step) {
        this.step = step;
    }

    void add(long number) {
        if (contains(number)) {
            return;
        }
        Map.Entry<Long, Long> before = lastByFirst.lowerEntry(number);
        Long last = lastByFirst.remove(number + step);
        lastByFirst.put(
                before != null && before.getValue() == number - step ? before.getKey() : number,
                last != null ? last : number);
    }

    boolean contains(long number) {
        return Objects.equals(floor(number), number);
    }

    /** Returns the least element that is not below the number, or null if there is none. */
    @Nullable
    Long ceiling(long number) {
        return contains(number) ? Long.valueOf(number) : lastByFirst.higherKey(number);
    }

    /** Returns the greatest element that is not above the number, or null if there is none. */
    @Nullable
    Long floor(long number) {
        Map.Entry<Long, Long> range = lastByFirst.floorEntry(number);
        return range == null ? null : Math.min(number, range.getValue());
    }

    @Nullable
    Long last() {
        return floor(Long.MAX_VALUE);
    }

    /** Iterates over the elements that are not below the number, in ascending order. */
    Iterable<Long> upFrom(long number) {
        return () -> Stream.iterate(ceiling(number), Objects::nonNull, previous -> ceiling(previous + step))
                .iterator();
    }

    /** Iterates over the elements that are not above the number, in descending order. */
    Iterable<Long> downFrom(long number) {
        return () -> Stream.iterate(floor(number), Objects::nonNull, previous -> floor(previous - step))
                .iterator();
    }
}
