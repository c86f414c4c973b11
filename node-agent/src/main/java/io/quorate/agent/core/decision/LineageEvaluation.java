package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Lineage;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.observation.VolumeState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory.Relation;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;

/**
 * Determines how this node's WAL relates to the timeline history of the recorded primary, using the recorded promotions
 * and the primary's response to a query. Data is discarded only for a known reason. A standby that is merely not
 * streaming is never rewound or cloned, because the cause may be a wrong password or a connection problem.
 */
final class LineageEvaluation {
    private LineageEvaluation() {}

    static Lineage read(NodeView view) {
        if (!FactEvaluation.isPrimaryRecorded(view)) {
            return Lineage.NOT_TOLD;
        }
        if (LastCopy.kept(view).isPresent() || LastCopy.isLastCopyOnlyByRaftLog(view)) {
            return Lineage.LOST_BY_PRIMARY;
        }
        if (LostWal.isDamaged(view) || LostWal.wasPromotedAfterLoss(view) || LastCopy.hasAmbiguousTimeline(view)) {
            return Lineage.DAMAGED;
        }
        if (LostWal.lossyPromotion(view).isPresent()) {
            return Lineage.LOST_BY_PRIMARY;
        }
        return needsVolumeOfPrimary(view) ? Lineage.DAMAGED : ofTimeline(view);
    }

    /** Returns true if a disk of this node was replaced. A primary that lacks a volume too may have even less of the data. */
    private static boolean needsVolumeOfPrimary(NodeView view) {
        VolumeState volumes = view.server().volumes();
        return volumes.isReplaced()
                && !volumes.isAwaited()
                && FactEvaluation.isPrimaryUp(view)
                && view.state()
                        .followed()
                        .map(primary -> view.others().get(primary.holder()))
                        .filter(seen -> MissingVolumes.lacksVolume(seen.status()))
                        .isEmpty();
    }

    /** Compares the timeline histories, regardless of whether a node has lost WAL. */
    private static Lineage ofTimeline(NodeView view) {
        Optional<Relation> recorded = recorded(view);
        if (recorded.isEmpty()) {
            return Lineage.NOT_TOLD;
        }
        Optional<Verdict> reported = answer(view).map(UpstreamAnswer::verdict);
        if (view.state().isFollowing()) {
            // The source does not reserve its timelines in this Raft log, so the record counts only if the source
            // cannot be asked.
            boolean mayUseRecord = reported.isPresent()
                    || !FactEvaluation.isPrimaryUp(view)
                    || !view.server().receiver().isStopped();
            return reported.filter(verdict -> verdict != Verdict.NOT_KNOWN && FactEvaluation.isPrimaryUp(view))
                    .filter(verdict -> !isInconclusive(view, verdict))
                    .map(LineageEvaluation::of)
                    .orElse(mayUseRecord && recorded.get() == Relation.IN_LINE ? Lineage.IN_LINE : Lineage.NOT_TOLD);
        }
        return switch (recorded.get()) {
            case DIVERGED ->
                needsUpstreamVerdict(view)
                        ? reported.filter(verdict -> verdict != Verdict.NOT_KNOWN)
                                .map(LineageEvaluation::of)
                                .orElse(Lineage.NOT_TOLD)
                        : Lineage.DIVERGED;
            case IN_LINE -> reported.map(LineageEvaluation::of).orElse(Lineage.IN_LINE);
            case BEFORE_RECORDS ->
                reported.filter(verdict -> verdict != Verdict.NOT_KNOWN)
                        .map(LineageEvaluation::of)
                        .orElse(Lineage.NOT_TOLD);
            // Only the Raft log can confirm that the WAL is compatible, because it also names the primary to follow.
            case NOT_TOLD -> reported.equals(Optional.of(Verdict.DIVERGED)) ? Lineage.DIVERGED : Lineage.NOT_TOLD;
        };
    }

    /** Returns true if the query of the primary has found complete records of this node beyond the fork. */
    static boolean isReportedAsDiverged(NodeView view) {
        return answer(view).map(UpstreamAnswer::verdict).equals(Optional.of(Verdict.DIVERGED));
    }

    /** Returns where the primary's history leaves this node's WAL, according to the primary itself. */
    static Optional<Lsn> reportedFork(NodeView view) {
        return answer(view).flatMap(UpstreamAnswer::fork);
    }

    /** Returns true if only a standby of the source lacks this node's WAL. A rewind needs a primary, so the data is kept. */
    private static boolean isInconclusive(NodeView view, Verdict verdict) {
        return verdict == Verdict.DIVERGED && view.state().isFollowingStandby();
    }

    private static boolean needsUpstreamVerdict(NodeView view) {
        return isOnlyReceivedBeyondFork(view) || LostWal.hasTrustingPromotion(view) || LastCopy.isForkUnrecorded(view);
    }

