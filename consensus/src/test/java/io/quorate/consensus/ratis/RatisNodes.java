package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.LogsUnderTest;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.ports.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/**
 * Several real Ratis peers in this process, on the loopback interface, each with its own directory. They can be
 * stopped, started and partitioned.
 */
public final class RatisNodes implements LogsUnderTest {
    /** The timeout for any expected event. It is generous, because the machine may be busy. */
    static final Duration TIMEOUT = Duration.ofSeconds(40);

    /** The deadline of one proposal. */
    static final Duration DEADLINE = Duration.ofSeconds(5);

    /** A tuning with fast elections and no idle writes. */
    static final RaftTuning TUNING = RaftTuning.DEFAULT
            .withElectionTimeouts(Duration.ofMillis(300), Duration.ofMillis(600))
            .withIdleWriteInterval(Duration.ofHours(1));

    private static final int SNAPSHOT_THRESHOLD = 50;
    private static final int SEGMENT_BYTES = 64 << 10;

    /** A tuning that purges the log early; see {@link #writeBeyondSnapshots}. */
    static final RaftTuning SOON_PURGED = TUNING.withLogBounds(SNAPSHOT_THRESHOLD, SEGMENT_BYTES);

    static final List<NodeId> NODES = List.of(NODE_A, NODE_B, NODE_C);

    /** A renewal of the lease that node-a holds in a cluster from {@link #bootstrapped}. */
    static final ClusterCommand RENEWAL =
            new ClusterCommand.RenewLease(NODE_A, new Epoch(1), Optional.empty(), Optional.empty());

    static final ClusterCommand BOOTSTRAP = new ClusterCommand.FoundCluster(
            "orders", List.of(data(NODE_A), data(NODE_B), data(NODE_C)), ClusterSettings.DEFAULT);

    private static final int ATTEMPTS_TO_BIND = 5;
    private static final Duration POLL = Duration.ofMillis(20);

    private static final Queue<CompletableFuture<Void>> CLOSING = new ConcurrentLinkedQueue<>();

    private final PeerNetwork network = new PeerNetwork();
    private final Map<NodeId, RatisClusterLog> running = new TreeMap<>();
    private final Map<NodeId, RatisSettings> settings = new TreeMap<>();
    private final String cluster = "it-" + UUID.randomUUID();
    private final Path root;
    private final RaftTuning tuning;

    /**
     * Creates an empty set of peers.
     *
     * @param root the parent directory, which many clusters can share
     */
    RatisNodes(Path root, RaftTuning tuning) {
        this.root = root;
        this.tuning = tuning;
    }

    /** Returns the running {@link #NODES} with a bootstrapped cluster in which node-a holds the lease. */
    static RatisNodes bootstrapped(Path root, RaftTuning tuning) throws LogStartException {
        RatisNodes nodes = new RatisNodes(root, tuning).startAll(NODES);
        nodes.apply(BOOTSTRAP);
        nodes.apply(new ClusterCommand.GrantLease(NODE_A, new Epoch(1), new Evidence.FirstPrimary(), "first primary"));
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
        return nodes;
    }

    /** Returns a running cluster that can add members. Node-a holds the lease, and the other voters are witnesses. */
    static RatisNodes withWitnesses(Path root, RaftTuning tuning, int voters) throws LogStartException {
        List<NodeId> witnesses = IntStream.range(1, voters)
                .mapToObj(number -> new NodeId("witness-" + number))
                .toList();
        RatisNodes nodes = new RatisNodes(root, tuning)
                .startAll(Stream.concat(Stream.of(NODE_A), witnesses.stream()).toList());
        List<Member> members = Stream.concat(
                        Stream.of(data(NODE_A)), witnesses.stream().map(nodes::asWitness))
                .toList();
        nodes.apply(new ClusterCommand.FoundCluster("orders", members, ClusterSettings.DEFAULT));
        nodes.apply(new ClusterCommand.GrantLease(NODE_A, new Epoch(1), new Evidence.FirstPrimary(), "first primary"));
        nodes.apply(RENEWAL);
        nodes.apply(new ClusterCommand.RecordSystemIdentifier(NODE_A, new Epoch(1), ClusterStates.SYSTEM_IDENTIFIER));
        nodes.awaitEqualStates(nodes.apply(new ClusterCommand.UseFormat(ClusterState.FORMAT_VERSION)));
        return nodes;
    }

    Member asWitness(NodeId node) {
        return new Member(
                node,
                MemberKind.WITNESS,
                address(node),
                node + ":1",
                "",
                0,
                settings(node).incarnation());
    }

    Member asReadReplica(NodeId node) {
        return new Member(
                node,
                MemberKind.DATA,
                address(node),
                node + ":1",
                node + ":2",
                0,
                settings(node).incarnation(),
                false,
                false,
                0,
                new Placement("", Optional.empty(), false),
                Optional.empty());
    }

