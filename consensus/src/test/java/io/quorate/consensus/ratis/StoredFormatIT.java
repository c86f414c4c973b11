package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.ratis.RatisNodes.NODES;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the latest snapshot, whether taken locally or received from the leader, locks out older agents that could
 * not interpret the Raft log.
 */
@Tag("upgrade")
class StoredFormatIT {
    private static final int LATEST = ClusterState.FORMAT_VERSION;

    @TempDir
    static Path root;

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    @Test
    void the_stored_format_never_decreases_even_if_the_leader_sends_an_older_format() throws Exception {
        try (RatisNodes nodes = new RatisNodes(root, RatisNodes.SOON_PURGED)) {
            nodes.startAll(NODES);
            nodes.awaitEqualStates(nodes.apply(new ClusterCommand.FoundCluster(
                    "orders", List.of(data(NODE_A), data(NODE_B), data(NODE_C)), ClusterSettings.DEFAULT)));
            NodeId node = nodes.other(nodes.awaitLeader());
            assertThat(nodes.log(node).format()).isEqualTo(ClusterState.FIRST_FORMAT_VERSION);

            nodes.log(node).storeInFormat(LATEST);
            await().atMost(TIMEOUT).until(() -> nodes.log(node).format() == LATEST);
            assertThat(latestSnapshot(nodes, node).requiredFormat()).isEqualTo(LATEST);
            assertThat(new RaftDirectory(
                                    nodes.settings(node).directory(),
                                    nodes.settings(node).cluster(),
                                    "")
                            .storedFormat())
                    .isEqualTo(LATEST);
            long before = latestSnapshot(nodes, node).applied().index();

            nodes.stop(node);
            nodes.writeBeyondSnapshots();
            nodes.start(node);
            assertThat(nodes.log(node).format()).isEqualTo(LATEST);
            nodes.awaitEqualStates(nodes.apply(new ClusterCommand.Observe()));

            SnapshotFile.Content sent = latestSnapshot(nodes, node);
            assertThat(sent.applied().index()).isGreaterThan(before);
            assertThat(sent.requiredFormat()).isEqualTo(LATEST);
            assertThat(sent.applied().state().formatVersion()).isEqualTo(ClusterState.FIRST_FORMAT_VERSION);
        }
    }

    @Test
    void once_the_cluster_uses_a_later_format_every_node_stores_in_it_at_once() throws Exception {
        try (RatisNodes nodes = new RatisNodes(root, RatisNodes.TUNING).startAll(NODES)) {
            nodes.apply(new ClusterCommand.FoundCluster(
                    "orders", List.of(data(NODE_A), data(NODE_B), data(NODE_C)), ClusterSettings.DEFAULT));

            nodes.awaitEqualStates(nodes.apply(new ClusterCommand.UseFormat(LATEST)));

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(nodes.all())
                            .allMatch(node -> nodes.log(node).format() == LATEST));
        }
    }

    @Test
    void a_format_that_the_leader_does_not_know_never_gets_into_the_log() throws Exception {
        try (RatisNodes nodes = RatisNodes.bootstrapped(root, RatisNodes.TUNING)) {
            NodeId leader = nodes.awaitLeader();

            ProposalOutcome outcome = nodes.propose(leader, new ClusterCommand.UseFormat(LATEST + 1));

            assertThat(outcome).isNotInstanceOf(ProposalOutcome.Applied.class);
            assertThat(outcome.toString()).contains("supports only 1 to " + LATEST);
            nodes.awaitEqualStates(nodes.apply(RatisNodes.RENEWAL));
        }
    }

    private static SnapshotFile.Content latestSnapshot(RatisNodes nodes, NodeId node) throws IOException {
        try (Stream<Path> files = Files.walk(nodes.settings(node).directory())) {
            Path latest = files.filter(file -> file.getFileName().toString().matches("snapshot\\.\\d+_\\d+"))
                    .max(Comparator.comparingLong(StoredFormatIT::index))
                    .orElseThrow();
            return SnapshotFile.read(latest);
        }
    }

    private static long index(Path snapshot) {
        String name = snapshot.getFileName().toString();
        return Long.parseLong(name.substring(name.indexOf('_') + 1));
    }
}
