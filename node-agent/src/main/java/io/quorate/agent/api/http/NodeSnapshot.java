package io.quorate.agent.api.http;

import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.rpc.ApiIdentity;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The state of one node at the time of a request. It is taken from memory without blocking.
 *
 * @param own the latest status from the node's control loop, and its age; empty until the loop has published one
 * @param lease the current state of the node's lease clock
 * @param leaseRemaining how much longer the node may accept writes; empty if there is no deadline in the future
 * @param state the latest cluster state that the node has applied
 * @param leaderSeen the wall-clock time at which a Raft leader was last known
 * @param others the statuses that the other nodes have reported
 * @param switchoverPendingFor how long this node has seen the pending switchover; empty if there is none
 * @param isLoadBalanced false if the configuration excludes this node from the health checks for standbys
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
        Optional<Duration> switchoverPendingFor,
        boolean isLoadBalanced) {
    public NodeSnapshot {
        others = Map.copyOf(others);
    }

    NodeId node() {
        return identity.node();
    }

    /** Returns this node's status, or empty if it is stale because the control loop has stalled. */
    Optional<NodeStatus> status() {
        return own.filter(SeenStatus::isFresh).map(SeenStatus::status);
    }

    /** Returns the status of the given member if it is recent. */
    Optional<NodeStatus> statusOf(NodeId member) {
        return member.equals(node())
                ? status()
                : Optional.ofNullable(others.get(member))
                        .filter(SeenStatus::isFresh)
                        .map(SeenStatus::status);
    }

    /** Returns the last status of the given member, regardless of its age. */
    Optional<NodeStatus> lastStatusOf(NodeId member) {
        return (member.equals(node()) ? own : Optional.ofNullable(others.get(member))).map(SeenStatus::status);
    }

    /** Returns true if this node accepts writes from clients now. */
    boolean isPrimary() {
        return status().filter(reported -> reported.role() == NodeRole.PRIMARY)
                .filter(said -> said.admitsClients().orElse(false))
                .filter(this::holdsLease)
                .isPresent();
    }

    /**
     * Returns true if the control loop recently held the lease and the lease clock still agrees. Only a pause holds the
     * lease without a deadline, and then the status has no deadline either. A deadline that has disappeared since the
     * status means that the lease was released.
     */
    private boolean holdsLease(NodeStatus reported) {
        boolean isConfirmed =
                lease.hasDeadline() ? lease.isSafe() : reported.leaseRemaining().isEmpty();
        return reported.holdsLease() && isConfirmed;
    }

    /**
     * Returns true if the node's status shows for certain what clients can do, so that a failed check does not merely
     * mean that the state is unknown.
     */
    boolean isSettled() {
        return status().filter(this::isSettled).isPresent();
    }

    private boolean isSettled(NodeStatus reported) {
        return switch (reported.role()) {
            // Just after it starts, an agent does not know yet whether its lease is valid. If there is no lease, the
            // server is killed.
            case PRIMARY -> isPrimary() || !reported.admitsClients().orElse(true);
            // The server is down or unresponsive. Clients detect the former when they connect, and an unresponsive
            // server resumes or is killed. A running server without a role has not been adopted yet.
            case UNKNOWN -> reported.state() != NodeState.STOPPED && reported.state() != NodeState.RUNNING;
            case STANDBY, WITNESS -> true;
        };
    }

    /**
     * Returns true if this node accepts read-only connections and its data belongs to the cluster's timeline history.
     */
    boolean isStandby() {
        return status().filter(reported -> reported.role() == NodeRole.STANDBY)
                .filter(said -> said.admitsClients().orElse(false))
                .filter(said -> !said.leavesSync())
                .filter(said -> !hasReplacedData(said))
                .isPresent();
    }

    /** Returns true after an upgrade or a restore that this node has not followed, as in maintenance mode. */
    private boolean hasReplacedData(NodeStatus reported) {
        return reported.systemIdentifier().isPresent()
                && state.systemIdentifier().isPresent()
                && !reported.systemIdentifier().equals(state.systemIdentifier());
    }

    /** Returns true if this node is a standby to which load balancers may send clients. */
    boolean isLoadBalancedStandby() {
        return isLoadBalanced && isStandby() && !cannotServeReads();
    }

    /** Returns true if this node accepts no session or lacks a volume, while the primary does not have that defect, or would give wrong data. */
    boolean cannotServeReads() {
        return status().filter(NodeStatus::isExcluded).isPresent()
                || Unfitness.in(view()).beyondPrimary(node()).stream()
                        .anyMatch(defect -> defect.kind().stopsReads());
    }

    ClusterView view() {
        Map<NodeId, SeenStatus> statuses = new HashMap<>(others);
        own.ifPresent(status -> statuses.put(node(), status));
        return new ClusterView(state, statuses, SeenStatus.FRESH);
    }

    boolean isStreaming() {
        return status().filter(reported -> reported.state() == NodeState.STREAMING)
                .isPresent();
    }

    /** Returns true if a Raft leader is known, which means that this node's cluster state is not stale. */
    boolean knowsLeader() {
        return leadership.leader().isPresent();
    }

    /** Returns true if the member is in the recorded set of synchronous standbys. */
    boolean isInSyncSet(NodeId member) {
        return state.sync()
                .map(SyncReplication::members)
                .filter(members -> members.containsKey(member))
                .isPresent();
    }

    /**
     * Returns true if the member has every acknowledged write, which is the case if a single promise is enough for an
     * election.
     */
    boolean isSynchronous(NodeId member) {
        return isInSyncSet(member)
                && state.sync().filter(recorded -> recorded.promises() == 1).isPresent();
    }

    boolean isPaused() {
        return state.pause().blocksLeaseChanges();
    }

    /** Returns true if the member stands for Patroni's standby leader, which tools expect exactly one node to be. */
    boolean isStandbyLeader(NodeId member) {
        return state.isFollowing()
                && knowsLeader()
                && state.layout().voters().stream()
                        .sorted()
                        .filter(voter -> statusOf(voter)
                                .filter(said -> said.role() == NodeRole.STANDBY
                                        && said.admitsClients().orElse(false))
                                .isPresent())
                        .findFirst()
                        .equals(Optional.of(member));
    }

    /** Returns true if no node holds the lease although one should. */
    boolean isUnlocked() {
        return state.lease().isEmpty() && !state.isFollowing();
    }
}
