package io.quorate.consensus.model;

import java.util.ArrayList;
import java.util.List;

/**
 * The cluster's event log: the latest decisions, oldest first, and the total number of decisions. When the log is full,
 * the oldest decisions are dropped.
 *
 * @param count the number of the last decision; decisions are numbered from 1
 * @param latest the retained decisions, at most {@link #CAPACITY}
 */
public record DecisionLog(long count, List<LoggedDecision> latest) {
    /**
     * Enough for a night with many events. With texts of typical length, a full event log adds about 100 kB to each
     * snapshot.
     */
    public static final int CAPACITY = 500;

    public static final DecisionLog EMPTY = new DecisionLog(0, List.of());

    /**
     * Validates the size of the event log.
     *
     * @throws IllegalArgumentException if there are more decisions than {@code count}, or than the capacity
     */
    public DecisionLog {
        latest = List.copyOf(latest);
        if (latest.size() > count || latest.size() > CAPACITY) {
            throw new IllegalArgumentException("invalid event log with " + latest.size() + " retained events out of "
                    + count + ": expected no more than the total, and at most " + CAPACITY);
        }
    }

    /** Returns the number of the oldest retained decision, or {@code count + 1} if none is retained. */
    public long firstNumber() {
        return count - latest.size() + 1;
    }

    public DecisionLog with(List<LoggedDecision> more) {
        List<LoggedDecision> all = new ArrayList<>(latest);
        all.addAll(more);
        return new DecisionLog(count + more.size(), all.subList(Math.max(0, all.size() - CAPACITY), all.size()));
    }
}