    /**
     * Starts the nodes. If another process takes a port between choosing and binding it, all nodes get new ports before
     * anything is written.
     */
    RatisNodes startAll(Collection<NodeId> nodes) throws LogStartException {
        for (int attempt = 1; ; attempt++) {
            chooseSettings(nodes, attempt);
            try {
                for (NodeId node : nodes) {
                    start(node);
                }
                return this;
            } catch (LogStartException e) {
                stopAll();
                if (attempt == ATTEMPTS_TO_BIND
                        || !String.valueOf(e.getMessage()).contains("in use")) {
                    throw e;
                }
            }
        }
    }

    /** Starts one of the {@link #NODES}, so that a test can send the requests of the other two. */
    void startOnly(NodeId node) throws LogStartException {
        chooseSettings(NODES, 1);
        start(node);
    }

    /**
     * Starts a node that is to be added, and returns the address to record for it. A known node keeps its previous
     * address.
     */
    String startNew(NodeId node, int incarnation) throws LogStartException {
        return startNew(node, incarnation, false);
    }

    String startNew(NodeId node, int incarnation, boolean isListener) throws LogStartException {
        int port = Optional.ofNullable(settings.get(node))
                .map(RatisSettings::listenPort)
                .orElseGet(FreePorts::next);
        Path directory = root.resolve(cluster).resolve(node.name() + "." + incarnation);
        settings.put(
                node,
                RatisSettings.of(
                                cluster,
                                node,
                                incarnation,
                                directory,
                                "127.0.0.1",
                                port,
                                isListener
                                        ? List.of(new RaftVoter(node, incarnation, "127.0.0.1:" + port, true))
                                        : List.of())
                        .withTuning(tuning));
        start(node);
        return "127.0.0.1:" + port;
    }

    void start(NodeId node) throws LogStartException {
        RaftDirectory directory = settings(node).raftDirectory();
        if (Files.notExists(directory.path())) {
            directory.initialize();
        }
        running.put(node, RatisClusterLog.open(settings(node), network.at(node)));
    }

    void stop(NodeId node) {
        Optional.ofNullable(running.remove(node)).ifPresent(RatisClusterLog::close);
    }

    /** Stops a node as a crash would appear to the others, by going silent first. */
    void kill(NodeId node) {
        isolate(node);
        stop(node);
        heal();
    }

