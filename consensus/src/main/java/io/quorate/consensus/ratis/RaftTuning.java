package io.quorate.consensus.ratis;

import java.time.Duration;

/**
 * The tunable Raft parameters. They must be the same on every node of a cluster.
 *
 * @param electionTimeoutMin the shortest time without a heartbeat from the leader after which an election starts
 * @param electionTimeoutMax the longest such time; a ready leader that cannot reach a majority for this long steps down
 * @param snapshotThreshold the number of log entries between two snapshots (each command takes two entries)
 * @param logSegmentBytes the size of a log segment file; only whole segments are purged, and the open segment is kept
 *     on the heap
 * @param idleWriteInterval how often an idle leader writes a no-op entry, because Ratis repairs a follower that has
 *     lost the end of its log only when there is something to send (RATIS-2523)
 */
public record RaftTuning(
        Duration electionTimeoutMin,
        Duration electionTimeoutMax,
        int snapshotThreshold,
        int logSegmentBytes,
        Duration idleWriteInterval) {
    private static final Duration MIN_ELECTION_TIMEOUT = Duration.ofMillis(100);
    private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration MIN_IDLE_WRITE_INTERVAL = Duration.ofMillis(100);
    private static final int MIN_LOG_SEGMENT_BYTES = 64 << 10;

    /**
     * The default parameters. This field must be declared after the limits above, because the constructor checks
     * against them.
     */
    public static final RaftTuning DEFAULT =
            new RaftTuning(Duration.ofMillis(500), Duration.ofMillis(900), 1000, 1 << 20, Duration.ofSeconds(5));

    public RaftTuning {
        require(
                electionTimeoutMin.compareTo(MIN_ELECTION_TIMEOUT) >= 0,
                "minimum election timeout",
                text(electionTimeoutMin),
                "at least " + text(MIN_ELECTION_TIMEOUT));
        // Voters that time out simultaneously split the vote, so the timeout must be a range.
        require(
                electionTimeoutMax.compareTo(electionTimeoutMin) > 0
                        && electionTimeoutMax.compareTo(MAX_ELECTION_TIMEOUT) <= 0,
                "maximum election timeout",
                text(electionTimeoutMax),
                "more than " + text(electionTimeoutMin) + " and at most " + text(MAX_ELECTION_TIMEOUT));
        require(snapshotThreshold >= 1, "snapshot threshold", snapshotThreshold, "at least 1");
        require(
                logSegmentBytes >= MIN_LOG_SEGMENT_BYTES,
                "Raft log segment size",
                logSegmentBytes,
                "at least " + MIN_LOG_SEGMENT_BYTES + " bytes");
        require(
                idleWriteInterval.compareTo(MIN_IDLE_WRITE_INTERVAL) >= 0,
                "idle write interval",
                text(idleWriteInterval),
                "at least " + text(MIN_IDLE_WRITE_INTERVAL));
    }

    public RaftTuning withElectionTimeouts(Duration min, Duration max) {
        return new RaftTuning(min, max, snapshotThreshold, logSegmentBytes, idleWriteInterval);
    }

    /**
     * Returns a copy with a different snapshot threshold and segment size. Values below the defaults use less disk
     * space but cause more writes.
     */
    public RaftTuning withLogBounds(int newSnapshotThreshold, int newLogSegmentBytes) {
        return new RaftTuning(
                electionTimeoutMin, electionTimeoutMax, newSnapshotThreshold, newLogSegmentBytes, idleWriteInterval);
    }

    public RaftTuning withIdleWriteInterval(Duration interval) {
        return new RaftTuning(electionTimeoutMin, electionTimeoutMax, snapshotThreshold, logSegmentBytes, interval);
    }

    static void require(boolean isAllowed, String name, Object value, String allowed) {
        if (!isAllowed) {
            throw new IllegalArgumentException("invalid value \"" + value + "\" for " + name + ": expected " + allowed);
        }
    }

    private static String text(Duration duration) {
        return duration.toMillis() + " ms";
    }
}
