package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.InMemoryLogs;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Runs real control loops on in-memory Raft logs, with fake servers, guards and network. Time advances in small steps,
 * and each step waits until every loop has processed the previous one, so a busy machine makes a test slower but does
 * not change its result. A {@link SafetyCheck} runs at every event, and a violation fails the next wait.
 */
final class LoopCluster implements AutoCloseable {
    static final Duration STEP = Duration.ofMillis(250);
    static final Duration LEASE = ClusterSettings.DEFAULT.leaseDuration();

    /** The time for which a renewal makes the lease usable, counted from just before it is sent. */
    static final Duration USABLE = LEASE.minus(ClusterSettings.DEFAULT.leaseMargin());

    private static final List<NodeId> NODES = List.of(ClusterStates.NODE_A, ClusterStates.NODE_B, ClusterStates.NODE_C);
    private static final Duration REAL_LIMIT = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofNanos(200_000);
    private static final int TURNS = 3;

    private final VirtualTime time = new VirtualTime();
    private final InMemoryLogs logs = new InMemoryLogs(NODES, time);
    private final FakeServers world = new FakeServers();
    private final SafetyCheck check = new SafetyCheck(world, time, this::state);
    private final FakeBoard board =
            new FakeBoard(world, time, node -> node(node).wake());
    private final FoundCluster bootstrap;
    private final Map<NodeId, LoopNode> nodes = new HashMap<>();

    private LoopCluster(ClusterSettings settings) {
        bootstrap = new FoundCluster(
                "orders", NODES.stream().map(ClusterStates::data).toList(), settings);
        world.watchedBy(check);
        NODES.forEach(id -> nodes.put(id, new LoopNode(id, logs, world, time, check, board, bootstrap)));
    }

    /** Returns a cluster in which all agents run, node-c is the coordinator, and nothing has been decided yet. */
    static LoopCluster started() {
        LoopCluster cluster = new LoopCluster(ClusterSettings.DEFAULT);
        cluster.logs.elect(ClusterStates.NODE_C);
        NODES.forEach(id -> cluster.node(id).startAgent());
        return cluster;
    }

    /**
     * Returns a cluster in which node-a is the primary in epoch 1, the others stream from it, node-c is the
     * coordinator, and all agents have just been restarted.
     */
    static LoopCluster healthy() {
        return healthy(ClusterSettings.DEFAULT);
    }

    /** Returns a {@link #healthy} cluster whose crashed primary fails over even to its last healthy standby. */
    static LoopCluster healthyWithoutRestartInPlace() {
        CrashPolicy usual = CrashPolicy.DEFAULT;
        return healthy(
                ClusterSettings.DEFAULT,
                new CrashPolicy(CrashPolicy.Action.FAILOVER, usual.restartTimeout(), usual.minFailoverInterval()));
    }

    /**
     * Returns a healthy cluster with the given settings. With durability quorum or strict, either standby's
     * acknowledgement is enough.
     */
    static LoopCluster healthy(ClusterSettings settings) {
        return healthy(settings, CrashPolicy.DEFAULT);
    }

    static LoopCluster healthy(ClusterSettings settings, CrashPolicy policy) {
        LoopCluster cluster = new LoopCluster(settings);
        NODES.forEach(id -> cluster.node(id).configure(policy));
        cluster.logs.elect(ClusterStates.NODE_C);
        RunningServers servers = new RunningServers(cluster);
        servers.makePrimary(cluster.a(), cluster.bootstrap);
        servers.makeStandby(cluster.b(), cluster.a());
        servers.makeStandby(cluster.c(), cluster.a());
        if (settings.durability() != Durability.ASYNC) {
            servers.establish(settings.acknowledgements(), cluster.a(), cluster.b(), cluster.c());
        }
        NODES.forEach(id -> cluster.node(id).startAgent());
        cluster.passUntil(
                Duration.ofSeconds(3),
                "node-a serves under its lease and two standbys stream",
                () -> cluster.isHealthy() && cluster.a().clock().isSafe());
        // A holder that has not seen its own server serve would restart it in place instead of releasing the lease.
        cluster.a().server().forgetObservation();
        cluster.settle();
        return cluster;
    }

    boolean isHealthy() {
        return a().server().serves()
                && b().server().isStreaming()
                && c().server().isStreaming();
    }

    LoopNode a() {
        return node(ClusterStates.NODE_A);
    }

    LoopNode b() {
        return node(ClusterStates.NODE_B);
    }

    LoopNode c() {
        return node(ClusterStates.NODE_C);
    }

