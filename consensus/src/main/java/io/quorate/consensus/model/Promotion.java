package io.quorate.consensus.model;

import java.util.Optional;

/**
 * One entry of the cluster's promotion history.
 *
 * @param number the number of the promotion within its epoch, starting at 1; an epoch has several promotions if the
 *     holder restarted PostgreSQL in place
 * @param parentTimeline the timeline from which {@code timeline} branched off at {@code forkLsn}
 * @param reason the operator or rule that caused the promotion
 * @param lostBytes the amount of WAL that the previous holder is known to have written and that was lost
 * @param id distinguishes promotions to which a forked Raft log has given the same timeline; 0 in earlier formats
 * @param isForeign whether the promoted data was written under promotions that this history does not contain, so that
 *     the earlier timelines of other nodes can have the same numbers but other contents
 */
public record Promotion(
        Epoch epoch,
        int number,
        NodeId holder,
        Timeline timeline,
        Timeline parentTimeline,
        Lsn forkLsn,
        String reason,
        long lostBytes,
        long id,
        boolean isForeign,
        ReasonFields fields) {
    /** Creates a promotion as earlier formats record it. */
    public Promotion(
            Epoch epoch,
            int number,
            NodeId holder,
            Timeline timeline,
            Timeline parentTimeline,
            Lsn forkLsn,
            String reason,
            long lostBytes) {
        this(
                epoch,
                number,
                holder,
                timeline,
                parentTimeline,
                forkLsn,
                reason,
                lostBytes,
                0,
                false,
                StoredSentences.ofGrant(Optional.empty(), reason));
    }
}
