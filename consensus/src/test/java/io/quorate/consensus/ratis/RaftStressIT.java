package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to real Raft logs during faults, and checks the result with {@link AppliedHistory}. Each round runs every kind
 * of fault in a random order, and then all nodes must catch up. The seed determines the faults, but not the timing.
 */
@Tag("membership")
@Tag("slow")
class RaftStressIT {
    private static final Logger LOG = LoggerFactory.getLogger(RaftStressIT.class);
    private static final long SEED = Long.getLong("raft.stress.seed", System.nanoTime());

    /** The time after which no further round starts. The two cluster sizes share the configured time. */
    private static final Duration DURATION =
            Duration.ofSeconds(Long.getLong("raft.stress.seconds", 30)).dividedBy(2);

    /** The limit for a wait. It allows for an addition that Ratis abandons after 30 s. */
    private static final Duration LIMIT = Duration.ofSeconds(90);

    private static final Duration WRITE_INTERVAL = Duration.ofMillis(100);
    private static final int UNCOMMITTED_ENTRIES = 20;
    private static final NodeId READ_REPLICA = new NodeId("replica");

    /** A command that is rejected but logged, and fills the segments quickly. */
    private static final ClusterCommand PADDING = new ClusterCommand.EndSwitchover(1, false, "x".repeat(8000));

    /** The reasons for which a log may need a restart without a storage fault. */
    private static final List<String> UNDERSTOOD_DEATHS = List.of();

    @TempDir
    static Path root;

    private final Random random = new Random(SEED);
    private final AppliedHistory history = new AppliedHistory();
    private final Map<NodeId, RatisClusterLog> logs = new ConcurrentSkipListMap<>();
    private final Set<NodeId> renewing = ConcurrentHashMap.newKeySet();
    private final Set<NodeId> leaving = new HashSet<>();
    private final Map<String, Integer> events = new TreeMap<>();
    private final List<String> deaths = new ArrayList<>();
    private final AtomicLong lastLsn = new AtomicLong();
    private int lastIncarnation = 1;

    @SuppressWarnings("NullAway.Init") // The number of nodes is a parameter of the test.
    private RatisNodes nodes;

    private interface Step {
        void run() throws Exception;
    }

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void every_acknowledged_command_is_applied_on_every_node_at_the_same_index(int voters) throws Exception {
        whileWriting(voters, () -> {
            long start = System.nanoTime();
            do {
                runRound();
            } while (System.nanoTime() - start < DURATION.toNanos()
                    || (!hasSeenRandomEvents() && System.nanoTime() - start < LIMIT.toNanos()));
            assertThat(events)
                    .containsKeys("election", "transfer", "partition", "restart", "purge", "removal", "addition");
            assertThat(hasSeenRandomEvents()).as(this::describe).isTrue();
        });
    }

    /**
     * Covers a stall that was reported for Ratis 3.3.0: the logs of both followers begin at their snapshots, they answer
     * every append with INCONSISTENCY, and no leader commits its first entry.
     */
    @Test
    void a_leader_commits_when_two_lagging_followers_restart_directly_after_their_snapshots() throws Exception {
        whileWriting(3, () -> {
            long start = System.nanoTime();
            do {
                restartAfterSnapshots(false);
                restartAfterSnapshots(true);
            } while (System.nanoTime() - start < DURATION.toNanos());
            assertThat(nodes.network().installedSnapshots()).as(this::describe).isPositive();
        });
    }

