package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.common.ProblemCode;
import io.quorate.common.PromotionCause;
import io.quorate.common.Remark;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * Determines how a loss of flushed WAL affects this node. Either its own data directory is damaged, or it has WAL that a
 * primary lost without noticing, because this node was unreachable at the time.
 */
public final class LostWal {
    private LostWal() {}

    /** Returns true if the data directory was found to have lost flushed WAL, and no operator has accepted that. */
    public static boolean isDamaged(NodeView view) {
        Optional<Incarnation> damaged = view.memory().damagedIncarnation();
        return damaged.isPresent() && damaged.equals(view.server().incarnation());
    }

    /**
     * Returns true if this node was promoted from its own timeline, and the cluster has since continued that timeline
     * from a later position. That shows a loss which no check has noticed.
     */
    static boolean wasPromotedAfterLoss(NodeView view) {
        if (endsBeforeForkOfOwnTimeline(view)) {
            return true;
        }
        Optional<Timeline> own = view.memory()
                .flushedWal()
                .filter(flushed -> flushed.appliesTo(view.server()))
                .flatMap(FlushedWal::ownTimeline);
        if (own.isEmpty()) {
            return false;
        }
        WalHistory history = view.state().walHistory();
        return history.promotionTo(own.get())
                .filter(last -> history.promotionTo(last.parentTimeline())
                        .map(Promotion::holder)
                        .equals(Optional.of(view.self())))
                .flatMap(last -> history.promotionFrom(last.parentTimeline())
                        .filter(other -> other.parentTimeline().equals(last.parentTimeline())
                                && other.forkLsn().isAfter(last.forkLsn())))
                .isPresent();
    }

    /** Covers a promotion that was never reported. Its fork is unknown, but lies before the end of this node's WAL. */
    private static boolean endsBeforeForkOfOwnTimeline(NodeView view) {
        Optional<WalPosition> end = view.server().position();
        return end.flatMap(at -> view.state().history().stream()
                        .filter(promotion -> !promotion.timeline().isAfter(at.timeline()))
                        .reduce((earlier, later) -> later)
                        .filter(last -> last.holder().equals(view.self())
                                && !last.timeline().equals(at.timeline()))
                        .flatMap(last -> view.state()
                                .walHistory()
                                .promotionFrom(last.timeline())
                                .filter(next -> next.parentTimeline().equals(last.timeline())))
                        .filter(next -> !at.lsn().isAfter(next.forkLsn())))
                .isPresent();
    }

    /** Returns true if an operator has forced the election of this node's data directory as it is now. */
    public static boolean isAccepted(NodeView view) {
        return view.state()
                .lease()
                .filter(lease -> isForced(lease.fields())
                        && lease.incarnation().equals(view.server().incarnation()))
                .isPresent();
    }

    /** Returns the reason why only an operator may choose this node, if lost WAL is such a reason. */
    public static Optional<Remark> obstacle(NodeView view) {
        if (isDamaged(view)) {
            return Optional.of(ProblemCode.WAL_LOST.remark("has lost WAL that it had flushed to disk"));
        }
        Optional<AcknowledgedWal> kept = LastCopy.kept(view);
        if (kept.isPresent() || LastCopy.isLastCopyOnlyByRaftLog(view)) {
            return Optional.of(ProblemCode.REWIND_REFUSED.remark("has acknowledged commits"
                    + kept.map(own -> " up to " + own.position()).orElse("")
                    + " in its data directory, and the cluster has continued without some of them"));
        }
        return lossyPromotion(view)
                .map(promotion -> ProblemCode.REWIND_REFUSED.remark("has WAL after " + promotion.forkLsn()
                        + " that the primary had flushed and then lost, so timeline " + promotion.timeline()
                        + " may lack acknowledged commits"));
    }

    /** Returns true if the remark is a result of {@link #obstacle}. */
    public static boolean isObstacle(Remark remark) {
        return remark.code() == ProblemCode.WAL_LOST || remark.code() == ProblemCode.REWIND_REFUSED;
    }

    /**
     * Returns the promotion that should have included complete records that this node has beyond its fork. It should
     * have if it trusted the primary that wrote those records to have all of its own WAL. After any other promotion, the
     * promises of the standbys have shown that such records were never acknowledged.
     */
    public static Optional<Promotion> lossyPromotion(NodeView view) {
        return endOfCompleteRecords(view)
                .flatMap(end -> trustingPromotion(view, end.timeline())
                        .filter(next -> end.lsn().isAfter(next.forkLsn()) || isBeyondUnrecordedFork(view)));
    }

