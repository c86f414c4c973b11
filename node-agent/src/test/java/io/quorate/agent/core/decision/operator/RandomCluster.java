package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Completeness;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/**
 * A random cluster state, healthy or not, in which node-a holds the lease of epoch 7 and is, or is about to become, the
 * primary on timeline 5. Each part is drawn independently, and the healthy case is the most likely.
 */
final class RandomCluster {
    static final NodeId HOLDER = new NodeId("node-a");
    static final Epoch EPOCH = new Epoch(7);

    static final Timeline TIMELINE = new Timeline(5);
    private static final Timeline PARENT = new Timeline(4);
    private static final Timeline BY_HAND = new Timeline(9);
    private static final long FORK = 1L << 30;
    static final long END = 8L << 30;
    private static final Incarnation OTHER_INCARNATION = new Incarnation("fedcba9876543210");

    private final Random random;
    private final Map<NodeId, Member> members = new TreeMap<>();
    private final Map<NodeId, StatusBuilder> reports = new TreeMap<>();
    private final Map<NodeId, Duration> ages = new TreeMap<>();
    private final ClusterState state;

    RandomCluster(long seed) {
        random = new Random(seed);
        int nodes = 2 + random.nextInt(4);
        for (int i = 0; i < nodes; i++) {
            NodeId node = new NodeId("node-" + (char) ('a' + i));
            members.put(node, member(node));
        }
        members.values().forEach(this::report);
        state = drawState();
    }

    ClusterState state() {
        return state;
    }

    /** Returns the statuses of the nodes, which a test may modify. */
    Map<NodeId, StatusBuilder> reports() {
        return reports;
    }

    ClusterView view() {
        return view(state);
    }

    /** Returns a view of the same nodes with a different cluster state. */
    ClusterView view(ClusterState applied) {
        Map<NodeId, SeenStatus> statuses = new TreeMap<>();
        reports.forEach((node, status) ->
                statuses.put(node, new SeenStatus(status.build(), ages.getOrDefault(node, Duration.ZERO))));
        return new ClusterView(applied, statuses, SeenStatus.FRESH);
    }

    private boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    @SafeVarargs
    private <T> T one(T... of) {
        return of[random.nextInt(of.length)];
    }

    private Member member(NodeId node) {
        boolean isWitness = !node.equals(HOLDER) && oneIn(10);
        MemberKind kind = isWitness ? MemberKind.WITNESS : MemberKind.DATA;
        int priority = isWitness ? 0 : one(0, 10, 50, 50, 50, 50, 90);
        Member member =
                new Member(node, kind, node + ":7001", node + ":7002", isWitness ? "" : node + ":5432", priority, 1);
        return Member.Change.of(node)
                .withMayAcknowledge(!oneIn(8))
                .withMaintenance(!isWitness && !node.equals(HOLDER) && oneIn(12))
                .appliedTo(member);
    }

    private void report(Member member) {
        NodeId node = member.id();
        if (oneIn(20)) {
            return;
        }
        boolean isWitness = !member.isData();
        StatusBuilder status =
                isWitness ? StatusBuilder.witness(node.name()) : node.equals(HOLDER) ? holder(node) : standby(node);
        reports.put(node, status);
        ages.put(node, oneIn(10) ? Duration.ofSeconds(9) : Duration.ofMillis(random.nextInt(500)));
    }

    private StatusBuilder holder(NodeId node) {
        return (oneIn(8) ? StatusBuilder.unknown(node.name(), NodeState.STOPPED) : StatusBuilder.primary(node.name()))
                .position(TIMELINE.number(), END);
    }

    private StatusBuilder standby(NodeId node) {
        StatusBuilder status = oneIn(8) ? down(node) : inRecovery(node);
        if (oneIn(12)) {
            status.notElectable(one("its guard has not been tried yet", "gave back the lease of epoch 6 a moment ago"));
        }
        if (oneIn(20)) {
            status.directoryIncarnation(OTHER_INCARNATION);
        }
        if (oneIn(25)) {
            status.system(3);
        }
        return status;
    }

    private StatusBuilder down(NodeId node) {
        return switch (random.nextInt(4)) {
            case 0 ->
                StatusBuilder.unknown(node.name(), NodeState.CLONING)
                        .data(DataDirectory.UNFINISHED)
                        .noPosition()
                        .noDirectoryIncarnation();
            case 1 ->
                StatusBuilder.unknown(node.name(), NodeState.STOPPED)
                        .data(DataDirectory.EMPTY)
                        .noPosition()
                        .noDirectoryIncarnation();
            case 2 -> StatusBuilder.unknown(node.name(), NodeState.STARTING).noPosition();
            default -> StatusBuilder.unknown(node.name(), NodeState.STOPPED).position(TIMELINE.number(), position());
        };
    }

