package io.quorate.agent.observation;

import io.quorate.common.Operation;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.Optional;

/**
 * What the loop remembers of its own attempts.
 *
 * @param operation the long operation under way
 * @param onlyTends that operation leaves a running server as it is, which has to answer meanwhile as at any other time
 * @param isBackingOff an operation failed a moment ago; the next one waits
 * @param servedEpoch last epoch in which this agent saw its own server as primary
 * @param failedEpoch last epoch in which this node, as holder, failed to become or to stay primary
 * @param rewindTried a rewind has been made, or has been given up, since the node last streamed
 * @param canResumeRewind an interrupted rewind can be resumed, and has not been given up
 * @param restartInPlace a switchover was called off after the server had been stopped, or it is restarted: it comes back here
 * @param crashes the events that decide whether a crashed primary is restarted in place
 * @param failedSwitchover id of the last switchover that this node called off; 0: none
 * @param putOffHandOver why a switchover waits now, while clients write; empty when nothing is to be waited for
 * @param cut the position read in the present vacancy
 * @param silence for how long the server has not answered, or has not got a write onto its disk; zero when it does
 * @param orphaned for how long processes have outlived their postmaster outside of an operation; empty when none has
 * @param starting for how long it has been on its way up outside of an operation; zero when it is not
 * @param isDataUnusable the server has ended at each of its last starts because of its data, for a while, and no clone was made for that lately
 * @param slotsAreDue the primary's slots have not been looked at for a while
 * @param notStreaming for how long a standby has neither streamed nor got on although a primary is up; zero when it does
 * @param answer what the primary said last of this standby's WAL; empty since it has streamed, or its server was changed
 * @param order what an operator has asked of the server
 * @param isStopping the node is being stopped for good
 * @param hearing of the holder, or of the others
 */
public record NodeMemory(
        Optional<Operation> operation,
        boolean onlyTends,
        boolean isBackingOff,
        Optional<Epoch> servedEpoch,
        Optional<Epoch> failedEpoch,
        boolean rewindTried,
        boolean canResumeRewind,
        boolean restartInPlace,
        CrashHistory crashes,
        long failedSwitchover,
        Optional<String> putOffHandOver,
        Optional<CutPosition> cut,
        Duration silence,
        Optional<Duration> orphaned,
        Duration starting,
        Duration notStreaming,
        boolean isDataUnusable,
        boolean slotsAreDue,
        Optional<UpstreamAnswer> answer,
        ServerRequest order,
        boolean isStopping,
        Hearing hearing) {

    /** No operation under way ends it. */
    public boolean leavesServerRunning() {
        return operation.isEmpty() || onlyTends;
    }
}
