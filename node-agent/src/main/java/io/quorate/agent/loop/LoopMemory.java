package io.quorate.agent.loop;

import io.quorate.agent.decision.CrashRules;
import io.quorate.agent.decision.NodeAction;
import io.quorate.agent.decision.NodeFacts;
import io.quorate.agent.observation.CrashHistory;
import io.quorate.agent.observation.CrashPolicy;
import io.quorate.agent.observation.CutPosition;
import io.quorate.agent.observation.Hearing;
import io.quorate.agent.observation.NodeMemory;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.Orphans;
import io.quorate.agent.observation.Remarks;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.observation.ServerRequest;
import io.quorate.agent.observation.SwitchoverActivity;
import io.quorate.agent.observation.UpstreamAnswer;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.Complaint;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/** What the loop remembers between two turns. Owned by the loop thread. */
final class LoopMemory {
    private static final Duration FIRST_BACKOFF = Duration.ofMillis(500);
    private static final Duration LONGEST_BACKOFF = Duration.ofSeconds(10);
    private static final Duration BETWEEN_SLOT_LOOKS = Duration.ofSeconds(5);

    /** On an overloaded primary the check would often time out, and delay a change of the synchronous standbys meanwhile. */
    private static final Duration BETWEEN_SLOT_LOOKS_UNDER_LOAD = Duration.ofMinutes(5);

    private static final Duration OVERLOAD = Duration.ofSeconds(10);

    private static final Duration FAILURE_IS_FORGOTTEN = Duration.ofSeconds(15);
    private static final int MOST_STARTS = 3;
    private static final int MOST_FAILED_REWINDS = 3;
    /** A clone from such a source would fail too. The limit covers the case that pg_rewind itself makes the source crash. */
    private static final int MOST_LOST_REWIND_SOURCES = 30;
    /** What is mounted late, or was full for a moment, is no reason to give data up. */
    private static final Duration UNUSABLE = Duration.ofSeconds(30);
    /** Each clone leaves the data of before on the disk. */
    private static final Duration BETWEEN_CLONES = Duration.ofDays(1);

    /** Its operator may look only when the data of before are in use again. */
    private static final Duration FAILED_CLONE_IS_TOLD = Duration.ofMinutes(10);
    /** Whatever is still needed has been tried again long before. */
    private static final Duration FAILURE_IS_TOLD = FAILED_CLONE_IS_TOLD;

    private final Stopwatch silence;
    private final Orphans orphans;
    private final Stopwatch starting;
    private final Stopwatch notStreaming;
    private final Stopwatch sinceSlots;
    private final Stopwatch sinceSlow;
    private final Stopwatch sinceFailedOperation;
    private final Stopwatch sinceFailedEpoch;
    private final Stopwatch unusable;
    private final Stopwatch sinceClone;
    private final Stopwatch sinceFailedClone;
    private final PutOffHandOver handOver;
    private final Stopwatch uptime;
    private CrashHistory crashes;
    private Duration backoff = Duration.ZERO;
    private Optional<Operation> operation = Optional.empty();
    private boolean onlyTends;
    private boolean wasSlowStandby;
    private Optional<Epoch> servedEpoch = Optional.empty();
    private Optional<Epoch> failedEpoch = Optional.empty();
    private Optional<CutPosition> cut = Optional.empty();
    private Optional<UpstreamAnswer> answer = Optional.empty();
    private Optional<WalPosition> position = Optional.empty();
    private Optional<Remark> failure = Optional.empty();
    private Optional<Remark> cloneFailure = Optional.empty();
    private Optional<Lsn> replayed = Optional.empty();
    private boolean rewindTried;
    private boolean hasInterruptedRewind;
    private int failedRewinds;
    private int lostRewindSources;
    private boolean restartInPlace;
    private long failedSwitchover;
    private ServerRequest order = ServerRequest.NONE;
    private int failedStarts;
    private boolean isStopping;
    private Hearing hearing = Hearing.NONE;

