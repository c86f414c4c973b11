package io.quorate.agent.feature.disk;

/**
 * Decides how large a reserve file should be. PostgreSQL can use all space that is released, so the steps are small: a
 * bulk load then fails with "No space left on device" while most of the reserve is still there.
 *
 * @param fullSize the size of the file while the volume has enough space
 * @param minFree the free space that restoring the file must leave
 * @param forServerStart the free space that a start or a promotion needs
 */
record ReservePolicy(long fullSize, long minFree, long forServerStart) {
    private static final long MB = 1 << 20;

    /** Ratis extends its log by 256 kB at a time, and a snapshot has at most 500 kB. */
    static final long RAFT_MINIMUM = MB;

    /** The last part of the reserve is never released for PostgreSQL. It keeps the Raft log going for days. */
    static final long AGENT_SHARE = 8 * MB;

    /** A start or a promotion needs up to two new WAL segments. This value is for their default size. */
    private static final long FOR_SERVER_START = 40 * MB;

    private static final long RELEASE_BELOW = 2 * MB;
    private static final long RELEASE_TO = 4 * MB;
    private static final long GROWTH = 4 * MB;
    private static final long AMPLE = 10L << 30;

    ReservePolicy(long fullSize, long minFree) {
        this(fullSize, minFree, FOR_SERVER_START);
    }

    /** Returns a policy that also holds and releases what two of these WAL segments need beyond the default size. */
    ReservePolicy withWalSegments(long segmentBytes) {
        long extra = 2 * Math.max(0, segmentBytes - 16 * MB);
        return new ReservePolicy(fullSize + extra, minFree, forServerStart + extra);
    }

    /**
     * Returns the size that the reserve file should have after the next step.
     *
     * @param isServerStarting whether PostgreSQL has its WAL on this volume, and is about to be started or promoted
     */
    long nextSize(long size, long free, boolean isServerStarting) {
        long next = free < RELEASE_BELOW ? Math.max(0, size - (RELEASE_TO - free)) : size;
        if (isServerStarting && free < forServerStart) {
            next = Math.min(next, Math.max(AGENT_SHARE, size - (forServerStart - free)));
        }
        // On a small volume the reserve stays smaller, so that it does not cause the warning itself.
        boolean isLow = size < 2 * AGENT_SHARE;
        // The agent's share must return even if the volume has no space for two large WAL segments.
        long forServer = isLow && !isServerStarting ? FOR_SERVER_START : forServerStart;
        long keptFree = Math.max(forServer, isLow ? minFree : 2 * minFree);
        return Math.min(fullSize, free - GROWTH >= keptFree ? size + GROWTH : next);
    }

    /** Returns whether the reserve is complete, and the volume is too far from full to need a step within a second. */
    boolean isSettled(long size, long free) {
        return size >= fullSize && free >= AMPLE + 2 * minFree;
    }

    /** Returns whether the next step would have to use the agent's share. */
    static boolean isDownToAgentShare(long size, long free) {
        return free < RELEASE_BELOW && size <= AGENT_SHARE;
    }
}