    private static Lineage of(Verdict verdict) {
        return switch (verdict) {
            case READY, FITS, FROM_ARCHIVE, NOT_KNOWN -> Lineage.IN_LINE;
            case DIVERGED -> Lineage.DIVERGED;
            case WAL_GONE -> Lineage.WAL_GONE;
            case INCOMPLETE_RECORD -> Lineage.NOT_TOLD;
        };
    }

    /**
     * Returns true if a standby whose WAL has diverged has not replayed past the fork point. It may follow the primary
     * if the remaining WAL is one incomplete record, but not if it could still replay a record there. Only the WAL
     * files show which case applies, so the standby waits for the result of the upstream query.
     */
    private static boolean isOnlyReceivedBeyondFork(NodeView view) {
        Timeline tip = view.state().followed().map(Promotion::timeline).orElseThrow();
        Timeline own = view.server().position().orElseThrow().timeline();
        return view.server()
                .replayLsn()
                .filter(lsn -> view.state().relationTo(tip, new WalPosition(own, lsn)) == Relation.IN_LINE)
                .isPresent();
    }

    /** Returns true if this standby is not streaming and should query the primary, which is up, for the reason. */
    static boolean isUpstreamQueryDue(NodeView view) {
        Optional<Relation> recorded = recorded(view);
        boolean isIdleStandby = view.server().process() == ServerProcess.IN_RECOVERY
                && !view.server().receiver().isStreaming();
        if (recorded.isEmpty() || !isIdleStandby || !FactEvaluation.isPrimaryUp(view)) {
            return false;
        }
        Optional<Verdict> reported = answer(view).map(UpstreamAnswer::verdict);
        boolean isSettled = reported.filter(verdict -> verdict == Verdict.DIVERGED || verdict == Verdict.WAL_GONE)
                .filter(verdict -> !isInconclusive(view, verdict))
                .isPresent();
        boolean isLate = view.memory().notStreaming().compareTo(queryDelay(view)) > 0;
        if (view.state().isFollowing()) {
            boolean needsAnswerToFollow = reported.map(Verdict.INCOMPLETE_RECORD::equals)
                    .orElse(view.server().receiver().isStopped());
            return !isSettled && (isLate || needsAnswerToFollow);
        }
        boolean lacksFinalAnswer = reported.isEmpty() || reported.get() == Verdict.INCOMPLETE_RECORD;
        return !isSettled
                && switch (recorded.get()) {
                    case DIVERGED -> needsUpstreamVerdict(view) && (isLate || lacksFinalAnswer);
                    case IN_LINE -> isLate;
                    case BEFORE_RECORDS -> isLate || reported.isEmpty();
                    case NOT_TOLD -> isLate && isManuallyPromoted(view);
                };
    }

    /**
     * Returns how long a standby may fail to stream before it queries the primary. The time is shorter if the standby
     * requires TLS and the primary has disabled it, because waiting cannot help then.
     */
    private static Duration queryDelay(NodeView view) {
        boolean isOff = view.state()
                .followed()
                .map(primary -> view.others().get(primary.holder()))
                .flatMap(seen -> seen.status().acceptsTls())
                .filter(acceptsTls -> !acceptsTls)
                .isPresent();
        return isOff && view.server().receiver().requiresTls()
                ? NodeFactsReader.MAX_TIME_WITHOUT_TLS
                : NodeFactsReader.MAX_TIME_WITHOUT_STREAMING;
    }

    private static Optional<Relation> recorded(NodeView view) {
        Optional<WalPosition> position = view.server().position();
        if (!FactEvaluation.isPrimaryRecorded(view) || position.isEmpty()) {
            return Optional.empty();
        }
        Timeline tip = view.state().followed().map(Promotion::timeline).orElseThrow();
        return Optional.of(view.state().relationTo(tip, position.get()));
    }

    private static Optional<UpstreamAnswer> answer(NodeView view) {
        return view.memory()
                .upstreamAnswer()
                .filter(reported -> view.state()
                        .followed()
                        .filter(primary -> view.server()
                                .position()
                                .filter(end -> reported.appliesTo(primary.epoch(), end))
                                .isPresent())
                        .isPresent());
    }

    /**
     * Returns true if the server must have been promoted manually. Its timeline was not created by a promotion of this
     * cluster, nor by one that this node has yet to apply from the Raft log.
     */
    private static boolean isManuallyPromoted(NodeView view) {
        Timeline timeline = view.server().position().orElseThrow().timeline();
        boolean isReserved = view.state()
                .lastTimeline()
                .filter(last -> !timeline.isAfter(last.timeline()))
                .isPresent();
        boolean isPrimaryElsewhere = view.state()
                .followed()
                .map(primary -> view.others().get(primary.holder()))
                .flatMap(seen -> seen.status().timeline())
                .filter(primaryTimeline -> !primaryTimeline.equals(timeline))
                .isPresent();
        return !isReserved && isPrimaryElsewhere;
    }
}