    LoopMemory(LongSupplier nanoTime, CrashPolicy crashPolicy) {
        uptime = new Stopwatch(nanoTime);
        uptime.restart();
        crashes = CrashHistory.empty(crashPolicy);
        silence = new Stopwatch(nanoTime);
        orphans = new Orphans(nanoTime);
        starting = new Stopwatch(nanoTime);
        notStreaming = new Stopwatch(nanoTime);
        sinceSlots = new Stopwatch(nanoTime);
        sinceSlow = new Stopwatch(nanoTime);
        sinceFailedOperation = new Stopwatch(nanoTime);
        sinceFailedEpoch = new Stopwatch(nanoTime);
        unusable = new Stopwatch(nanoTime);
        sinceClone = new Stopwatch(nanoTime);
        sinceFailedClone = new Stopwatch(nanoTime);
        handOver = new PutOffHandOver(nanoTime);
    }

    NodeMemory view() {
        return new NodeMemory(
                operation,
                onlyTends,
                sinceFailedOperation.isRunning()
                        && sinceFailedOperation.elapsed().compareTo(backoff) < 0,
                servedEpoch,
                failedEpoch,
                rewindTried,
                hasInterruptedRewind && !rewindTried,
                restartInPlace,
                crashes.at(uptime.elapsed()),
                failedSwitchover,
                handOver.reason(),
                cut,
                silence.elapsed(),
                orphans.seenFor(),
                starting.elapsed(),
                notStreaming.elapsed(),
                isDataUnusable(),
                areSlotsDue(),
                answer,
                order,
                isStopping,
                hearing);
    }

    /** Updates the crash history with a decision of the node's rules. */
    void decided(NodeView view, NodeFacts facts, NodeAction action) {
        crashes = CrashRules.record(view, facts, action);
    }

    void heard(Hearing now) {
        hearing = now;
    }

    Hearing hearing() {
        return hearing;
    }

    void sawServer(ServerObservation seen, boolean isPrimaryUp) {
        trackSilence(seen);
        if (seen.process() == ServerProcess.SLOW_PRIMARY) {
            sinceSlow.restart();
        }
        boolean isSilent = seen.process() == ServerProcess.UNRESPONSIVE;
        // A start that is slow to say so is still the same start.
        boolean isStarting = seen.process() == ServerProcess.STARTING || (isSilent && starting.isRunning());
        starting.track(isStarting && operation.isEmpty());
        boolean isStandby = seen.process() == ServerProcess.IN_RECOVERY;
        if (isStandby || seen.process() == ServerProcess.PRIMARY) {
            failedStarts = 0;
            unusable.stop();
        }
        boolean isSound = seen.receiver().isStreaming() || seen.process() == ServerProcess.PRIMARY;
        if (isSound && sinceFailedOperation.elapsed().compareTo(FAILURE_IS_TOLD) > 0) {
            failure = Optional.empty();
        }
        trackStream(seen, (isStandby || seen.process() == ServerProcess.SLOW_STANDBY) && isPrimaryUp);
    }

    /** A start counts as hung only by the time since its recovery last made progress. */
    void sawRecovery(boolean isAdvancing) {
        if (isAdvancing) {
            crashes = crashes.at(uptime.elapsed()).recovering();
        }
        if (isAdvancing && starting.isRunning()) {
            starting.restart();
        }
    }

    private void trackStream(ServerObservation seen, boolean isExpected) {
        boolean isStreaming = seen.receiver().isStreaming();
        boolean getsOn = !seen.position().equals(position) || !seen.replayLsn().equals(replayed);
        position = seen.position();
        replayed = seen.replayLsn();
        if (getsOn) {
            notStreaming.stop();
        }
        // PostgreSQL asks for more WAL only when it has replayed what is here: until then nobody knows whether it would
        // get some.
        boolean isDelayed = seen.replayDelay().isPresent() && !seen.isLocalReplayFinished();
        notStreaming.track(isExpected && !isStreaming && !isDelayed);
        if (isStreaming) {
            forgetRewinds();
            answer = Optional.empty();
        }
    }