    /** Runs the faults in a new cluster that is being written to, and then verifies the history of every node. */
    private void whileWriting(int voters, Step faults) throws Exception {
        LOG.info("stress test of {} voters with -Draft.stress.seed={}", voters, SEED);
        nodes = RatisNodes.withWitnesses(root, RatisNodes.SOON_PURGED, voters);
        nodes.all().forEach(this::watch);
        ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
        try {
            var writes =
                    writer.scheduleWithFixedDelay(this::write, 0, WRITE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            faults.run();
            assertThat(writes.cancel(false)).as("the writer was still running").isTrue();

            nodes.awaitEqualStates(nodes.apply(new ClusterCommand.Observe()));
            logs.forEach((node, log) -> history.observe(node, log.applied()));
            history.verify();
        } finally {
            writer.shutdownNow();
            LOG.info("stress test of {} voters ended: {}", voters, describe());
            nodes.network().stopDisturbing();
            nodes.stopAll();
        }
    }

    private boolean hasSeenRandomEvents() {
        return nodes.network().injected().size() == PeerNetwork.Fault.values().length
                && nodes.network().installedSnapshots() > 0;
    }

    private void runRound() throws Exception {
        List<Step> steps = new ArrayList<>(List.of(
                this::isolateLeader,
                this::transferLeadership,
                this::partition,
                this::restart,
                this::purgeWhileIsolated,
                this::replaceVoter,
                this::addOrRemoveListener));
        Collections.shuffle(steps, random);
        nodes.network().disturb(random.nextLong());
        for (Step step : steps) {
            step.run();
        }
        nodes.network().stopDisturbing();
        awaitCommitOnAllNodes();
    }

    private void awaitCommitOnAllNodes() {
        long before = history.lastAcknowledgedIndex();
        waitFor(
                "all nodes catch up",
                () -> history.lastAcknowledgedIndex() > before
                        && logs.values().stream().allMatch(log -> log.applied().index() > before));
        history.verify();
    }

    /** Writes to every node that acts as a leader, so that a deposed leader has entries to truncate. */
    private void write() {
        logs.forEach((node, log) -> {
            if (!log.leadership().isSelfReady() || !renewing.add(node)) {
                return;
            }
            long lsn = lastLsn.incrementAndGet();
            var _ = log.propose(AppliedHistory.renewal(lsn), RatisNodes.DEADLINE)
                    .thenAccept(outcome -> {
                        if (outcome instanceof ProposalOutcome.Applied applied) {
                            history.acknowledge(node, lsn, applied.index(), log.applied());
                        }
                        renewing.remove(node);
                    });
            if (lsn % 2 == 0) {
                var unusedPadding = log.propose(PADDING, RatisNodes.DEADLINE);
            }
        });
    }

    private void isolateLeader() {
        NodeId leader = leader();
        nodes.isolate(leader);
        waitFor("another leader is elected", () -> !leader().equals(leader));
        nodes.heal();
        count("election", leader);
    }

    private void transferLeadership() {
        List<NodeId> voters = shuffledVoters();
        NodeId next = voters.get(voters.get(0).equals(leader()) ? 1 : 0);
        waitFor(
                next + " takes over",
                () -> nodes.log(leader())
                        .transferLeadership(next, Duration.ofSeconds(1))
                        .join());
        count("transfer", next);
    }

    /** Partitions single links, so that a node can reach both a leader and a candidate. */
    private void partition() {
        for (int link = 0; link < logs.size() - 1; link++) {
            List<NodeId> voters = shuffledVoters();
            nodes.network().partition(voters.get(0), voters.get(1));
        }
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(random.nextInt(300, 1500));
        waitFor("the partition ends", () -> System.nanoTime() - end > 0);
        nodes.heal();
        count("partition", leader());
    }

    /** Restarts any number of nodes, which may be all of them. */
    private void restart() throws LogStartException {
        List<NodeId> all = new ArrayList<>(logs.keySet());
        Collections.shuffle(all, random);
        List<NodeId> chosen = all.subList(0, random.nextBoolean() ? 1 : 1 + random.nextInt(all.size()));
        for (NodeId node : chosen) {
            supervise();
            stop(node);
        }
        for (NodeId node : chosen) {
            start(node);
            count("restart", node);
        }
    }

    /** Isolates a voter until the leader has purged entries that it has not applied. */
    private void purgeWhileIsolated() {
        purgeWhileIsolated(shuffledVoters().get(0));
    }

    private void purgeWhileIsolated(NodeId node) {
        nodes.isolate(node);
        long index = history.lastAcknowledgedIndex();
        waitFor("the leader purges its log", () -> firstStoredIndex(leader()) > index + 10);
        nodes.heal();
        count("purge", node);
    }

    /**
     * Stops one follower after it has installed the leader's snapshot, and the other after it has taken its own. Both
     * then lack entries of the leader, and start at the same time.
     */
    private void restartAfterSnapshots(boolean restartsLeader) throws IOException, LogStartException {
        NodeId first = runningFollower();
        purgeWhileIsolated(first);
        isolateAfterSnapshot(first);
        stop(first);

        NodeId second = runningFollower();
        NodeId leader = nodes.other(first, second);
        isolateAfterSnapshot(second);
        for (int entry = 0; entry < UNCOMMITTED_ENTRIES; entry++) {
            var _ = nodes.log(leader).propose(PADDING, RatisNodes.DEADLINE);
        }
        stop(second);
        if (restartsLeader) {
            stop(leader);
            start(leader);
        }
        nodes.heal();
        start(first);
        start(second);

        long restart = System.nanoTime();
        awaitCommitOnAllNodes();
        Duration recovery = Duration.ofNanos(System.nanoTime() - restart);
        LOG.info("all nodes applied a new entry {} ms after the restart", recovery.toMillis());
        assertThat(recovery).as(this::describe).isLessThan(RatisNodes.TIMEOUT);
        count("restart after snapshots", leader);
    }

    private NodeId runningFollower() {
        List<NodeId> voters = shuffledVoters();
        voters.remove(leader());
        return voters.get(0);
    }

    private void isolateAfterSnapshot(NodeId node) throws IOException {
        long previous = snapshotIndex(node);
        waitFor(node + " stores a snapshot", () -> snapshotIndex(node) > previous);
        nodes.isolate(node);
    }

    private long snapshotIndex(NodeId node) throws IOException {
        try (Stream<Path> files =
                Files.list(nodes.settings(node).raftDirectory().groupDirectory().resolve("sm"))) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches("snapshot\\.\\d+_\\d+"))
                    .mapToLong(name -> Long.parseLong(name.substring(name.indexOf('_') + 1)))
                    .max()
                    .orElse(0);
        }
    }

    private void replaceVoter() throws LogStartException {
        List<NodeId> witnesses = shuffledVoters();
        witnesses.remove(NODE_A);
        NodeId node = witnesses.get(0);
        remove(nodes.asWitness(node));
        nodes.startNew(node, ++lastIncarnation);
        add(nodes.asWitness(node));
    }

    private void addOrRemoveListener() throws LogStartException {
        if (logs.containsKey(READ_REPLICA)) {
            remove(nodes.asReadReplica(READ_REPLICA));
        } else {
            nodes.startNew(READ_REPLICA, ++lastIncarnation, true);
            add(nodes.asReadReplica(READ_REPLICA));
        }
    }

    private void remove(Member member) {
        leaving.add(member.id());
        changeMembers(new ClusterCommand.RemoveMember(member.id(), "ops"), member, false);
        stop(member.id());
        leaving.remove(member.id());
        count("removal", member.id());
    }

    private void add(Member member) {
        watch(member.id());
        changeMembers(new ClusterCommand.AddMember(member, Optional.empty(), "ops"), member, true);
        count("addition", member.id());
    }

    private void changeMembers(ClusterCommand command, Member member, boolean isAdded) {
        waitFor(command + " takes effect", () -> {
            RatisClusterLog leader = nodes.log(leader());
            if (leader.applied().state().members().containsKey(member.id()) != isAdded) {
                leader.propose(command, RatisNodes.DEADLINE).join();
            }
            return leader.isVoter(member) == isAdded && leader.voters().isPresent();
        });
    }

    private long firstStoredIndex(NodeId node) throws IOException {
        try (Stream<Path> files =
                Files.list(nodes.settings(node).raftDirectory().groupDirectory().resolve(RaftDirectory.LOG))) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.startsWith("log_"))
                    .mapToLong(name -> Long.parseLong(name.replaceAll("\\D+(\\d+).*", "$1")))
                    .min()
                    .orElse(0);
        }
    }

    private List<NodeId> shuffledVoters() {
        List<NodeId> voters = new ArrayList<>(logs.keySet());
        voters.remove(READ_REPLICA);
        Collections.shuffle(voters, random);
        return voters;
    }

    private NodeId leader() {
        List<NodeId> leaders = new ArrayList<>();
        waitFor(
                "a leader is ready",
                () -> leaders.addAll(logs.keySet().stream()
                        .filter(node -> nodes.log(node).leadership().isSelfReady())
                        .toList()));
        return Collections.max(
                leaders,
                Comparator.comparingLong(node -> nodes.log(node).leadership().term()));
    }

    private void waitFor(String expected, Callable<Boolean> condition) {
        // Ratis threads throw when their server closes. The health of the logs shows the failures that matter.
        await(expected + " with seed " + SEED)
                .dontCatchUncaughtExceptions()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50))
                .atMost(LIMIT)
                .until(() -> {
                    supervise();
                    return condition.call();
                });
    }

    /** Restarts dead logs, as the supervisor of an agent does. Ratis shuts down a removed voter on purpose. */
    private void supervise() throws LogStartException {
        for (NodeId node : List.copyOf(logs.keySet())) {
            if (nodes.log(node).health() instanceof LogHealth.Dead dead) {
                if (leaving.contains(node) && dead.reason().matches(".*(has shut down|state CLOS).*")) {
                    continue;
                }
                deaths.add(node + ": " + dead.reason());
                assertThat(UNDERSTOOD_DEATHS).as(this::describe).anyMatch(dead.reason()::contains);
                stop(node);
                start(node);
            }
        }
    }

    private void start(NodeId node) throws LogStartException {
        nodes.start(node);
        watch(node);
    }

    private void watch(NodeId node) {
        RatisClusterLog log = nodes.log(node);
        log.subscribe(applied -> history.observe(node, applied));
        history.observe(node, log.applied());
        logs.put(node, log);
    }

    private void stop(NodeId node) {
        logs.remove(node);
        nodes.stop(node);
    }

    private void count(String event, NodeId node) {
        LOG.info("completed: {} ({})", event, node);
        events.merge(event, 1, Integer::sum);
    }

    private String describe() {
        return "seed " + SEED + ", " + deaths.size() + " dead logs " + deaths + ", " + history.acknowledged()
                + " acknowledged renewals, " + nodes.network().installedSnapshots() + " installed snapshots, " + events
                + ", " + nodes.network().injected() + "\n" + nodes.describe();
    }
}
