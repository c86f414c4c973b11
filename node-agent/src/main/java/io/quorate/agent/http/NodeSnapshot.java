package io.quorate.agent.http;

import io.quorate.agent.observation.LeaseView;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.rpc.ApiIdentity;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * What one node knows at the moment of a request. Taken from memory: to take it waits for nobody.
 *
 * @param own what the node's loop said last, and how long ago; empty until it has said something
 * @param lease what the node's clock says now of its right to write
 * @param leaseRemaining for how long that lasts; empty without a deadline that lies ahead
 * @param state the last state that the node applied
 * @param leaderSeen when a leader of the log was last known, by the wall clock
 * @param others what the other nodes said of themselves
 * @param switchoverPendingFor for how long this node has seen the pending switchover; empty if there is none
 */
public record NodeSnapshot(
        ApiIdentity identity,
        Optional<SeenStatus> own,
        LeaseView lease,
        Optional<Duration> leaseRemaining,
        ClusterState state,
        Leadership leadership,
        Optional<Instant> leaderSeen,
        Map<NodeId, SeenStatus> others,
        Optional<Duration> switchoverPendingFor) {
    public NodeSnapshot {
        others = Map.copyOf(others);
    }

    NodeId node() {
        return identity.node();
    }

    /** What the node says of itself. A loop that stands still says nothing any more. */
    Optional<NodeStatus> status() {
        return own.filter(SeenStatus::isFresh).map(SeenStatus::status);
    }

    /** What a node said of itself, if that is recent. */
    Optional<NodeStatus> statusOf(NodeId member) {
        return member.equals(node())
                ? status()
                : Optional.ofNullable(others.get(member))
                        .filter(SeenStatus::isFresh)
                        .map(SeenStatus::status);
    }

    /** What a node said of itself, however long ago. */
    Optional<NodeStatus> lastStatusOf(NodeId member) {
        return (member.equals(node()) ? own : Optional.ofNullable(others.get(member))).map(SeenStatus::status);
    }

    /** Clients may write on this node now. */
    boolean isPrimary() {
        return status().filter(said -> said.role() == NodeRole.PRIMARY)
                .filter(said -> said.admitsClients().orElse(false))
                .filter(this::holdsLease)
                .isPresent();
    }

    /**
     * The loop counted on the lease a moment ago, and the clock still agrees. Without a deadline only a pause holds the lease, and then
     * there was none a moment ago either: one that has gone since was given back.
     */
    private boolean holdsLease(NodeStatus said) {
        boolean isConfirmed =
                lease.hasDeadline() ? lease.isSafe() : said.leaseRemaining().isEmpty();
        return said.holdsLease() && isConfirmed;
    }

    /**
     * What the node says of itself leaves no doubt what its clients can do: where a check is answered by no, that is no "not known".
     */
    boolean isSettled() {
        return status().filter(this::isSettled).isPresent();
    }

    private boolean isSettled(NodeStatus said) {
        return switch (said.role()) {
            // Right after its start an agent does not know yet what its lease is worth. Where there is none, the server
            // is ended.
            case PRIMARY -> isPrimary() || !said.admitsClients().orElse(true);
            // Down, or hanging: the one is found by whoever connects, and what hangs goes on or is ended.
            case UNKNOWN -> said.state() != NodeState.STOPPED;
            case STANDBY, WITNESS -> true;
        };
    }

    /** Clients may read on this node, and what they read belongs to the cluster's line. */
    boolean isStandby() {
        return status().filter(said -> said.role() == NodeRole.STANDBY)
                .filter(said -> said.admitsClients().orElse(false))
                .filter(said -> !said.leavesSync())
                .isPresent();
    }

    boolean isStreaming() {
        return status().filter(said -> said.state() == NodeState.STREAMING).isPresent();
    }

    /** Somebody leads the log: what this node has applied of it is not old. */
    boolean hearsOfLeader() {
        return leadership.leader().isPresent();
    }

    /** The node is one of those that hold acknowledged writes. */
    boolean isCounted(NodeId member) {
        return state.sync()
                .map(SyncReplication::members)
                .filter(members -> members.containsKey(member))
                .isPresent();
    }

    /** The node holds each acknowledged write: any one promise would be enough for an election. */
    boolean isSynchronous(NodeId member) {
        return isCounted(member)
                && state.sync().filter(recorded -> recorded.promises() == 1).isPresent();
    }

    boolean isPaused() {
        return state.pause().holdsDecisions();
    }
}
