package io.quorate.consensus.model;

/**
 * A position in the WAL, consisting of a timeline and an LSN. Positions have no natural order, because the timeline ID
 * alone does not show which one is ahead. Compare them with {@link WalHistory#compare}.
 */
public record WalPosition(Timeline timeline, Lsn lsn) {
    @Override
    public String toString() {
        return lsn + " on timeline " + timeline;
    }
}
