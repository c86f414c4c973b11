package io.quorate.agent.api.http;

import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.agent.network.rpc.ApiIdentity;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Builds the snapshot of a node in {@link ClusterStates#quorum}. By default the cluster is healthy: node-a is the
 * primary and has written up to {@link #END}, and node-b and node-c stream from it.
 */
final class NodeSnapshotBuilder {
    static final long END = 0x300_0000;
    static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private static final Duration JUST_NOW = Duration.ofMillis(100);
    private static final Duration LONG_AGO = Duration.ofSeconds(7);
    private static final Duration LEFT = Duration.ofMillis(4800);

    private final NodeId self;
    private final Map<NodeId, SeenStatus> statuses = new TreeMap<>();
    private LeaseView lease = LeaseView.NONE;
    private Optional<Duration> leaseRemaining = Optional.empty();
    private ClusterState state = ClusterStates.quorum(ClusterStates.healthy());
    private Optional<NodeId> leader = Optional.of(ClusterStates.NODE_C);
    private boolean isLoadBalanced = true;

    private NodeSnapshotBuilder(NodeId self) {
        this.self = self;
        reports(primaryStatus());
        reports(standbyStatus(ClusterStates.NODE_B));
        reports(standbyStatus(ClusterStates.NODE_C));
    }

    /** Returns the snapshot of node-a. */
    static NodeSnapshotBuilder primary() {
        NodeSnapshotBuilder snapshot = new NodeSnapshotBuilder(ClusterStates.NODE_A);
        snapshot.lease = new LeaseView(true, true);
        snapshot.leaseRemaining = Optional.of(LEFT);
        return snapshot;
    }

    /** Returns the snapshot of node-b. */
    static NodeSnapshotBuilder standby() {
        return new NodeSnapshotBuilder(ClusterStates.NODE_B);
    }

    static NodeSnapshotBuilder witness() {
        return new NodeSnapshotBuilder(ClusterStates.WITNESS)
                .reports(StatusBuilder.witness(ClusterStates.WITNESS.name()));
    }

    static StatusBuilder primaryStatus() {
        return StatusBuilder.primary(ClusterStates.NODE_A.name())
                .position(ClusterStates.TIMELINE.number(), END)
                .httpUrl("http://node-a:8008");
    }

    static StatusBuilder standbyStatus(NodeId node) {
        return StatusBuilder.standby(node.name(), ClusterStates.NODE_A.name())
                .position(ClusterStates.TIMELINE.number(), END);
    }

    NodeSnapshotBuilder reports(StatusBuilder status) {
        return reports(status, JUST_NOW);
    }

    private NodeSnapshotBuilder reports(StatusBuilder status, Duration age) {
        boolean hasDefaultData = status.build().systemIdentifier().equals(Optional.of(StatusBuilder.SYSTEM));
        NodeStatus built = (hasDefaultData ? status.system(ClusterStates.SYSTEM_IDENTIFIER) : status).build();
        statuses.put(built.node(), new SeenStatus(built, age));
        return this;
    }

    NodeSnapshotBuilder state(ClusterState now) {
        state = now;
        return this;
    }

    /** Makes the node's status stale, as if its loop were stalled or it were unreachable. */
    NodeSnapshotBuilder silent(NodeId node) {
        statuses.computeIfPresent(node, (_, seen) -> new SeenStatus(seen.status(), LONG_AGO));
        return this;
    }

    NodeSnapshotBuilder neverReported(NodeId node) {
        statuses.remove(node);
        return this;
    }

    NodeSnapshotBuilder leaseHasPassed() {
        lease = new LeaseView(true, false);
        leaseRemaining = Optional.empty();
        return this;
    }

    /** Removes the lease deadline, as after a release or during a pause. */
    NodeSnapshotBuilder noDeadline() {
        lease = LeaseView.NONE;
        leaseRemaining = Optional.empty();
        return this;
    }

    NodeSnapshotBuilder noLeader() {
        leader = Optional.empty();
        return this;
    }

    /** Returns the snapshot of a standby while no node holds the lease, after the primary's host was lost. */
    static NodeSnapshotBuilder successor() {
        return standby()
                .silent(ClusterStates.NODE_A)
                .state(ClusterStates.quorum(ClusterStates.expired()))
                .reports(standbyStatus(ClusterStates.NODE_B).state(NodeState.FENCED));
    }

    NodeSnapshotBuilder notLoadBalanced() {
        isLoadBalanced = false;
        return this;
    }

    NodeSnapshot build() {
        Map<NodeId, SeenStatus> others = new TreeMap<>(statuses);
        Optional<SeenStatus> own = Optional.ofNullable(others.remove(self));
        return new NodeSnapshot(
                new ApiIdentity("orders", self, "0.1.0"),
                own,
                lease,
                leaseRemaining,
                state,
                new Leadership(3, leader, false),
                leader.map(known -> NOW),
                others,
                Optional.empty(),
                isLoadBalanced);
    }
}