    @Override
    public void restart(NodeId node) {
        stop(node);
        try {
            start(node);
        } catch (LogStartException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void isolate(NodeId node) {
        settings.keySet().stream()
                .filter(other -> !other.equals(node))
                .forEach(other -> network.partition(node, other));
    }

    @Override
    public void heal() {
        network.heal();
    }

    PeerNetwork network() {
        return network;
    }

    @Override
    public Map<NodeId, ClusterLog> logs() {
        return new TreeMap<>(running);
    }

    @Override
    public RatisClusterLog log(NodeId node) {
        return Optional.ofNullable(running.get(node)).orElseThrow(() -> new AssertionError(node + " is not running"));
    }

    String address(NodeId node) {
        return "127.0.0.1:" + settings(node).listenPort();
    }

    RatisSettings settings(NodeId node) {
        return Optional.ofNullable(settings.get(node)).orElseThrow();
    }

    Collection<NodeId> all() {
        return List.copyOf(settings.keySet());
    }

    NodeId other(NodeId... nodes) {
        return all().stream()
                .filter(node -> !List.of(nodes).contains(node))
                .findFirst()
                .orElseThrow();
    }

    NodeId awaitLeader() {
        return leaderAmong(running.keySet());
    }

    @Override
    public NodeId leaderAmong(Collection<NodeId> nodes) {
        List<NodeId> candidates = List.copyOf(nodes);
        List<NodeId> leaders = new ArrayList<>();
        soon().untilAsserted(() -> {
            ready(candidates).ifPresent(leaders::add);
            assertThat(leaders).as(this::describe).isNotEmpty();
        });
        return leaders.get(0);
    }

    /**
     * Proposes the command through the current leader until it is applied, and returns an index at or after its entry. An
     * attempt with an unknown outcome may have been applied, in which case the state machine can reject the repetition.
     */
    long apply(ClusterCommand command) {
        List<ProposalOutcome> outcomes = new ArrayList<>();
        AtomicLong index = new AtomicLong();
        soon().untilAsserted(() -> {
            NodeId leader = awaitLeader();
            ProposalOutcome outcome = propose(leader, command);
            boolean wasUnknown = outcomes.stream().anyMatch(ProposalOutcome.Unknown.class::isInstance);
            outcomes.add(outcome);
            if (outcome instanceof ProposalOutcome.Rejected rejected
                    && wasUnknown
                    && hasTakenEffect(command, log(leader).applied().state())) {
                index.set(rejected.index());
                return;
            }
            assertThat(outcome)
                    .as(() -> "first outcome " + outcomes.get(0) + ", last outcome " + outcome + ", " + describe())
                    .isInstanceOfSatisfying(ProposalOutcome.Applied.class, applied -> index.set(applied.index()));
        });
        return index.get();
    }

    /** Recognizes the effect of the commands that cannot be applied twice. */
    private static boolean hasTakenEffect(ClusterCommand command, ClusterState state) {
        if (command instanceof ClusterCommand.GrantLease grant) {
            return state.lastEpoch().equals(grant.epoch());
        }
        if (command instanceof ClusterCommand.AddMember addition) {
            return state.members().containsValue(addition.member());
        }
        if (command instanceof ClusterCommand.RemoveMember removal) {
            return !state.members().containsKey(removal.node());
        }
        if (command instanceof ClusterCommand.RecordDecisions batch) {
            return state.decisions().count()
                    == batch.after() + batch.decisions().size();
        }
        return command instanceof ClusterCommand.FoundCluster && state.isBootstrapped();
    }

    ProposalOutcome propose(NodeId node, ClusterCommand command) throws Exception {
        return log(node).propose(command, DEADLINE).get(DEADLINE.toSeconds() + 5, TimeUnit.SECONDS);
    }

    /**
     * Writes several segments of commands, which are rejected but still logged. With {@link #SOON_PURGED}, no node then
     * keeps the entries that a stopped node lacks.
     */
    void writeBeyondSnapshots() throws Exception {
        ClusterCommand refused = new ClusterCommand.EndSwitchover(1, false, "x".repeat(1000));
        for (int written = 0; written < 4 * SEGMENT_BYTES; written += 1000) {
            var _ = propose(awaitLeader(), refused);
        }
    }

    /** Waits until every running node has applied the entry and all have the same state. */
    void awaitEqualStates(long index) {
        soon().untilAsserted(() -> {
            var states = running.values().stream()
                    .map(RatisClusterLog::applied)
                    .distinct()
                    .toList();
            assertThat(states).as(this::describe).hasSize(1);
            assertThat(states.get(0).index()).as(this::describe).isGreaterThanOrEqualTo(index);
        });
    }

    @Override
    public Duration timeout() {
        return TIMEOUT;
    }

    @Override
    public String describe() {
        StringBuilder text = new StringBuilder();
        running.forEach((node, log) -> text.append(node)
                .append(": ")
                .append(log.leadership())
                .append(", applied ")
                .append(log.applied().index())
                .append(", ")
                .append(log.health())
                .append('\n'));
        return text.toString();
    }

    /** Stops all nodes in parallel, because each takes a few seconds. */
    void stopAll() {
        closeInBackground().forEach(CompletableFuture::join);
    }

    /** Closes the nodes without waiting, because Ratis pauses for two seconds per server; see {@link #awaitClosed}. */
    @Override
    public void close() {
        CLOSING.addAll(closeInBackground());
    }

    /** Waits for the nodes that earlier tests have closed. Call this before their directories are deleted. */
    static void awaitClosed() {
        for (CompletableFuture<Void> closing = CLOSING.poll(); closing != null; closing = CLOSING.poll()) {
            closing.join();
        }
    }

    private List<CompletableFuture<Void>> closeInBackground() {
        List<CompletableFuture<Void>> closing = running.values().stream()
                .map(log -> CompletableFuture.runAsync(log::close, task -> new Thread(task).start()))
                .toList();
        running.clear();
        return closing;
    }

    /** Returns a poller without an initial delay, so that a condition that already holds costs no time. */
    private static ConditionFactory soon() {
        return await().pollDelay(Duration.ZERO).pollInterval(POLL).atMost(TIMEOUT);
    }

    private Optional<NodeId> ready(Collection<NodeId> nodes) {
        return nodes.stream()
                .filter(node -> log(node).leadership().isSelfReady())
                .findFirst();
    }

    private void chooseSettings(Collection<NodeId> nodes, int attempt) {
        Map<NodeId, Integer> ports = new TreeMap<>();
        nodes.forEach(node -> ports.put(node, FreePorts.next()));
        List<RaftVoter> voters = nodes.stream()
                .map(node -> new RaftVoter(node, 1, "127.0.0.1:" + ports.get(node)))
                .toList();
        settings.clear();
        for (NodeId node : nodes) {
            Path directory = root.resolve(cluster).resolve(node.name() + "-" + attempt);
            int port = Optional.ofNullable(ports.get(node)).orElseThrow();
            settings.put(
                    node,
                    RatisSettings.of(cluster, node, 1, directory, "127.0.0.1", port, voters)
                            .withTuning(tuning));
        }
    }
}
