package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.ratis.RatisNodes.DEADLINE;
import static io.quorate.consensus.ratis.RatisNodes.NODES;
import static io.quorate.consensus.ratis.RatisNodes.RENEWAL;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Raft storage on disk: its size stays bounded, and torn, corrupt or missing files are handled. */
@Tag("damage")
class RatisStorageIT {
    private static final int SNAPSHOT_THRESHOLD = 200;
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int IN_FLIGHT = 100;

    @TempDir
    static Path root;

    private RatisNodes nodes;

    @BeforeEach
    void startNodes() throws LogStartException {
        nodes = RatisNodes.bootstrapped(
                root,
                RatisNodes.TUNING
                        .withLogBounds(SNAPSHOT_THRESHOLD, SEGMENT_BYTES)
                        .withIdleWriteInterval(Duration.ofSeconds(1)));
    }

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    @AfterEach
    void stopNodes() {
        nodes.close();
    }

    @Test
    void the_directory_stays_bounded_and_a_node_that_missed_purged_entries_gets_a_snapshot() throws Exception {
        NodeId absent = nodes.other(nodes.awaitLeader());
        nodes.stop(absent);
        long lastSeen = lastSnapshot(absent);

        renew(6000);

        NodeId present = nodes.awaitLeader();
        assertThat(bytesIn(nodes.settings(present).directory()))
                .as("6000 renewals take about 1.2 MB of log")
                .isLessThan(6L * SEGMENT_BYTES);
        nodes.start(absent);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
        assertThat(lastSnapshot(absent)).isGreaterThan(lastSeen);
        assertThat(nodes.log(absent).health()).isEqualTo(new LogHealth.Healthy());

        AppliedState before = nodes.log(absent).applied();
        nodes.stopAll();
        for (NodeId node : NODES) {
            nodes.start(node);
        }
        nodes.awaitLeader();
        nodes.awaitEqualStates(before.index());
        // The index may have grown, because the idle leader of this test writes an empty entry every second.
        assertThat(nodes.log(absent).applied().state()).isEqualTo(before.state());
    }

