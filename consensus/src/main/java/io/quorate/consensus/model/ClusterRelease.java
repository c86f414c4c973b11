package io.quorate.consensus.model;

/**
 * Records that the cluster is being detached from Quorate, or has been. One node's data directory continues without
 * Quorate, and all other nodes stay fenced.
 *
 * @param holder the lease holder, whose data directory is detached
 * @param epoch the epoch of that lease
 * @param isFinished true once the data may be writable outside the cluster; the detach can then no longer be cancelled
 */
public record ClusterRelease(NodeId holder, Epoch epoch, String requestedBy, boolean isFinished) {

    /** Returns a description for operators, as a sentence without a final period. */
    public String describe() {
        return isFinished
                ? requestedBy + " has detached the cluster from Quorate: the current data is on " + holder
                : requestedBy + " is detaching the cluster from Quorate: the data on " + holder
                        + " will no longer be managed";
    }

    public ClusterRelease finished() {
        return new ClusterRelease(holder, epoch, requestedBy, true);
    }
}
