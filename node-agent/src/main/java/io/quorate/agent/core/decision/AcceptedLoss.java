package io.quorate.agent.core.decision;

import io.quorate.common.PromotionCause;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.statemachine.AcknowledgementTransitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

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
        Optional<Timeline> previous = Optional.empty();
        for (Promotion promotion : state.history()) {
            PromotionCause cause = promotion.fields().cause();
            if (cause == PromotionCause.FORCED_FAILOVER
                    || cause == PromotionCause.UNKNOWN
                    || promotion.epoch().recovery() != recovery
                    || (previous.isPresent() && continuesUnreportedFailover(state, previous.get(), promotion))) {
                forced.add(promotion);
            }
            recovery = promotion.epoch().recovery();
            previous = Optional.of(promotion.timeline());
        }
        return forced;
    }

    /**
     * Returns true if an election has continued the timeline of a forced failover whose target failed before it reported
     * its promotion. That failover is not in the history, but its grant has abandoned the previous timeline. With async
     * durability, every grant does so.
     */
    private static boolean continuesUnreportedFailover(ClusterState state, Timeline previous, Promotion promotion) {
        PromotionCause cause = promotion.fields().cause();
        return (cause == PromotionCause.LEASE_EXPIRED || cause == PromotionCause.LEASE_RELEASED)
                && promotion.parentTimeline().isAfter(previous)
                && state.acknowledgements().abandoned().contains(previous)
                && !state.beganAsync(promotion.epoch());
    }
}
