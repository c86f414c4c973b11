package io.quorate.consensus.model;

/**
 * One entry of the cluster's promotion history.
 *
 * @param number the number of the promotion within its epoch, starting at 1; an epoch has several promotions if the
 *     holder restarted PostgreSQL in place
 * @param parentTimeline the timeline from which {@code timeline} branched off at {@code forkLsn}
 * @param reason the operator or rule that caused the promotion
 * @param lostBytes the amount of WAL that the previous holder is known to have written and that was lost
 */
public record Promotion(
        Epoch epoch,
        int number,
        NodeId holder,
        Timeline timeline,
        Timeline parentTimeline,
        Lsn forkLsn,
        String reason,
        long lostBytes) {}