    private static boolean isBeyondUnrecordedFork(NodeView view) {
        return isForkUnrecorded(view) && LineageEvaluation.isReportedAsDiverged(view);
    }

    /** Returns true if any complete record of this node beyond the fork would show a {@link #lossyPromotion}. */
    static boolean hasTrustingPromotion(NodeView view) {
        return view.server()
                .position()
                .flatMap(end -> trustingPromotion(view, end.timeline()))
                .isPresent();
    }

    /** Returns true if only the primary's timeline history can show whether there is a {@link #lossyPromotion}. */
    private static boolean isForkUnrecorded(NodeView view) {
        return view.server()
                .position()
                .map(WalPosition::timeline)
                .flatMap(own -> trustingPromotion(view, own)
                        .filter(next -> !next.parentTimeline().equals(own)))
                .isPresent();
    }

    /** Returns the promotion that left the timeline, if it trusted another node to have all WAL that it wrote there. */
    private static Optional<Promotion> trustingPromotion(NodeView view, Timeline timeline) {
        ClusterState state = view.state();
        boolean isLatestTimeline =
                state.lastTimeline().map(ReservedTimeline::timeline).equals(Optional.of(timeline));
        boolean isOtherDatabase = !view.server().systemIdentifier().equals(state.systemIdentifier());
        if (isLatestTimeline || isOtherDatabase) {
            return Optional.empty();
        }
        WalHistory history = state.walHistory();
        return history.promotionTo(timeline)
                .filter(writer -> !writer.holder().equals(view.self()))
                .flatMap(writer -> history.promotionFrom(timeline)
                        .filter(next -> !isForced(next.fields())
                                && next.epoch().recovery() == writer.epoch().recovery())
                        .filter(next -> !isAsyncSince(state, next.epoch()))
                        .filter(next -> hasTrustedWriter(next, writer.holder(), view.self())));
    }

    private static boolean hasTrustedWriter(Promotion promotion, NodeId writer, NodeId self) {
        boolean isWriterPromotedAgain = promotion.holder().equals(writer);
        boolean expectsAllWalOfThisNode = promotion.fields().expectsAllWalOf().contains(self);
        boolean neededPromiseOfWriter = promotion.fields().reliedOn().equals(Optional.of(writer));
        return isWriterPromotedAgain || expectsAllWalOfThisNode || neededPromiseOfWriter;
    }

    /**
     * Returns true if the server has moved to a timeline whose promotion is not recorded. No commit is acknowledged there,
     * so the flush record stays at the end of the previous timeline.
     */
    public static boolean isOnUnreportedTimeline(
            ClusterState state, ServerObservation server, Optional<FlushedWal> known) {
        return known.filter(flushed -> flushed.appliesTo(server) && !state.isFollowing())
                .flatMap(flushed -> server.position()
                        .map(WalPosition::timeline)
                        .filter(now -> now.isAfter(flushed.position().timeline())))
                .filter(now -> state.walHistory().promotionTo(now).isEmpty())
                .isPresent();
    }

    /**
     * Returns how far this node's complete records reach. Unreplayed WAL counts once it is known to be more than one
     * incomplete record. The flush record stands in for a server that cannot start or whose promotion was interrupted.
     */
    private static Optional<WalPosition> endOfCompleteRecords(NodeView view) {
        ServerObservation server = view.server();
        if (view.memory().isDataUnusable()
                || isOnUnreportedTimeline(view.state(), server, view.memory().flushedWal())) {
            return view.memory()
                    .flushedWal()
                    .filter(flushed -> flushed.appliesTo(server))
                    .map(FlushedWal::position);
        }
        return LineageEvaluation.isReportedAsDiverged(view) ? server.position() : server.replayPosition();
    }

    /** Returns true if durability has been async since the epoch began. A later change to async accepts no loss. */
    private static boolean isAsyncSince(ClusterState state, Epoch epoch) {
        return state.activeSettings().isAsync()
                && state.policies().asyncSwitches().stream().allMatch(each -> each.compareTo(epoch) < 0);
    }

    private static boolean isForced(ReasonFields fields) {
        return fields.cause() == PromotionCause.FORCED_FAILOVER;
    }
}