    LoopNode node(NodeId id) {
        LoopNode node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException(id + " is not one of " + NODES);
        }
        return node;
    }

    FakeBoard board() {
        return board;
    }

    InMemoryLogs logs() {
        return logs;
    }

    Duration now() {
        return time.now();
    }

    /** Returns the most advanced state that any node has applied. */
    ClusterState state() {
        return NODES.stream()
                .map(id -> logs.log(id).applied())
                .max(Comparator.comparingLong(AppliedState::index))
                .map(AppliedState::state)
                .orElseThrow();
    }

    Epoch epoch() {
        return state().lastEpoch();
    }

    /** Returns true if some node serves clients in this epoch. */
    boolean isServedIn(long epoch) {
        return epoch().equals(new Epoch(epoch))
                && nodes.values().stream().anyMatch(node -> node.server().serves());
    }

    /** Proposes a command at the leader, as an operator would. */
    ProposalOutcome propose(ClusterCommand command) {
        return proposeAs(node(logs.leader().orElseThrow()), command);
    }

    /** Proposes a command on behalf of this node's agent, which must not be running. */
    ProposalOutcome proposeAs(LoopNode node, ClusterCommand command) {
        SafetyCheck.Attempt attempt = check.proposed(node.id(), command);
        ProposalOutcome outcome = logs.log(logs.leader().orElseThrow())
                .propose(command, Duration.ofSeconds(2))
                .join();
        check.answered(attempt, outcome);
        return outcome;
    }

    /** Crashes the node's server. It does not start again until the returned gate is opened. */
    Gate crash(LoopNode node) {
        Gate restart = node.server().holdAt(FakeSteps.Step.START);
        node.server().killBy("a crash");
        return restart;
    }

    /** Isolates a node from the others, including its Raft log and its server's replication. */
    void isolate(LoopNode node) {
        world.partition(node.id());
        logs.isolate(node.id());
    }

    /** Ends all isolation. */
    void heal() {
        world.heal();
        logs.heal();
    }

    /**
     * Unfreezes the node's agent. Its server is not started until the deadline thread has finished its pending kill,
     * which would otherwise hit the new server and might get another node elected.
     */
    void thaw(LoopNode node) {
        Gate restart = node.server().holdAt(FakeSteps.Step.START);
        node.server().freeze().end();
        settle();
        restart.open();
    }

    /** Advances time by the given duration. */
    void pass(Duration duration) {
        for (Duration left = duration; left.compareTo(Duration.ZERO) > 0; left = left.minus(STEP)) {
            step();
        }
    }

    /** Advances time until the condition holds, and fails after the limit. */
    void passUntil(Duration limit, String description, BooleanSupplier condition) {
        Duration until = time.now().plus(limit);
        settle();
        while (!condition.getAsBoolean()) {
            if (time.now().compareTo(until) >= 0) {
                throw new AssertionError("not within " + limit + ": " + description + "\n" + this);
            }
            step();
        }
    }

    /** Waits until every loop has processed all events so far, without advancing time. */
    void settle() {
        for (int round = 0; round < 2; round++) {
            Map<NodeId, Long> before = new HashMap<>();
            nodes.values().forEach(node -> before.put(node.id(), node.turns()));
            awaitAll(node -> node.isIdle()
                    && (!node.takesTurns() || node.turns() >= before.getOrDefault(node.id(), 0L) + TURNS));
        }
        requireSafe();
    }

    /** Releases a blocked observation, and waits until the loop has processed it. */
    void deliverObservation(Gate heldObservation, LoopNode node) {
        long observations = node.server().observations();
        heldObservation.open();
        // The watch observes again only after it has delivered its previous observation.
        awaitAll(each -> node.server().observations() > observations);
        settle();
    }

    /**
     * Waits until the node's server has been observed after this call and the loop has processed that, even while an
     * operation is blocked or the server hangs.
     */
    void awaitObservation(LoopNode node) {
        long observations = node.server().observations();
        // The watch observes again only after it has delivered its previous observation.
        awaitAll(each -> node.server().observations() >= observations + 2);
        settle();
    }

    private void step() {
        synchronized (world) {
            time.advance(STEP, () -> nodes.values().forEach(node -> node.guard().act()));
            check.check();
        }
        settle();
    }

    private void awaitAll(Predicate<LoopNode> isReady) {
        long until = System.nanoTime() + REAL_LIMIT.toNanos();
        while (!nodes.values().stream().allMatch(isReady)) {
            if (System.nanoTime() - until > 0) {
                throw new AssertionError(
                        "the loops did not become idle within " + REAL_LIMIT + " of real time\n" + this);
            }
            nodes.values().stream().filter(LoopNode::takesTurns).forEach(LoopNode::wake);
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    private void requireSafe() {
        if (!check.violations().isEmpty()) {
            throw new AssertionError(String.join("\n", check.violations()) + "\n" + this);
        }
    }

    /** Stops every agent. A safety violation since the last wait fails the test. */
    @Override
    public void close() {
        nodes.values().forEach(LoopNode::close);
        logs.close();
        requireSafe();
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("at " + time.now() + "; " + logs + "\n");
        ClusterState state = state();
        text.append(state.lease()).append("; ").append(state.pause());
        text.append("; ").append(state.switchover()).append("; ").append(state.vacancy());
        text.append("\n").append(state.history());
        NODES.forEach(id -> text.append("\n  ").append(node(id)));
        return text.toString();
    }
}