    @Test
    void all_nodes_start_after_their_last_entries_were_torn() throws Exception {
        long applied = nodes.apply(RENEWAL);
        nodes.awaitEqualStates(nodes.apply(new ClusterCommand.Observe()));
        nodes.stopAll();
        RatisNodes.awaitClosed();

        for (NodeId torn : NODES) {
            appendTornEntry(openSegment(torn));
            nodes.start(torn);
        }

        nodes.awaitEqualStates(applied);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void a_log_that_ends_before_its_own_snapshot_continues_after_the_snapshot() throws Exception {
        NodeId torn = nodes.other(nodes.awaitLeader());
        // An election adds an entry that the marker protects, so the snapshot must come after the last one.
        do {
            renew(SNAPSHOT_THRESHOLD);
            nodes.awaitEqualStates(nodes.apply(RENEWAL));
        } while (LogMarker.read(nodes.settings(torn).marker()).orElseThrow().index() > lastSnapshot(torn));
        nodes.stop(torn);
        assertThat(lastSnapshot(torn)).isGreaterThan(SNAPSHOT_THRESHOLD / 2);

        try (RandomAccessFile segment = new RandomAccessFile(openSegment(torn).toFile(), "rw")) {
            segment.setLength(1000);
        }
        nodes.start(torn);

        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void a_log_with_a_flipped_byte_is_refused_with_a_reason_and_leaves_no_thread() throws Exception {
        NodeId damaged = nodes.other(nodes.awaitLeader());
        nodes.stop(damaged);
        flipByte(openSegment(damaged), 40);

        assertThatThrownBy(() -> nodes.start(damaged))
                .isInstanceOf(LogStartException.class)
                .hasMessageContaining(nodes.settings(damaged).directory().toString());
        awaitNoThreadOf(damaged);
        nodes.apply(RENEWAL);
    }

    @Test
    void a_wiped_directory_is_detected_before_the_node_starts() throws Exception {
        NodeId wiped = nodes.other(nodes.awaitLeader());
        Path directory = nodes.settings(wiped).directory();
        assertThat(RaftDirectory.isEmpty(directory)).isFalse();
        nodes.stop(wiped);
        assertThat(RaftDirectory.isEmpty(directory)).isFalse();

        delete(directory);

        assertThat(RaftDirectory.isEmpty(directory)).isTrue();
    }

    @Test
    void a_node_skips_to_a_later_term_after_a_power_loss() throws Exception {
        NodeId lost = nodes.other(nodes.awaitLeader());
        nodes.stop(lost);
        Path group = nodes.settings(lost).raftDirectory().groupDirectory();
        assertThat(group.resolve("in_use.lock"))
                .as("lock file after a clean shutdown")
                .doesNotExist();
        RatisNodes.awaitClosed();
        Files.writeString(group.resolve("last-run"), "another boot");
        Files.write(group.resolve("in_use.lock"), new byte[0]);

        nodes.start(lost);

        nodes.awaitEqualStates(nodes.apply(RENEWAL));
        assertThat(nodes.log(lost).leadership().term()).isGreaterThan(1000);
    }

    @Test
    void a_cluster_starts_from_initialized_directories() throws Exception {
        nodes.stopAll();
        RatisNodes.awaitClosed();
        for (NodeId node : NODES) {
            RaftDirectory directory = nodes.settings(node).raftDirectory();
            delete(directory.path());
            Files.delete(nodes.settings(node).marker());
            directory.initialize();
        }

        for (NodeId node : NODES) {
            nodes.start(node);
        }

        nodes.awaitLeader();
        nodes.awaitEqualStates(nodes.apply(RatisNodes.BOOTSTRAP));
    }

    @Test
    void a_port_in_use_is_reported_and_leaves_no_thread_or_lock() throws Exception {
        NodeId late = nodes.other(nodes.awaitLeader());
        NodeId holder = nodes.other(late);
        RatisSettings own = nodes.settings(late);
        nodes.stop(late);
        RatisSettings taken = RatisSettings.of(
                own.cluster(),
                late,
                1,
                own.directory(),
                "127.0.0.1",
                nodes.settings(holder).listenPort(),
                own.voters());

        assertThatThrownBy(() -> RatisClusterLog.open(taken))
                .isInstanceOf(LogStartException.class)
                .hasMessageContaining("127.0.0.1:" + taken.listenPort())
                .hasMessageContaining("in use");

        awaitNoThreadOf(late);
        nodes.start(late);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void the_same_directory_cannot_be_used_twice() {
        RatisSettings settings = nodes.settings(NODE_A);

        assertThatThrownBy(() -> RatisClusterLog.open(settings))
                .isInstanceOf(LogStartException.class)
                .hasMessageContaining("lock");
        nodes.apply(RENEWAL);
    }

    /** Renews the lease repeatedly, with many proposals in flight so that they share disk flushes. */
    private void renew(int times) throws Exception {
        NodeId leader = nodes.awaitLeader();
        Queue<CompletableFuture<ProposalOutcome>> inFlight = new ArrayDeque<>();
        for (int number = 0; number < times; number++) {
            inFlight.add(nodes.log(leader).propose(RENEWAL, DEADLINE.multipliedBy(4)));
            if (inFlight.size() == IN_FLIGHT) {
                inFlight.remove().get(4 * DEADLINE.toSeconds() + 5, TimeUnit.SECONDS);
            }
        }
        for (CompletableFuture<ProposalOutcome> renewal : inFlight) {
            renewal.get(4 * DEADLINE.toSeconds() + 5, TimeUnit.SECONDS);
        }
    }

    private Path files(NodeId node, String folder) {
        return nodes.settings(node).raftDirectory().groupDirectory().resolve(folder);
    }

    private Path openSegment(NodeId node) throws IOException {
        try (Stream<Path> files = Files.list(files(node, "current"))) {
            return files.filter(file -> String.valueOf(file.getFileName()).startsWith("log_inprogress_"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private long lastSnapshot(NodeId node) throws IOException {
        try (Stream<Path> files = Files.list(files(node, "sm"))) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches("snapshot\\.\\d+_\\d+"))
                    .mapToLong(name -> Long.parseLong(name.substring(name.indexOf('_') + 1)))
                    .max()
                    .orElse(-1);
        }
    }

    /** Appends the start of an entry of 40 bytes. The file is preallocated, so a torn entry ends with zeros. */
    private static void appendTornEntry(Path segment) throws IOException {
        Files.write(segment, Arrays.copyOf(new byte[] {40, 8, 1, 16}, 4096), StandardOpenOption.APPEND);
    }

    private static void flipByte(Path segment, int position) throws IOException {
        byte[] content = Files.readAllBytes(segment);
        content[position] ^= 1;
        Files.write(segment, content);
    }

    private static long bytesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(RatisStorageIT::size)
                    .sum();
        }
    }

    /** Returns the file's size, or 0 if Ratis has just purged it. */
    private static long size(Path file) {
        try {
            return Files.size(file);
        } catch (NoSuchFileException e) {
            return 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Waits until the node has no thread left that would keep the process alive. */
    private static void awaitNoThreadOf(NodeId node) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .filteredOn(thread -> !thread.isDaemon())
                        .extracting(Thread::getName)
                        .noneMatch(name -> name.startsWith(node.name() + ".")));
    }
}
