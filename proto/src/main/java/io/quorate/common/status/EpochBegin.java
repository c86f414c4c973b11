package io.quorate.common.status;

import io.quorate.common.PromotionCause;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.DiscardedCommits;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.Promotion;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The first promotion of an epoch, and the data loss that it caused.
 *
 * @param before the previous primary; empty at the start of the history
 * @param discarded the commits that nodes have found later, when they rejoined
 */
public record EpochBegin(Promotion promotion, Optional<String> before, Loss loss, List<DiscardedCommits> discarded) {
    /**
     * The epoch increment for each quorum recovery. The decimal digits of an epoch from the tenth upwards count the
     * recoveries.
     */
    private static final long PER_RECOVERY = 1_000_000_000;

    /**
     * The data loss of a promotion. The Raft log records only the bytes that are known to be lost, so 0 alone does not
     * mean that nothing was lost.
     */
    public enum Loss {
        /** There was no previous primary. */
        FIRST,
        /** No commit that the synchronous standbys had confirmed was lost. Other commits may have been discarded. */
        NOTHING,
        /** Like {@link #NOTHING}, but the previous primary is known to have written more WAL. */
        UNACKNOWLEDGED,
        NOT_KNOWN,
        WRITES
    }

    /**
     * Returns the start of every epoch in the history, newest first.
     *
     * @param durability the current durability, which applies to every epoch if an older agent sent the history
     */
    public static List<EpochBegin> of(ClusterHistory history, Durability durability) {
        List<EpochBegin> epochs = new ArrayList<>();
        for (int i = 0; i < history.getPromotionsCount(); i++) {
            Promotion promotion = history.getPromotions(i);
            if (promotion.getNumber() == 1) {
                Optional<String> before = previous(history, i).map(Promotion::getHolder);
                epochs.add(
                        0,
                        new EpochBegin(
                                promotion,
                                before,
                                lossOf(history, i, durability),
                                Promotions.discardedBy(history, promotion)));
            }
        }
        return epochs;
    }

    /**
     * Returns the data loss of the promotion at the given index, which need not be the first of its epoch.
     *
     * @param durability see {@link #of}; if it is unspecified, it is not assumed to be synchronous
     */
    public static Loss lossOf(ClusterHistory history, int index, Durability durability) {
        Promotion promotion = history.getPromotions(index);
        long timeline = promotion.getTimeline();
        if (history.getIncompleteTimelinesList().contains(timeline)) {
            return Loss.NOT_KNOWN;
        }
        if (promotion.getNumber() > 1) {
            // The Raft log does not record what a restore discarded.
            boolean mayBeRestore = history.getReplacedEpochsList().contains(promotion.getEpoch())
                    && !history.getLosslessTimelinesList().contains(timeline);
            return mayBeRestore ? Loss.NOT_KNOWN : Loss.NOTHING;
        }
        PromotionCause cause = Promotions.cause(history, index);
        Optional<Promotion> before = previous(history, index);
        // A restore without a primary begins an epoch, whose lease may have ended before the promotion.
        if (cause == PromotionCause.RESTORE
                || before.filter(last -> history.getReplacedEpochsList().stream()
                                .anyMatch(epoch -> epoch > last.getEpoch() && epoch < promotion.getEpoch()))
                        .isPresent()) {
            return Loss.NOT_KNOWN;
        }
        boolean wasSynchronous = index < history.getBeganAsyncCount()
                ? !history.getBeganAsync(index)
                : durability == Durability.DURABILITY_QUORUM || durability == Durability.DURABILITY_STRICT;
        boolean isRecovered =
                before.map(Promotion::getEpoch).orElse(0L) / PER_RECOVERY != promotion.getEpoch() / PER_RECOVERY;
        // An unknown cause could be a forced failover, so it is treated as one.
        boolean isForced = cause == PromotionCause.FORCED_FAILOVER || cause == PromotionCause.UNKNOWN || isRecovered;
        boolean isHandedOver = cause == PromotionCause.SWITCHOVER
                || before.filter(last -> last.getHolder().equals(promotion.getHolder()))
                        .isPresent();
        boolean isDurabilityGuaranteed = !isForced && wasSynchronous;
        if (promotion.getLostBytes() > 0) {
            return isDurabilityGuaranteed ? Loss.UNACKNOWLEDGED : Loss.WRITES;
        }
        // The history drops its oldest entries, so its first entry need not be the cluster's first primary.
        boolean isNewCluster = cause == PromotionCause.BOOTSTRAP || cause == PromotionCause.ADOPTION;
        if (isForced || !(wasSynchronous || isHandedOver || isNewCluster)) {
            return Loss.NOT_KNOWN;
        }
        return before.isEmpty() ? Loss.FIRST : Loss.NOTHING;
    }

    private static Optional<Promotion> previous(ClusterHistory history, int index) {
        return index == 0 ? Optional.empty() : Optional.of(history.getPromotions(index - 1));
    }
}