    /** While an operation starts, stops or replaces the server, nobody expects an answer of it. */
    void trackSilence(ServerObservation seen) {
        boolean isSilent = seen.process() == ServerProcess.UNRESPONSIVE || seen.writesHang();
        boolean isExpected = operation.isEmpty() || onlyTends;
        boolean isSlowStandby = seen.process() == ServerProcess.SLOW_STANDBY;
        // The time for which a standby was merely slow does not count toward a hang.
        if (wasSlowStandby && !isSlowStandby) {
            silence.stop();
        }
        silence.track((isSilent || isSlowStandby) && isExpected);
        wasSlowStandby = isSlowStandby;
        orphans.saw(seen, isExpected);
    }

    /** This agent saw its server as primary under a safe lease. */
    void served(Epoch epoch) {
        servedEpoch = Optional.of(epoch);
        restartInPlace = false;
    }

    /** @param onlyTends it leaves the server as it is: a position that was read for a choice stays true, and silence counts */
    void operationStarted(Operation name, boolean onlyTends) {
        operation = Optional.of(name);
        this.onlyTends = onlyTends;
        if (name.code() == OperationCode.CLONE) {
            sinceFailedClone.stop();
        }
        if (!onlyTends) {
            cut = Optional.empty();
            answer = Optional.empty();
            orphans.forget();
        }
    }

    void describeOperation(Operation phase) {
        operation = operation.map(present -> phase);
    }

    void operationSucceeded() {
        operation = Optional.empty();
        silence.stop();
        starting.stop();
        notStreaming.stop();
        sinceFailedOperation.stop();
        backoff = Duration.ZERO;
        failure = Optional.empty();
    }

    void operationFailed(Remark reason) {
        operation = Optional.empty();
        silence.stop();
        starting.stop();
        notStreaming.stop();
        sinceFailedOperation.restart();
        Duration doubled = backoff.isZero() ? FIRST_BACKOFF : backoff.multipliedBy(2);
        backoff = doubled.compareTo(LONGEST_BACKOFF) > 0 ? LONGEST_BACKOFF : doubled;
        failure = Optional.of(reason);
    }

    void failedAsHolder(Epoch epoch) {
        failedEpoch = Optional.of(epoch);
        sinceFailedEpoch.restart();
    }

    void cutAt(CutPosition position) {
        cut = Optional.of(position);
    }

    /** A start behind the fence has ended. */
    void started(ActionResult<WalPosition> result) {
        boolean isForData = result instanceof ActionResult.Failed<WalPosition> failed && failed.isForData();
        failedStarts = isForData ? failedStarts + 1 : 0;
        unusable.track(isForData);
    }

    private boolean isDataUnusable() {
        return failedStarts >= MOST_STARTS
                && unusable.elapsed().compareTo(UNUSABLE) > 0
                && (!sinceClone.isRunning() || sinceClone.elapsed().compareTo(BETWEEN_CLONES) > 0);
    }

    /** One that failed, as where the data directory is a mount point, keeps nobody from trying the old data again. */
    void cloned(ActionResult<Void> result) {
        if (result instanceof ActionResult.Done<Void> && failedStarts >= MOST_STARTS) {
            sinceClone.restart();
        }
        failedStarts = 0;
        unusable.stop();
        if (result instanceof ActionResult.Failed<Void> failed) {
            cloneFailure = Optional.of(StandbyActions.CLONING.failure(Complaint.brief(failed.reason())));
            sinceFailedClone.restart();
        } else {
            sinceFailedClone.stop();
        }
    }

    /** An operator may do anything with the server and its data: nothing that was learnt of them is true any more. */
    void leftToOperator() {
        cut = Optional.empty();
        answer = Optional.empty();
        forgetRewinds();
        failedStarts = 0;
        unusable.stop();
    }

