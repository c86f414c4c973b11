package io.quorate.consensus.model;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Cluster states for tests. To derive a variant of {@link #healthy}, use {@link ClusterState#change}. */
public final class ClusterStates {
    public static final NodeId NODE_A = new NodeId("node-a");
    public static final NodeId NODE_B = new NodeId("node-b");
    public static final NodeId NODE_C = new NodeId("node-c");
    public static final NodeId WITNESS = new NodeId("node-w");
    public static final long SYSTEM_IDENTIFIER = 0xF123_4567_89AB_CDEFL;
    public static final Epoch EPOCH = new Epoch(1);
    public static final Timeline TIMELINE = new Timeline(2);
    public static final Lsn FORK = Lsn.parse("0/2000000");
    public static final Source SOURCE = new Source(List.of("s1:5432", "s2:5432"), true, "orders", "/backups");

    private ClusterStates() {}

    /**
     * Asynchronous durability: an election needs no quorum of promises, chooses by WAL position, and bounds the loss.
     */
    public static final ClusterSettings ASYNC = new ClusterSettings(
            Duration.ofSeconds(6), Duration.ofSeconds(1), Duration.ofSeconds(1), Durability.ASYNC, 1, 16L << 20);

    /** Returns a new asynchronous cluster with three data members, in which no lease was ever granted. */
    public static ClusterState bootstrapped() {
        return ClusterState.EMPTY
                .change()
                .cluster("orders")
                .settings(ASYNC)
                .members(List.of(data(NODE_A), data(NODE_B), data(NODE_C)))
                .build();
    }

    /**
     * Returns a cluster with three data members, in which node-a is the primary in epoch 1 on timeline 2, has renewed
     * five times, and has WAL up to 0/3000000.
     */
    public static ClusterState healthy() {
        Promotion promotion = new Promotion(EPOCH, 1, NODE_A, TIMELINE, new Timeline(1), FORK, "first primary", 0);
        Lease lease = new Lease(
                NODE_A, EPOCH, Duration.ofSeconds(6), 5, "first primary", Optional.of(position("0/3000000")), 0);
        return bootstrapped()
                .change()
                .systemIdentifier(Optional.of(SYSTEM_IDENTIFIER))
                .lease(Optional.of(lease))
                .lastEpoch(EPOCH)
                .lastTimeline(Optional.of(new ReservedTimeline(EPOCH, TIMELINE)))
                .history(List.of(promotion))
                .sync(Optional.of(established(Map.of(), 0)))
                .build();
    }

    /**
     * Returns the given state with quorum durability and one acknowledgement, and with node-b and node-c as the
     * standbys of epoch 1.
     */
    public static ClusterState quorum(ClusterState state) {
        Map<NodeId, Incarnation> standbys = Map.of(NODE_B, incarnation(NODE_B), NODE_C, incarnation(NODE_C));
        return state.change()
                .settings(ClusterSettings.DEFAULT)
                .sync(Optional.of(established(standbys, 1)))
                .build();
    }

    /** Returns {@link #healthy} with quorum durability and eager failover. */
    public static ClusterState eager() {
        return quorum(healthy())
                .change()
                .formatVersion(6)
                .settings(ClusterSettings.DEFAULT.withEagerFailover(true))
                .build();
    }

    /** Returns {@link #eager} with the lease holder suspected after five renewals. */
    public static ClusterState suspected() {
        return eager().change().lease(healthy().lease().map(Lease::suspected)).build();
    }

    /** Returns the synchronous replication state that node-a established in epoch 1. */
    public static SyncReplication established(Map<NodeId, Incarnation> standbys, int acknowledgements) {
        return SyncReplication.established(EPOCH, NODE_A, incarnation(NODE_A), standbys, acknowledgements);
    }

    /** Returns the first incarnation of a node's data directory. */
    public static Incarnation incarnation(NodeId node) {
        return incarnation(node, 1);
    }

    /** Returns the given incarnation of a node's data directory, counted from 1. */
    public static Incarnation incarnation(NodeId node, int number) {
        return new Incarnation(
                String.format(Locale.ROOT, "%08x%08x", node.name().hashCode(), number));
    }

    /**
     * Returns {@link #healthy} after the lease of epoch 1 has expired. The last renewal reported WAL up to 0/3000000.
     */
    public static ClusterState expired() {
        return vacant(new Vacancy(
                EPOCH,
                NODE_A,
                false,
                Optional.of(position("0/3000000")),
                false,
                "expired",
                Optional.empty(),
                Optional.empty()));
    }

    /** Returns {@link #healthy} after node-a has released the lease, with its final WAL position 0/3000100. */
    public static ClusterState released() {
        return vacant(new Vacancy(
                EPOCH,
                NODE_A,
                true,
                Optional.of(position("0/3000100")),
                true,
                "switchover",
                Optional.of(NODE_B),
                Optional.empty()));
    }

    public static ClusterState paused() {
        return healthy()
                .change()
                .pause(new PauseState(PauseState.Kind.PAUSED, 0, "ops"))
                .build();
    }

    public static ClusterState resuming() {
        return healthy()
                .change()
                .pause(new PauseState(PauseState.Kind.RESUMING, 1, "ops"))
                .build();
    }

    /** Returns {@link #healthy} with a switchover or failover to node-b in progress. */
    public static ClusterState switchingOver(Switchover.Kind kind) {
        return healthy()
                .change()
                .switchover(Optional.of(new Switchover(1, kind, Optional.of(NODE_A), NODE_B, "ops")))
                .lastSwitchoverId(1)
                .build();
    }

    /** Returns {@link #healthy} without a lease. */
    public static ClusterState vacant(Vacancy vacancy) {
        return healthy()
                .change()
                .lease(Optional.empty())
                .vacancy(Optional.of(vacancy))
                .build();
    }

    public static Member data(NodeId id) {
        return new Member(id, MemberKind.DATA, id + ":7000", id + ":7001", id + ":5432", Member.DEFAULT_PRIORITY, 1);
    }

    /**
     * Returns a member for which maintenance has been requested. Maintenance begins once the cluster no longer depends
     * on the node.
     */
    public static Member inMaintenance(NodeId id) {
        return Member.Change.of(id).withMaintenance(true).appliedTo(data(id));
    }

    public static Member witness(NodeId id) {
        return new Member(id, MemberKind.WITNESS, id + ":7000", id + ":7001", "", 0, 1);
    }

    /** Returns a position on the timeline of {@link #healthy}. */
    public static WalPosition position(String lsn) {
        return position(TIMELINE.number(), lsn);
    }

    public static WalPosition position(long timeline, String lsn) {
        return new WalPosition(new Timeline(timeline), Lsn.parse(lsn));
    }

    /** Returns the first host of {@link #SOURCE} on a timeline that has forked from timeline 1. */
    public static SourceServer sourceServer(boolean isPrimary, long timeline) {
        return new SourceServer(
                "s1:5432", isPrimary, position(timeline, "0/4000000"), List.of(position(1, "0/2000000")));
    }
}
