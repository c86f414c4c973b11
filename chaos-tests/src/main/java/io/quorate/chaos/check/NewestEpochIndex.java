package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Records how the newest epoch increased over the completions of a history, so that the newest epoch at any point can
 * be found in O(log n). Not thread-safe.
 */
final class NewestEpochIndex {
    /** Each response whose epoch is newer than that of all earlier responses, keyed by the index of its completion. */
    private final TreeMap<Long, Attempt> epochStarts = new TreeMap<>();

    private long newest = -1;

    /** Adds a response. Responses must be added in the order of their completion. */
    void add(Attempt answer) {
        long epoch = epoch(answer);
        if (epoch > newest) {
            newest = epoch;
            epochStarts.put(answer.last().index(), answer);
        }
    }

    /** Returns the first response of the newest epoch that had responded before the event with the given index. */
    Optional<Attempt> before(long index) {
        return Optional.ofNullable(epochStarts.lowerEntry(index)).map(Map.Entry::getValue);
    }

    /**
     * Returns a response that shows that an epoch newer than the given one existed before the attempt began, if there
     * is one.
     */
    Optional<Attempt> newerBefore(Attempt attempt, long epoch) {
        return before(attempt.invocation().index()).filter(newer -> epoch(newer) > epoch);
    }

    /** Returns the epoch in the response's stamp, or -1 if it has no stamp. */
    static long epoch(Attempt answer) {
        return answer.stamp().map(stamp -> stamp.epoch()).orElse(-1L);
    }
}
