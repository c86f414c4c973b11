package io.quorate.agent.core.observation;

import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.common.RunningOperation;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The status that a node reports about itself, once or twice a second and on every change. It is soft state: it is never
 * written to the Raft log and does not extend the lease.
 *
 * @param agentIncarnation the random ID of the agent process
 * @param sequence increases with every status that this process sends, starting at 1; 0 before it is sent
 * @param timeline the timeline of the node's WAL
 * @param lsn the end of the node's WAL
 * @param incarnation the incarnation of its data directory; empty if it has no complete data directory
 * @param promise its promise for the current election
 * @param unreachableEpoch see {@link DetectorResult#unreachableEpoch}
 * @param leavesSync whether it must not be a synchronous standby, because it is being cloned or has to clone, rewind or stop
 * @param isInMaintenance whether its agent has left the server to an operator and does not manage it
 * @param notElectable why the node must not be elected now; empty if it is eligible
 * @param releasedEpoch the epoch of the last lease that it released because it could not promote its server
 * @param replayPaused whether WAL replay is paused, in which case a promotion would stop the server
 * @param replayDelay the configured delay of a standby ({@code recovery_min_apply_delay}); empty if it has none
 * @param admitsClients whether its PostgreSQL server accepts client connections; empty if unknown, and on a witness
 * @param holdsLease whether its control loop believes that it may accept writes, because the deadline is in the future
 *     or the cluster is paused
 * @param leaseRemaining how much longer it may accept writes, if it holds the lease
 * @param leaseReport its lease calculation; empty on a witness
 * @param operation the long operation that is in progress; empty if there is none
 * @param httpUrl the URL of its HTTP interface; empty if it has none
 * @param acceptsTls whether its PostgreSQL server accepts TLS connections from other nodes; empty if unknown, and for
 *     older agents
 * @param archived the position up to which the primary knows the WAL archive to be complete; empty without an archive,
 *     if unknown, and for older agents
 * @param formats its Raft log formats, which determine when the cluster can move to a later format
 * @param setsSenderTimeout whether its agent sets {@code wal_sender_timeout} in its own connections; false for older
 *     agents, which reserve that parameter and rely on the primary's value
 * @param acknowledged the latest acknowledged position that its WAL contains, because no renewal carries it in a pause
 * @param ports its probes of the other nodes; empty for a non-voting replica, and for older agents
 */
public record NodeStatus(
        NodeId node,
        String agentIncarnation,
        long sequence,
        NodeRole role,
        NodeState state,
        Optional<Timeline> timeline,
        Optional<Lsn> lsn,
        Optional<Lsn> replayLsn,
        Optional<NodeId> upstream,
        Optional<Long> systemIdentifier,
        DataDirectory dataDirectory,
        Optional<Incarnation> incarnation,
        Optional<ElectionPromise> promise,
        Optional<Epoch> unreachableEpoch,
        boolean leavesSync,
        boolean isInMaintenance,
        Optional<Remark> notElectable,
        Optional<Epoch> releasedEpoch,
        boolean replayPaused,
        Optional<String> replayDelay,
        Optional<Boolean> admitsClients,
        boolean guardAlive,
        boolean holdsLease,
        Optional<Duration> leaseRemaining,
        Optional<LeaseReport> leaseReport,
        Optional<Operation> operation,
        String agentVersion,
        String postgresVersion,
        Optional<String> httpUrl,
        Optional<Boolean> acceptsTls,
        Optional<WalPosition> archived,
        LogFormats formats,
        boolean setsSenderTimeout,
        Optional<WalPosition> acknowledged,
        Remarks remarks,
        Optional<PortReport> ports) {

    /** Returns all messages that the node reports for operators. */
    public List<String> problems() {
        return remarks.all().stream().map(Remark::text).toList();
    }

    /** Returns true if the node keeps WAL that a primary has lost, and so does not follow until it is rebuilt. */
    public boolean isRewindRefused() {
        return notElectable
                .filter(reason -> reason.code() == ProblemCode.REWIND_REFUSED)
                .isPresent();
    }

    /** Returns true if, according to its control loop, the node accepts writes from clients. */
    public boolean acceptsWrites() {
        return role == NodeRole.PRIMARY && holdsLease && admitsClients.orElse(false);
    }

    /** Returns true if the node reports that it would give wrong data, and nothing else prevents its election. */
    public boolean isExcluded() {
        return notElectable
                .filter(reason -> reason.code() == ProblemCode.UNFIT_EXCLUDED)
                .isPresent();
    }

    /**
     * Returns true if the statuses differ only in fields that need no immediate broadcast, such as WAL positions and
     * messages.
     */
    public boolean differsOnlyInDetails(NodeStatus other) {
        return hasSameCondition(other)
                && promise.equals(other.promise)
                && awaitedOperation().equals(other.awaitedOperation());
    }

    /** Works like {@link #differsOnlyInDetails}, but also ignores the promise and the operation. */
    public boolean hasSameCondition(NodeStatus other) {
        return role == other.role
                && state == other.state
                && unreachableEpoch.equals(other.unreachableEpoch)
                && notElectable.equals(other.notElectable)
                && ports.map(PortReport::urgentValues).equals(other.ports.map(PortReport::urgentValues))
                && leavesSync == other.leavesSync
                && isInMaintenance == other.isInMaintenance
                && upstream.equals(other.upstream);
    }

    /** Leaves out the periodic check of the replication slots, for which no other node waits. */
    public Optional<Operation> awaitedOperation() {
        return operation.filter(running -> running.code() != OperationCode.MAINTAIN_SLOTS);
    }

    /**
     * Returns how many bytes a standby has received but not replayed, or 0 if that is unknown. PostgreSQL requests no
     * more WAL until it has replayed them.
     */
    public long bytesToReplay() {
        return lsn.flatMap(end -> replayLsn.filter(end::isAfter).map(end::bytesSince))
                .orElse(0L);
    }

    /** Returns a copy with the sequence number that the sender assigns. */
    public NodeStatus withSequence(long number) {
        return with(number, timeline, httpUrl, acceptsTls, archived, formats, remarks);
    }

    /** Returns a copy with the values that only the composition root knows. */
    public NodeStatus withAgentInfo(
            Optional<String> url,
            Optional<Boolean> isTlsAccepted,
            Optional<WalPosition> archivedUpTo,
            LogFormats logFormats,
            List<Remark> problems) {
        Remarks all = remarks;
        for (Remark problem : problems) {
            all = all.and(problem);
        }
        return with(sequence, timeline, url, isTlsAccepted, archivedUpTo, logFormats, all);
    }

    /** Returns a copy with those parts of the health report that apply to the node's role. */
    public NodeStatus withHealth(HealthReport report) {
        return with(
                sequence, timeline, httpUrl, acceptsTls, archived, formats, remarks.withHealth(report.forRole(role)));
    }

    /** Returns a copy whose health report has the round trips that the sender has just measured. */
    public NodeStatus withLinks(Map<NodeId, Latency> links) {
        return remarks.health()
                .map(report ->
                        withHealth(report.withLatencies(report.latencies().withLinks(links))))
                .orElse(this);
    }

    public NodeStatus withOperations(List<RunningOperation> running) {
        return with(sequence, timeline, httpUrl, acceptsTls, archived, formats, remarks.withOperations(running));
    }

    public NodeStatus withPools(ConnectedPools pools) {
        return with(sequence, timeline, httpUrl, acceptsTls, archived, formats, remarks.withPools(pools));
    }

    public NodeStatus withInstance(String name) {
        return with(sequence, timeline, httpUrl, acceptsTls, archived, formats, remarks.withInstance(name));
    }

    /** Returns a copy with one more note. */
    public NodeStatus withNote(Remark note) {
        return with(sequence, timeline, httpUrl, acceptsTls, archived, formats, remarks.andNote(note));
    }

    /** Returns a copy that uses the previously known timeline if the current one is unknown. */
    public NodeStatus orTimeline(Optional<Timeline> before) {
        return with(sequence, timeline.or(() -> before), httpUrl, acceptsTls, archived, formats, remarks);
    }

    private NodeStatus with(
            long number,
            Optional<Timeline> known,
            Optional<String> url,
            Optional<Boolean> isTlsAccepted,
            Optional<WalPosition> archivedUpTo,
            LogFormats logFormats,
            Remarks newRemarks) {
        return new NodeStatus(
                node,
                agentIncarnation,
                number,
                role,
                state,
                known,
                lsn,
                replayLsn,
                upstream,
                systemIdentifier,
                dataDirectory,
                incarnation,
                promise,
                unreachableEpoch,
                leavesSync,
                isInMaintenance,
                notElectable,
                releasedEpoch,
                replayPaused,
                replayDelay,
                admitsClients,
                guardAlive,
                holdsLease,
                leaseRemaining,
                leaseReport,
                operation,
                agentVersion,
                postgresVersion,
                url,
                isTlsAccepted,
                archivedUpTo,
                logFormats,
                setsSenderTimeout,
                acknowledged,
                newRemarks,
                ports);
    }
}
