package io.quorate.agent.observation;

/** What the PostgreSQL processes of the data directory do. */
public enum ServerProcess {
    /** No process of this data directory exists. */
    DOWN,
    /** A postmaster exists and does not answer queries yet, within the time that a start may take. */
    STARTING,
    /** Answers, and is in recovery: read-only. */
    IN_RECOVERY,
    /** Answers, and has left recovery: accepts writes. */
    PRIMARY,
    /**
     * Answers that it lets the agent not in, or not ask. It lives, and nothing shows that it has left recovery; never assumed to be
     * read-only. What else is known of it is what it was last told.
     */
    REFUSING,
    /** The same of a server that has left recovery: accepts writes. */
    REFUSING_PRIMARY,
    /**
     * Was last seen in recovery. Its answer is late, but it makes progress. The observation repeats old values, which are only reported: it is
     * never assumed to be read-only, and its position is never used as a promise.
     */
    SLOW_STANDBY,
    /** Has left recovery. Its answer is late, but it makes progress. The observation repeats old values and shows no standbys. */
    SLOW_PRIMARY,
    /**
     * Processes exist and do not answer within the deadline: counted as dead when no operation is under way, and never assumed to
     * be read-only.
     */
    UNRESPONSIVE,
    /** Processes exist, and their directory is not the one of the data directory's name any more. Never assumed to be read-only. */
    DISPLACED,
    /** Whatever stands in the data directory's place is not the cluster's, or not yet: nobody asks what runs there, and nobody touches it. */
    FOREIGN;

    /** It has left recovery for all that was seen: accepts writes. */
    public boolean isPrimary() {
        return this == PRIMARY || this == REFUSING_PRIMARY || this == SLOW_PRIMARY;
    }
}
