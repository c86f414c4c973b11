package io.quorate.agent.core.observation;

import io.quorate.common.Operation;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;

/**
 * The state that the control loop keeps about its own operations.
 *
 * @param operation the long operation that is in progress
 * @param isNonDisruptive whether that operation leaves a running server unchanged, so that the server must respond as usual
 * @param isBackingOff whether an operation has just failed, so that the next one must wait
 * @param servedEpoch the last epoch in which this agent observed its own server as the primary
 * @param withoutLease how long this agent has known that it does not hold the lease; zero while it does
 * @param otherPrimaryOpen how long this agent has known that another node accepts writes; zero if none does
 * @param failedEpoch the last epoch in which this node held the lease but failed to become or remain the primary
 * @param rewindTried whether a rewind has completed or been abandoned since the node last streamed
 * @param canResumeRewind whether an interrupted rewind can be resumed and has not been abandoned
 * @param restartInPlace whether the server restarts on this node, because of a restart request or a switchover that was
 *     cancelled after the shutdown
 * @param servedPosition the last WAL position that the server reported as primary; empty if anything but a planned stop
 *     has happened to the server since, or if the lease has been unsafe
 * @param cleanShutdown the end of the WAL of a primary that was shut down cleanly, and that stays down to keep its unlogged
 *     tables
 * @param flushedWal the furthest position that this node has observed as flushed, also under earlier agents
 * @param damagedIncarnation the incarnation that has lost flushed WAL, or that crash recovery has damaged
 * @param crashes the events that decide whether a crashed primary is restarted in place
 * @param loginRepair whether the server must be stopped, or was stopped, because every login fails
 * @param failedSwitchover the ID of the last switchover that this node cancelled, or 0
 * @param postponedHandOver why a switchover is currently postponed while clients keep writing; empty if it is not
 * @param promise the promise, with its WAL position, that was given while no node holds the lease
 * @param silence how long the server has been unresponsive or unable to write to its disk; zero if it is healthy
 * @param orphaned how long processes have outlived their postmaster outside an operation; empty if there are none
 * @param starting how long the server has been starting outside an operation; zero if it is not
 * @param mayCascade false if the standby has recently failed to stream from its configured upstream
 * @param isDataUnusable whether the recent starts have all failed because of the data, for some time, and no clone was
 *     made for that reason recently
 * @param slotsAreDue whether the next check of the primary's replication slots is due
 * @param notStreaming how long a standby has neither streamed nor advanced although a primary is running; zero
 *     otherwise
 * @param hasJustStreamed whether replication from the running primary worked a moment ago, and no operation has changed
 *     the server since
 * @param upstreamAnswer the primary's last assessment of this standby's WAL; empty if the standby has streamed or its server
 *     was changed since
 * @param exclusion what this node must not do, because it would give wrong data
 * @param port the state of the server's TCP port
 * @param request the operator's pending request for the server
 * @param isRequestUnfinished whether this node still has work to do for an operator's request, which a pause allows
 * @param isStopping whether the node is being stopped permanently
 * @param detectorResult the failure detector's findings about the lease holder, or about the other nodes
 * @param ports the results of probing the other nodes; empty if this node does not probe
 */
public record NodeMemory(
        Optional<Operation> operation,
        boolean isNonDisruptive,
        boolean isBackingOff,
        Optional<Epoch> servedEpoch,
        Duration withoutLease,
        Duration otherPrimaryOpen,
        Optional<Epoch> failedEpoch,
        boolean rewindTried,
        boolean canResumeRewind,
        boolean restartInPlace,
        Optional<WalPosition> servedPosition,
        Optional<WalPosition> cleanShutdown,
        Optional<FlushedWal> flushedWal,
        Optional<Incarnation> damagedIncarnation,
        CrashHistory crashes,
        LoginRepair loginRepair,
        long failedSwitchover,
        Optional<String> postponedHandOver,
        Optional<ElectionPromise> promise,
        Duration silence,
        Optional<Duration> orphaned,
        Duration starting,
        Duration notStreaming,
        boolean hasJustStreamed,
        boolean mayCascade,
        boolean isDataUnusable,
        boolean slotsAreDue,
        Optional<UpstreamAnswer> upstreamAnswer,
        Exclusion exclusion,
        TcpPort port,
        ServerRequest request,
        boolean isRequestUnfinished,
        boolean isStopping,
        DetectorResult detectorResult,
        Optional<PortReport> ports) {

    /** Returns true if no operation is in progress that stops the server. */
    public boolean leavesServerRunning() {
        return operation.isEmpty() || isNonDisruptive;
    }
}
