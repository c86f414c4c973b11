package io.quorate.agent.core.observation;

/** The state of the PostgreSQL processes of the data directory. */
public enum ServerProcess {
    /** No process of this data directory exists. */
    DOWN,
    /** A postmaster exists and does not respond to queries yet, within the time that a start may take. */
    STARTING,
    /** The server responds and is in recovery, so it is read-only. */
    IN_RECOVERY,
    /** The server responds and has left recovery, so it accepts writes. */
    PRIMARY,
    /**
     * The server is alive but rejects the agent's connection or queries. Nothing shows that it has left recovery, but
     * it is never assumed to be read-only. The other observed values come from the configuration that it was last
     * given.
     */
    REFUSING,
    /** The server rejects the agent's connection or queries and has left recovery, so it accepts writes. */
    REFUSING_PRIMARY,
    /**
     * The server was last seen in recovery, and responds late but makes progress. The observation repeats old values,
     * which are only reported: the server is never assumed to be read-only, and its position is never used as a
     * promise.
     */
    SLOW_STANDBY,
    /**
     * The server has left recovery, and responds late but makes progress. The observation repeats old values and shows
     * no standbys.
     */
    SLOW_PRIMARY,
    /**
     * Processes exist but do not respond within the deadline. The server counts as dead unless an operation is in
     * progress, and is never assumed to be read-only.
     */
    UNRESPONSIVE,
    /**
     * Processes exist, but their directory is no longer at the path of the data directory. The server is never assumed
     * to be read-only.
     */
    DISPLACED,
    /**
     * The content of the data directory does not belong to the cluster, or not yet. The agent neither queries nor
     * modifies it.
     */
    FOREIGN;

    /** Returns true if the server is known to have left recovery, so that it accepts writes. */
    public boolean isPrimary() {
        return this == PRIMARY || this == REFUSING_PRIMARY || this == SLOW_PRIMARY;
    }
}
