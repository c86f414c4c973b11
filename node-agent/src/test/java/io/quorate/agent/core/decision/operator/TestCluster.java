package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.FinishedSwitchover;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Builds cluster views for tests. By default the cluster is healthy: node-a is the primary of epoch 7 on timeline 5,
 * and node-b and node-c stream from it without lag.
 */
public final class TestCluster {
    public static final NodeId A = new NodeId("node-a");
    public static final NodeId B = new NodeId("node-b");
    public static final NodeId C = new NodeId("node-c");
    public static final Epoch EPOCH = new Epoch(7);
    public static final Duration REACHABLE_WITHIN = Duration.ofSeconds(2);

    private final Map<NodeId, Member> members = new TreeMap<>();
    private final Map<NodeId, SeenStatus> statuses = new TreeMap<>();
    private final List<Promotion> history = new ArrayList<>();
    private Optional<Lease> lease = Optional.empty();
    private Optional<Vacancy> vacancy = Optional.empty();
    private Optional<SyncReplication> sync = Optional.empty();
    private ClusterSettings settings = ClusterSettings.DEFAULT;
    private Optional<Switchover> switchover = Optional.empty();
    private Optional<FinishedSwitchover> lastSwitchover = Optional.empty();
    private Optional<Long> systemIdentifier = Optional.of(StatusBuilder.SYSTEM);
    private PauseState pause = PauseState.NOT_PAUSED;
    private Epoch lastEpoch = EPOCH;
    private String name = "orders";
    private DecisionLog decisions = DecisionLog.EMPTY;

    private TestCluster() {}

    public static TestCluster healthy() {
        TestCluster cluster = new TestCluster()
                .member("node-a", MemberKind.DATA, 50)
                .member("node-b", MemberKind.DATA, 50)
                .member("node-c", MemberKind.DATA, 50);
        cluster.lease(A, 7).promoted(A, 7, 5).sync(established(B, C));
        return cluster.reports(StatusBuilder.primary("node-a"))
                .reports(StatusBuilder.standby("node-b", "node-a"))
                .reports(StatusBuilder.standby("node-c", "node-a"));
    }

    /** Returns a record in which one of the given standbys must acknowledge each write of node-a. */
    public static SyncReplication established(NodeId... standbys) {
        Map<NodeId, Incarnation> incarnations = new TreeMap<>();
        Stream.of(standbys).forEach(node -> incarnations.put(node, StatusBuilder.INCARNATION));
        return SyncReplication.established(EPOCH, A, StatusBuilder.INCARNATION, incarnations, 1);
    }

    /** Turns the state into that of a standby cluster whose source is at the given position. */
    public static ClusterState following(ClusterState state, WalPosition end) {
        return state.change()
                .lease(Optional.empty())
                .sync(Optional.empty())
                .standby(Optional.of(new StandbyCluster(
                        StandbyCluster.Phase.FOLLOWING,
                        new Source(List.of("db1:5432"), false, "", ""),
                        state.lastEpoch(),
                        Optional.of(new SourceServer("db1:5432", true, end, List.of())),
                        Optional.empty())))
                .build();
    }

    public TestCluster policy(ClusterSettings policy) {
        settings = policy;
        return this;
    }

    /** Switches to asynchronous replication, in which a failover loses at most one segment. */
    public TestCluster async() {
        settings = ClusterStates.ASYNC;
        return sync(established());
    }

    public TestCluster notBootstrapped() {
        name = "";
        members.clear();
        history.clear();
        lease = Optional.empty();
        return this;
    }

    public TestCluster member(String node, MemberKind kind, int priority) {
        NodeId id = new NodeId(node);
        members.put(id, new Member(id, kind, node + ":7001", node + ":7002", node + ":5432", priority, 1));
        return this;
    }

    public TestCluster with(Member member) {
        members.put(member.id(), member);
        return this;
    }

    public TestCluster without(NodeId node) {
        members.remove(node);
        statuses.remove(node);
        return this;
    }

    public TestCluster reports(StatusBuilder status) {
        return reports(status, Duration.ofMillis(300));
    }

