package io.quorate.consensus.model;

import java.util.List;
import java.util.Optional;

/**
 * A node's own record that its WAL has acknowledged commits up to a position. It names the promotion that created the
 * timeline, because a Raft log that has forgotten entries can issue the same epoch and timeline again.
 *
 * @param policy the version of the active policy, because such a log can also fall back to durability async
 */
public record AcknowledgedWal(WalPosition position, Epoch epoch, long promotionId, long policy) {
    /** Creates the record for a cluster whose policy has never changed. */
    public AcknowledgedWal(WalPosition position, Epoch epoch, long promotionId) {
        this(position, epoch, promotionId, 0);
    }

    public static AcknowledgedWal after(Promotion promotion, Lsn lsn) {
        return new AcknowledgedWal(new WalPosition(promotion.timeline(), lsn), promotion.epoch(), promotion.id());
    }

    public boolean belongsTo(Promotion promotion) {
        return equals(after(promotion, position.lsn()).under(policy));
    }

    /** Returns true if the cluster has continued without these commits, and no operator or policy has allowed that. */
    public boolean isLostIn(ClusterState state) {
        return state.primary().filter(this::belongsTo).isEmpty() && isMissingFrom(state) && !isAbandonedIn(state);
    }

    /** Returns true if the history of the cluster's newest timeline does not contain these commits. */
    public boolean isMissingFrom(ClusterState state) {
        WalHistory history = wholeHistory(state);
        return isForeignTo(state)
                || history.newest()
                        .filter(newest -> history.excludes(newest, position))
                        .isPresent();
    }

    public AcknowledgedWal under(long activePolicy) {
        return new AcknowledgedWal(position, epoch, promotionId, activePolicy);
    }

    /** Returns true if these commits belonged to the cluster's history when the cluster was allowed to leave it. */
    public boolean isAbandonedIn(ClusterState state) {
        if (isForeignTo(state) || policy > state.policies().activeNumber()) {
            // A quorum recovery also abandons the promotions and policies that only the lost majority knew.
            return epoch.recovery() < state.recovery();
        }
        WalHistory history = wholeHistory(state);
        return state.acknowledgements().abandoned().stream().anyMatch(tip -> !history.excludes(tip, position));
    }

    /** Returns true if the promotion is missing from the history, and is too recent to have been dropped from it. */
    public boolean isForeignTo(ClusterState state) {
        boolean isOlderThanHistory =
                !state.history().isEmpty() && state.history().get(0).timeline().isAfter(position.timeline());
        return state.history().stream().noneMatch(this::belongsTo) && !isOlderThanHistory;
    }

    /** Returns the timeline on which the cluster has continued without these commits, provided that they are lost. */
    public Optional<Timeline> incompleteTimeline(ClusterState state) {
        WalHistory history = wholeHistory(state);
        return (isForeignTo(state)
                        ? history.promotionTo(position.timeline())
                        : history.promotionFrom(position.timeline()))
                .or(state::primary)
                .map(Promotion::timeline);
    }

    /** Includes the promotions before a demotion, so that a demotion does not hide an earlier loss. */
    private static WalHistory wholeHistory(ClusterState state) {
        return new WalHistory(state.history(), Optional.empty(), List.of());
    }
}
