package io.quorate.consensus.model;

/**
 * A position in the WAL, consisting of a timeline and an LSN. Positions have no natural order, because the timeline ID
 * alone does not show which one is ahead. Compare them with {@link WalHistory#compare}.
 */
public record WalPosition(Timeline timeline, Lsn lsn) {
    /**
     * Returns true if this position is not before the other one. Both must come from the same data directory, whose
     * timeline IDs only increase.
     */
    public boolean reaches(WalPosition other) {
        return timeline.equals(other.timeline) ? !other.lsn.isAfter(lsn) : timeline.isAfter(other.timeline);
    }

    @Override
    public String toString() {
        return lsn + " on timeline " + timeline;
    }
}
