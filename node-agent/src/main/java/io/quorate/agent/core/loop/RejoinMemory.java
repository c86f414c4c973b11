package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerError;
import io.quorate.common.Remark;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The results of a node's attempts to start, rewind and clone, which determine what it tries next to become a standby.
 * Confined to the loop thread.
 */
final class RejoinMemory {
    private static final int MAX_FAILED_STARTS = 3;
    private static final int MAX_FAILED_REWINDS = 3;
    /**
     * How often a rewind is retried after losing its source or finding an inaccessible file. A clone would usually fail
     * too. The limit covers a pg_rewind that makes the source crash, and a file that a clone does not need.
     */
    private static final int MAX_HINDERED_REWINDS = 30;
    /**
     * How long starts must keep failing before the data counts as unusable. A late mount or a briefly full disk is no
     * reason to discard data.
     */
    private static final Duration UNUSABLE = Duration.ofSeconds(30);
    /**
     * The minimum interval between clones that replace unusable data, because each one leaves the previous data
     * directory on disk.
     */
    private static final Duration BETWEEN_CLONES = Duration.ofDays(1);

    /**
     * How long a failed clone is reported. The operator may check only after the previous data directory is in use
     * again.
     */
    private static final Duration CLONE_FAILURE_REPORT_TIME = Duration.ofMinutes(10);

    private final Stopwatch unusable;
    private final Stopwatch sinceClone;
    private final Stopwatch sinceFailedClone;
    private Optional<UpstreamAnswer> upstreamAnswer = Optional.empty();
    private Optional<Remark> cloneFailure = Optional.empty();
    private boolean wasCloneRequested;
    private boolean rewindTried;
    private boolean hasInterruptedRewind;
    private int failedRewinds;
    private int hinderedRewinds;
    private int failedStarts;

    RejoinMemory(LongSupplier nanoTime) {
        unusable = new Stopwatch(nanoTime);
        sinceClone = new Stopwatch(nanoTime);
        sinceFailedClone = new Stopwatch(nanoTime);
    }

    /** Records the result of a fenced start. */
    void started(ActionResult<?> result) {
        boolean isForData = result instanceof ActionResult.Failed<?> failed && failed.isCausedByData();
        failedStarts = isForData ? failedStarts + 1 : 0;
        unusable.track(isForData);
    }

    void resetStarts() {
        failedStarts = 0;
        unusable.stop();
    }

    boolean isDataUnusable() {
        return failedStarts >= MAX_FAILED_STARTS
                && unusable.elapsed().compareTo(UNUSABLE) > 0
                && (!sinceClone.isRunning() || sinceClone.elapsed().compareTo(BETWEEN_CLONES) > 0);
    }

    /**
     * Records the result of a clone. After a failed clone, for example because the data directory is a mount point, the
     * old data may be tried again.
     */
    void cloned(ActionResult<Void> result, boolean isRequested) {
        wasCloneRequested = isRequested;
        if (result instanceof ActionResult.Done<Void> && failedStarts >= MAX_FAILED_STARTS) {
            sinceClone.restart();
        }
        resetStarts();
        if (result instanceof ActionResult.Failed<Void> failed
                && failed.extent() != ActionResult.Extent.INTERRUPTED_BY_ELECTION) {
            cloneFailure = Optional.of(StandbyActions.CLONING.failure(ServerError.brief(failed.reason())));
            sinceFailedClone.restart();
        } else {
            sinceFailedClone.stop();
        }
    }

    void cloneStarted() {
        sinceFailedClone.stop();
    }

    /**
     * Ends the report of a failed clone. After a failed request, a standby streams with the data that the operator wanted
     * to replace, so that failure is still reported.
     */
    void rejoined(boolean isPrimary) {
        if (isPrimary || !wasCloneRequested) {
            sinceFailedClone.stop();
        }
    }

    Optional<Remark> unresolvedCloneFailure() {
        return cloneFailure.filter(failure -> sinceFailedClone.isRunning());
    }

    Optional<Remark> recentCloneFailure() {
        return unresolvedCloneFailure()
                .filter(failure -> sinceFailedClone.elapsed().compareTo(CLONE_FAILURE_REPORT_TIME) < 0);
    }

    /** Decides whether the rewind is tried again. Otherwise a node that still cannot follow is cloned. */
    void rewound(ActionResult<Void> result, ServerRequest request) {
        if (!(result instanceof ActionResult.Failed<Void> failed)) {
            rewindTried = true;
        } else if (request != ServerRequest.REINIT) {
            rewindTried |= switch (failed.extent()) {
                case BEFORE_BEGIN -> false;
                case SOURCE_LOST, INTERRUPTED_BY_ELECTION, FILE_INACCESSIBLE ->
                    ++hinderedRewinds >= MAX_HINDERED_REWINDS;
                case NOT_KNOWN, COMMITS_BLOCKED -> ++failedRewinds >= MAX_FAILED_REWINDS;
                case FOR_DATA -> true;
            };
        }
    }

    void recordInterruptedRewind(boolean canBeResumed) {
        hasInterruptedRewind = canBeResumed;
    }

    boolean isRewindTried() {
        return rewindTried;
    }

    boolean canResumeRewind() {
        return hasInterruptedRewind && !rewindTried;
    }

    private void resetRewinds() {
        rewindTried = false;
        failedRewinds = 0;
        hinderedRewinds = 0;
    }

    /** Records the primary's assessment of this standby's WAL. */
    void recordUpstreamAnswer(UpstreamAnswer reply) {
        upstreamAnswer = Optional.of(reply);
    }

    Optional<UpstreamAnswer> upstreamAnswer() {
        return upstreamAnswer;
    }

    void forgetUpstreamAnswer() {
        upstreamAnswer = Optional.empty();
    }

    /** Records that the standby streams. A stream that requests removed WAL also runs for a moment before it fails. */
    void streamed(boolean isStable) {
        resetRewinds();
        upstreamAnswer = upstreamAnswer.filter(answer -> !isStable && answer.isWalRemoved());
    }

    /** Forgets all evidence that the data needs a rewind or a clone. */
    void reset() {
        forgetUpstreamAnswer();
        resetRewinds();
        resetStarts();
    }
}