    public TestCluster reports(StatusBuilder status, Duration age) {
        NodeStatus built = status.build();
        statuses.put(built.node(), new SeenStatus(built, age));
        return this;
    }

    public TestCluster silent(NodeId node) {
        return silentFor(node, Duration.ofSeconds(9));
    }

    public TestCluster silentFor(NodeId node, Duration age) {
        statuses.computeIfPresent(node, (_, seen) -> new SeenStatus(seen.status(), age));
        return this;
    }

    public TestCluster neverReported(NodeId node) {
        statuses.remove(node);
        return this;
    }

    public TestCluster lease(NodeId holder, long epoch) {
        lease = Optional.of(new Lease(holder, new Epoch(epoch), Duration.ofSeconds(6), 3, "rule", Optional.empty(), 0));
        lastEpoch = new Epoch(epoch);
        vacancy = Optional.empty();
        return this;
    }

    public TestCluster promoted(NodeId holder, long epoch, long timeline) {
        return promoted(holder, epoch, timeline, "rule");
    }

    TestCluster promoted(NodeId holder, long epoch, long timeline, String reason) {
        history.add(new Promotion(
                new Epoch(epoch),
                1,
                holder,
                new Timeline(timeline),
                new Timeline(timeline - 1),
                new Lsn(9000),
                reason,
                0));
        return this;
    }

    public TestCluster withoutHolder(boolean released) {
        Lease ended = lease.orElseThrow();
        lease = Optional.empty();
        vacancy = Optional.of(new Vacancy(
                ended.epoch(),
                ended.holder(),
                released,
                Optional.empty(),
                false,
                "switchover",
                Optional.empty(),
                Optional.empty()));
        return this;
    }

    public TestCluster decisions(DecisionLog log) {
        decisions = log;
        return this;
    }

    public TestCluster sync(SyncReplication record) {
        sync = Optional.of(record);
        return this;
    }

    /** Makes this a cluster whose nodes have data but in which the lease was never granted. */
    public TestCluster neverPrimary() {
        history.clear();
        lease = Optional.empty();
        sync = Optional.empty();
        lastEpoch = Epoch.NONE;
        return systemNotRecorded();
    }

    public TestCluster notEstablished() {
        sync = Optional.empty();
        return this;
    }

    public TestCluster pause(PauseState.Kind kind) {
        pause = new PauseState(kind, 1, "anna");
        return this;
    }

    public TestCluster pending(Switchover request) {
        switchover = Optional.of(request);
        return this;
    }

    public TestCluster ended(Switchover request, boolean succeeded, String detail) {
        switchover = Optional.empty();
        lastSwitchover = Optional.of(new FinishedSwitchover(request, succeeded, detail));
        return this;
    }

    public TestCluster systemNotRecorded() {
        systemIdentifier = Optional.empty();
        return this;
    }

    public ClusterState state() {
        long lastId = switchover
                .or(() -> lastSwitchover.map(FinishedSwitchover::switchover))
                .map(Switchover::id)
                .orElse(0L);
        return ClusterState.EMPTY
                .change()
                .cluster(name)
                .systemIdentifier(systemIdentifier)
                .members(members.values())
                .lease(lease)
                .lastEpoch(lastEpoch)
                .history(history)
                .sync(sync)
                .settings(settings)
                .pause(pause)
                .switchover(switchover)
                .lastSwitchover(lastSwitchover)
                .lastSwitchoverId(lastId)
                .vacancy(vacancy)
                .decisions(decisions)
                .build();
    }

    public Map<NodeId, SeenStatus> statuses() {
        return statuses;
    }

    public ClusterView view() {
        return new ClusterView(state(), statuses, REACHABLE_WITHIN);
    }

    /** Returns the coordinator node-c as the source, confirmed by a majority. */
    public static AnswerSource coordinator() {
        return new AnswerSource(C, Optional.of(C), 3, true, true, Optional.empty());
    }

    public static Switchover aToB(long id) {
        return new Switchover(id, Switchover.Kind.SWITCHOVER, Optional.of(A), B, "anna");
    }
}
