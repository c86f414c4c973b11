package io.quorate.agent.core.decision;

import io.quorate.common.PromotionCause;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.statemachine.AcknowledgementTransitions;
import java.util.ArrayList;
import java.util.List;

/** Determines whether the commits that a promotion has left behind on other nodes may have been acknowledged. */
public final class AcceptedLoss {
    private AcceptedLoss() {}

    /**
     * Returns true if an operator has forced a promotion since the given timeline began. The promotions before a demotion
     * to a standby cluster do not count, so that the end of a rehearsal does not clone every node.
     */
    public static boolean isForcedAfter(ClusterState state, Timeline timeline) {
        WalHistory current = state.walHistory();
        return forced(state).stream()
                .map(Promotion::timeline)
                .anyMatch(later ->
                        later.isAfter(timeline) && current.promotionTo(later).isPresent());
    }

    /** Returns true if the election has proven that the promoted node had every commit that the synchronous standbys had confirmed. */
    public static boolean hasAllConfirmedCommits(ClusterState state, Promotion promotion) {
        return !forced(state).contains(promotion)
                && !state.beganAsync(promotion.epoch())
                && !AcknowledgementTransitions.migrated(state).incomplete().contains(promotion.timeline());
    }

    /** Returns the forced failovers and the first promotion after each quorum recovery. An unknown cause counts as forced. */
    private static List<Promotion> forced(ClusterState state) {
        List<Promotion> forced = new ArrayList<>();
        long recovery = 0;
        for (Promotion promotion : state.history()) {
            PromotionCause cause = promotion.fields().cause();
            if (cause == PromotionCause.FORCED_FAILOVER
                    || cause == PromotionCause.UNKNOWN
                    || promotion.epoch().recovery() != recovery) {
                forced.add(promotion);
            }
            recovery = promotion.epoch().recovery();
        }
        return forced;
    }
}