    private StatusBuilder inRecovery(NodeId node) {
        StatusBuilder status = StatusBuilder.standby(node.name(), oneIn(20) ? "node-b" : HOLDER.name())
                .state(one(
                        NodeState.STREAMING,
                        NodeState.STREAMING,
                        NodeState.STREAMING,
                        NodeState.STREAMING,
                        NodeState.CATCHING_UP,
                        NodeState.FENCED))
                .position(TIMELINE.number(), position());
        if (oneIn(12)) {
            // The standby diverged before this epoch, or was promoted manually.
            status.state(NodeState.FENCED).position(one(PARENT, BY_HAND).number(), FORK + random.nextInt(1 << 20));
        }
        if (oneIn(12)) {
            status.replayDelay("1h");
        }
        if (oneIn(12)) {
            status.replayed(FORK);
        }
        return oneIn(20) ? status.replayPaused() : status;
    }

    /**
     * Returns a position that is caught up, slightly behind, more than a segment behind, or beyond any acceptable lag.
     */
    private long position() {
        return END - one(0L, 0L, 0L, 4711L, 2L << 20, 20L << 20, 1L << 30);
    }

    private ClusterState drawState() {
        boolean isPromoted = !oneIn(12);
        List<Promotion> history = new ArrayList<>();
        history.add(new Promotion(
                new Epoch(6), 1, new NodeId("node-b"), PARENT, new Timeline(3), new Lsn(9000), "rule", 0));
        if (isPromoted) {
            history.add(new Promotion(EPOCH, 1, HOLDER, TIMELINE, PARENT, new Lsn(FORK), "rule", 0));
        }
        boolean isPaused = oneIn(20);
        Optional<Switchover> pending = !isPaused && oneIn(15) ? Optional.of(pending()) : Optional.empty();
        return ClusterState.EMPTY
                .change()
                .cluster("orders")
                .systemIdentifier(Optional.of(StatusBuilder.SYSTEM))
                .members(members.values())
                .settings(settings())
                .lease(Optional.of(lease(isPromoted)))
                .lastEpoch(EPOCH)
                .lastTimeline(Optional.of(new ReservedTimeline(EPOCH, TIMELINE)))
                .history(history)
                .sync(sync(isPromoted))
                .pause(isPaused ? new PauseState(PauseState.Kind.PAUSED, 1, "anna") : PauseState.NOT_PAUSED)
                .switchover(pending)
                .lastSwitchoverId(pending.map(Switchover::id).orElse(0L))
                .build();
    }

    private ClusterSettings settings() {
        ClusterSettings usual = ClusterSettings.DEFAULT;
        return new ClusterSettings(
                usual.leaseDuration(),
                usual.leaseMargin(),
                usual.renewalInterval(),
                one(Durability.QUORUM, Durability.QUORUM, Durability.ASYNC, Durability.STRICT),
                1,
                one(0L, 1L << 20, 16L << 20, 16L << 20, 2L << 30));
    }

    private Lease lease(boolean isPromoted) {
        WalPosition start = new WalPosition(PARENT, new Lsn(FORK));
        Optional<Completeness> completeness =
                oneIn(3) ? Optional.empty() : Optional.of(new Completeness(StatusBuilder.INCARNATION, start));
        return new Lease(
                HOLDER,
                EPOCH,
                Duration.ofSeconds(6),
                3,
                "rule",
                isPromoted ? Optional.of(new WalPosition(TIMELINE, new Lsn(END - (1L << 20)))) : Optional.empty(),
                0,
                Optional.empty(),
                Optional.of(StatusBuilder.INCARNATION),
                completeness,
                false);
    }

    /**
     * Returns the synchronous replication record of this or the previous epoch, or empty if none was ever established.
     */
    private Optional<SyncReplication> sync(boolean isPromoted) {
        if (oneIn(20)) {
            return Optional.empty();
        }
        boolean isEstablished = isPromoted && !oneIn(10);
        NodeId holder = isEstablished ? HOLDER : new NodeId("node-b");
        Map<NodeId, Incarnation> standbys = new TreeMap<>();
        members.values().stream()
                .filter(member -> member.canBeSynchronous() && !member.id().equals(holder) && !oneIn(6))
                .forEach(member -> standbys.put(member.id(), StatusBuilder.INCARNATION));
        Epoch epoch = isEstablished ? EPOCH : new Epoch(6);
        return Optional.of(SyncReplication.established(epoch, holder, StatusBuilder.INCARNATION, standbys, 1));
    }

    private Switchover pending() {
        NodeId to = new NodeId("node-b");
        return new Switchover(
                4, one(Switchover.Kind.SWITCHOVER, Switchover.Kind.FAILOVER), Optional.of(HOLDER), to, "anna");
    }
}
