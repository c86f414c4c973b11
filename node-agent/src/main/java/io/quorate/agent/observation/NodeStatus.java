package io.quorate.agent.observation;

import io.quorate.common.Operation;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Soft state: what a node says of itself, about twice a second and whenever it changes. Never logged; extends no lease.
 *
 * @param agentIncarnation random word of the agent's process
 * @param sequence grows with every status that this process sends, from 1; 0 before it is sent
 * @param timeline timeline of the WAL that the node holds
 * @param lsn end of what it holds
 * @param incarnation which life of its data directory; empty when there is no whole one
 * @param cut its promise in the present vacancy or doubt
 * @param missedEpoch see {@link Hearing#missed}
 * @param leavesSync it must clone, rewind or stop, and waits until it counts no more among those who hold acknowledged writes
 * @param isInMaintenance its agent has left its server to an operator, and does nothing with it
 * @param notElectable why the node must not be chosen now; empty when nothing speaks against it
 * @param gaveBackEpoch epoch of the last grant that it gave back because it could not promote
 * @param replayPaused somebody has paused the replay: promoting it would stop the server
 * @param replayDelay how late a standby replays on purpose ({@code recovery_min_apply_delay}); empty when it does not
 * @param admitsClients whether its PostgreSQL lets clients in; empty when that is not known, and on a witness
 * @param holdsLease it may write, for all that its loop knows: by a deadline that lies ahead, or because the cluster is paused
 * @param leaseRemaining time for which it may still write, if it holds the lease
 * @param leaseReport empty on a witness
 * @param operation the long operation under way; empty when none
 * @param httpUrl where its HTTP interface is to be found; empty when it has none
 * @param takesTls whether other nodes get into its PostgreSQL by TLS; empty when that is not known, and from older agents
 * @param archived up to where the WAL archive is whole, as the primary knows it; empty without one, when it is not known, and from older agents
 * @param formats by which its agent may go on to a later release together with the others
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
        Optional<CutPosition> cut,
        Optional<Epoch> missedEpoch,
        boolean leavesSync,
        boolean isInMaintenance,
        Optional<Remark> notElectable,
        Optional<Epoch> gaveBackEpoch,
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
        Optional<Boolean> takesTls,
        Optional<WalPosition> archived,
        LogFormats formats,
        Remarks remarks) {

    /** Everything that it tells people. */
    public List<String> problems() {
        return remarks.all().stream().map(Remark::text).toList();
    }

    /** Clients can write on this node, for all that its loop knows. */
    public boolean takesWrites() {
        return role == NodeRole.PRIMARY && holdsLease && admitsClients.orElse(false);
    }

    /** Nobody who knew the other need hurry because of this one: positions, and what is told to people, may differ. */
    public boolean isAlike(NodeStatus other) {
        return role == other.role
                && state == other.state
                && cut.equals(other.cut)
                && missedEpoch.equals(other.missedEpoch)
                && operation.equals(other.operation)
                && notElectable.equals(other.notElectable)
                && leavesSync == other.leavesSync
                && isInMaintenance == other.isInMaintenance
                && upstream.equals(other.upstream);
    }

    /** What a standby holds and has not replayed: PostgreSQL asks for no more before it has. 0 when that is not known. */
    public long bytesToReplay() {
        return lsn.flatMap(end -> replayLsn.filter(end::isAfter).map(end::bytesSince))
                .orElse(0L);
    }

    /** The same, numbered by whoever sends it. */
    public NodeStatus withSequence(long number) {
        return with(number, timeline, httpUrl, takesTls, archived, formats, remarks);
    }

    /** The same, with what only the composition root knows. */
    public NodeStatus ofAgent(
            Optional<String> url,
            Optional<Boolean> isTlsTaken,
            Optional<WalPosition> wholeArchive,
            LogFormats logFormats,
            List<Remark> problems) {
        Remarks all = remarks;
        for (Remark problem : problems) {
            all = all.and(problem);
        }
        return with(sequence, timeline, url, isTlsTaken, wholeArchive, logFormats, all);
    }

    /** Returns the same status with those parts of the report that apply to its role. */
    public NodeStatus withHealth(HealthReport report) {
        return with(sequence, timeline, httpUrl, takesTls, archived, formats, remarks.withHealth(report.forRole(role)));
    }

    /** Returns the same status with one more note. */
    public NodeStatus withNote(Remark note) {
        return with(sequence, timeline, httpUrl, takesTls, archived, formats, remarks.andNote(note));
    }

    /** The same, with a timeline that was known before where none is. */
    public NodeStatus orTimeline(Optional<Timeline> before) {
        return with(sequence, timeline.or(() -> before), httpUrl, takesTls, archived, formats, remarks);
    }

    private NodeStatus with(
            long number,
            Optional<Timeline> known,
            Optional<String> url,
            Optional<Boolean> isTlsTaken,
            Optional<WalPosition> wholeArchive,
            LogFormats logFormats,
            Remarks told) {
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
                cut,
                missedEpoch,
                leavesSync,
                isInMaintenance,
                notElectable,
                gaveBackEpoch,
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
                isTlsTaken,
                wholeArchive,
                logFormats,
                told);
    }
}
