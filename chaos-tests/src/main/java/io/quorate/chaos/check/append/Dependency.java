package io.quorate.chaos.check.append;

/**
 * An edge of the dependency graph: one transaction precedes another in every order that explains the observations.
 *
 * @param from the number of the earlier transaction in the graph
 * @param to the number of the later transaction
 * @param why a format string that explains the edge, with {@code %1$s} for the earlier transaction and {@code %2$s} for
 *     the later one
 */
record Dependency(int from, int to, Kind kind, String why) {
    /** The reason why one transaction precedes the other. */
    enum Kind {
        /** Write-write: the later transaction appended after an element of the earlier one. */
        OVERWRITTEN(1),
        /** Write-read: the later transaction read an element of the earlier one. */
        READ(2),
        /** Read-write: the earlier transaction read a list before the later one appended to it. */
        READ_BEFORE(4),
        /**
         * A read-write dependency in which one of the transactions was not SERIALIZABLE or read a stale snapshot. Only
         * snapshot isolation is guaranteed then, so a cycle may have several such edges (Fekete, O'Neil, O'Neil, "A
         * Read-Only Transaction Anomaly Under Snapshot Isolation", 2004).
         */
        SNAPSHOT_BEFORE(16),
        /** Real time: the earlier transaction had ended when the later one began. */
        REAL_TIME(8);

        private final int bit;

        Kind(int bit) {
            this.bit = bit;
        }

        int bit() {
            return bit;
        }
    }

    boolean isOf(int kinds) {
        return (kind.bit() & kinds) != 0;
    }
}
