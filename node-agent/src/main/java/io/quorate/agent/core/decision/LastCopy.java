package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import java.util.Optional;

/**
 * Decides whether this node may have the last copy of acknowledged commits. Every automatic rewind and rebuild depends on
 * this decision, so saved WAL contains such commits only after an operator has accepted their loss. The decision starts
 * from the node's own record, and therefore also holds if the Raft log has forgotten entries.
 */
public final class LastCopy {
    private LastCopy() {}

    /** Returns the latest acknowledged position that this copy of the cluster's database contains. */
    public static Optional<AcknowledgedWal> acknowledged(NodeView view) {
        return view.memory()
                .flushedWal()
                .filter(flushed -> flushed.appliesTo(view.server())
                        && view.server().systemIdentifier().equals(view.state().systemIdentifier()))
                .flatMap(FlushedWal::acknowledged);
    }

    /** Returns this node's record if the cluster's history lacks it, and the loss has not been accepted. */
    public static Optional<AcknowledgedWal> kept(NodeView view) {
        return acknowledged(view)
                .filter(_ -> view.isCaughtUp() && !isLastPrimaryByForce(view))
                .filter(own -> isMissingFromCluster(own, view));
    }

    private static boolean isMissingFromCluster(AcknowledgedWal own, NodeView view) {
        boolean isLostInRecordedHistory = own.isLostIn(view.state());
        boolean isOfForgottenPromotion = isRecorded(view) && own.isForeignTo(view.state());
        boolean isBeyondForkOfPrimary = LineageEvaluation.reportedFork(view)
                .filter(own.position().lsn()::isAfter)
                .isPresent();
        return isLostInRecordedHistory
                || isOfForgottenPromotion
                || (isBeyondForkOfPrimary && !own.isAbandonedIn(view.state()));
    }

    /**
     * Returns true if the Raft log names this node as one that keeps lost commits, and the node's own record of them is
     * gone, for example because the data directory was moved.
     */
    static boolean isLastCopyOnlyByRaftLog(NodeView view) {
        return isRecorded(view)
                && view.isCaughtUp()
                && acknowledged(view).isEmpty()
                && view.server()
                        .position()
                        .flatMap(end -> view.state()
                                .walHistory()
                                .newest()
                                .map(tip -> view.state().relationTo(tip, end)))
                        .filter(relation -> relation == WalHistory.Relation.DIVERGED
                                || LineageEvaluation.isReportedAsDiverged(view))
                        .isPresent();
    }

    /** Returns true if the Raft log names this node as one that keeps commits which the cluster has lost. */
    private static boolean isRecorded(NodeView view) {
        return view.state().acknowledgements().keptBy().contains(view.self());
    }

    /** Returns true if an operator has chosen the history of another node that refuses its rewind. */
    public static boolean isChosenElsewhere(NodeView view) {
        return view.state()
                .switchover()
                .filter(pending -> pending.kind() == Switchover.Kind.FAILOVER
                        && !pending.to().equals(view.self()))
                .map(pending -> view.others().get(pending.to()))
                .filter(seen -> seen.isFresh() && seen.status().isRewindRefused())
                .isPresent();
    }

    /** Returns true if this node has made its foreign history the cluster's, but nothing has been acknowledged since. */
    private static boolean isLastPrimaryByForce(NodeView view) {
        return foreignPromotionAfter(
                        view.state(),
                        acknowledged(view).orElseThrow().position().timeline())
                .filter(promotion -> promotion.holder().equals(view.self()))
                .isPresent();
    }

    /** Returns true if only the primary's history file shows where the cluster has left the timeline of this node's record. */
    static boolean isForkUnrecorded(NodeView view) {
        return acknowledged(view)
                .filter(own -> !own.isAbandonedIn(view.state()))
                .map(own -> own.position().timeline())
                .flatMap(own -> view.state()
                        .walHistory()
                        .promotionFrom(own)
                        .filter(next -> !next.parentTimeline().equals(own)))
                .isPresent();
    }

    /**
     * Returns true if the number of this node's timeline may stand for other WAL on the primary. Neither streaming nor
     * pg_rewind would notice that, so the node needs a clone.
     */
    public static boolean hasAmbiguousTimeline(NodeView view) {
        ClusterState state = view.state();
        boolean isReused = acknowledged(view)
                .filter(own -> own.isForeignTo(state) && !isLastPrimaryByForce(view))
                .flatMap(own -> state.walHistory().promotionTo(own.position().timeline()))
                .isPresent();
        // A new clone has no record until it has reached the primary's timeline.
        return isReused
                || acknowledged(view)
                        .flatMap(own ->
                                foreignPromotionAfter(state, own.position().timeline()))
                        .filter(promotion -> !promotion.holder().equals(view.self()))
                        .isPresent();
    }

    /** Ignores a promotion that a later election has bypassed. */
    private static Optional<Promotion> foreignPromotionAfter(ClusterState state, Timeline timeline) {
        return state.history().stream()
                .filter(promotion ->
                        promotion.isForeign() && promotion.timeline().isAfter(timeline))
                .filter(promotion ->
                        !AcknowledgedWal.after(promotion, promotion.forkLsn()).isMissingFrom(state))
                .reduce((earlier, later) -> later);
    }
}