    /** Decides whether the rewind is tried again. Otherwise a node that still cannot follow is cloned. */
    void rewound(ActionResult<Void> result) {
        if (!(result instanceof ActionResult.Failed<Void> failed)) {
            rewindTried = true;
        } else if (order != ServerRequest.REINIT) {
            rewindTried |= switch (failed.extent()) {
                case BEFORE_BEGIN -> false;
                case SOURCE_LOST -> ++lostRewindSources >= MOST_LOST_REWIND_SOURCES;
                case NOT_KNOWN, COMMITS_BLOCKED -> ++failedRewinds >= MOST_FAILED_REWINDS;
                case FOR_DATA -> true;
            };
        }
    }

    void sawInterruptedRewind(boolean canBeResumed) {
        hasInterruptedRewind = canBeResumed;
    }

    private void forgetRewinds() {
        rewindTried = false;
        failedRewinds = 0;
        lostRewindSources = 0;
    }

    /** Forgets why the last operation failed, when the operator has asked for something else. */
    void forgetFailure() {
        failure = Optional.empty();
    }

    /** The primary, about this standby's WAL. */
    void told(UpstreamAnswer said) {
        answer = Optional.of(said);
    }

    private boolean areSlotsDue() {
        boolean isOverloaded = sinceSlow.isRunning() && sinceSlow.elapsed().compareTo(OVERLOAD) < 0;
        Duration interval = isOverloaded ? BETWEEN_SLOT_LOOKS_UNDER_LOAD : BETWEEN_SLOT_LOOKS;
        return !sinceSlots.isRunning() || sinceSlots.elapsed().compareTo(interval) > 0;
    }

    void lookedAtSlots() {
        sinceSlots.restart();
    }

    /** Until it says more it goes on waiting, for people. Tells whether there is still time to wait for what may pass. */
    boolean beginHandOver(long switchoverId) {
        boolean mayPutOff = handOver.begin(switchoverId);
        handOver.lastReason().ifPresent(why -> describeOperation(SwitchoverActivity.postponed(why)));
        return mayPutOff;
    }

    void handedOver(long switchoverId, HandOverOperation.End end) {
        if (end instanceof HandOverOperation.End.CalledOff calledOff) {
            failedSwitchover = switchoverId;
            restartInPlace = calledOff.serverIsDown();
        } else if (end instanceof HandOverOperation.End.PutOff putOff) {
            handOver.putOff(putOff.reason(), putOff.bytesToReplay());
        }
    }

    /** The holder's server is stopped and comes back here: no other is to take over for that. */
    void comesBack() {
        restartInPlace = true;
    }

    void asked(ServerRequest next) {
        order = next;
    }

    /** Until this agent ends. What has failed before it says nothing about a stop. */
    void stopping() {
        isStopping = true;
        sinceFailedOperation.stop();
    }

    /** What the server has to say, and why the last clone failed, if that was lately: whatever has succeeded since. */
    Remarks remarks(Remarks ofServer) {
        boolean isTold =
                sinceFailedClone.isRunning() && sinceFailedClone.elapsed().compareTo(FAILED_CLONE_IS_TOLD) < 0;
        return isTold && !cloneFailure.equals(failure)
                ? cloneFailure.map(ofServer::and).orElse(ofServer)
                : ofServer;
    }

    /** The last operation's failure; empty after a success. */
    Optional<Remark> failure() {
        return failure;
    }

    /** The epoch that this node gave back a moment ago; forgotten after a while, so that it may try again. */
    Optional<Epoch> recentlyFailedEpoch() {
        boolean isRecent =
                sinceFailedEpoch.isRunning() && sinceFailedEpoch.elapsed().compareTo(FAILURE_IS_FORGOTTEN) < 0;
        return isRecent ? failedEpoch : Optional.empty();
    }
}
