package io.quorate.common.status;

import io.quorate.common.LegacyText;
import io.quorate.common.PromotionCause;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.DiscardedCommits;
import io.quorate.proto.v1.Promotion;
import java.util.List;

/** Writes and reads the cause codes in a {@link ClusterHistory}. */
public final class Promotions {
    private Promotions() {}

    /** Appends a stored promotion and the code of its cause. */
    public static void add(ClusterHistory.Builder history, Promotion promotion, PromotionCause cause) {
        history.addPromotions(promotion).addReasonCodes(cause.code());
    }

    /** Returns what the nodes have reported about the commits that the promotion has discarded. */
    public static List<DiscardedCommits> discardedBy(ClusterHistory history, Promotion promotion) {
        return history.getDiscardedList().stream()
                .filter(found -> found.getTimeline() == Integer.toUnsignedLong(promotion.getTimeline()))
                .toList();
    }

    /** Returns the cause of the promotion at the given index. If an older agent sent no codes, parses the reason. */
    public static PromotionCause cause(ClusterHistory history, int index) {
        return history.getReasonCodesCount() == history.getPromotionsCount()
                ? PromotionCause.fromCode(history.getReasonCodes(index))
                : LegacyText.promotionCause(history.getPromotions(index).getReason());
    }
}
