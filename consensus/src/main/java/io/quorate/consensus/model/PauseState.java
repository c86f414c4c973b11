package io.quorate.consensus.model;

/**
 * Indicates whether automatic actions are enabled. While the cluster is {@link Kind#PAUSED}, the lease cannot be
 * expired or granted, so the holder does not need to renew it. After a resume, the state is {@link Kind#RESUMING} until
 * the holder renews the lease with the resume number, because only then is its guard known to be armed again.
 * {@link ClusterState#leasePause} describes the one exception, which is a switchover in a pause.
 *
 * @param isStopped whether the agents keep PostgreSQL shut down on all nodes; true only while the cluster is paused
 */
public record PauseState(Kind kind, long resumeNumber, String requestedBy, boolean isStopped) {
    public static final PauseState NOT_PAUSED = new PauseState(Kind.RUNNING, 0, "");

    public PauseState(Kind kind, long resumeNumber, String requestedBy) {
        this(kind, resumeNumber, requestedBy, false);
    }

    /** Indicates whether the cluster is running, paused or resuming. */
    public enum Kind {
        RUNNING,
        PAUSED,
        RESUMING
    }

    /** Returns true while the cluster is paused or resuming. */
    public boolean blocksLeaseChanges() {
        return kind != Kind.RUNNING;
    }
}
