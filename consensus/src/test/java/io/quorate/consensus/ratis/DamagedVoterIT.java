package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damages and reverts the files of real Raft logs. */
@Tag("damage")
class DamagedVoterIT {
    private final RatisNodes nodes;

    DamagedVoterIT(@TempDir Path root) throws LogStartException {
        nodes = RatisNodes.bootstrapped(root, RatisNodes.SOON_PURGED);
        nodes.awaitEqualStates(nodes.apply(new ClusterCommand.UseFormat(ClusterState.FORMAT_VERSION)));
    }

    @AfterEach
    void stopNodes() {
        nodes.close();
        RatisNodes.awaitClosed();
    }

    private enum Fault {
        MISSING,
        EMPTIED,
        HALVED,
        ZEROED,
        FLIPPED_BIT;

        void applyTo(Path file) throws IOException {
            byte[] content = Files.readAllBytes(file);
            switch (this) {
                case MISSING -> Files.delete(file);
                case EMPTIED -> Files.write(file, new byte[0]);
                case HALVED -> Files.write(file, Arrays.copyOf(content, content.length / 2));
                case ZEROED -> Files.write(file, new byte[content.length]);
                case FLIPPED_BIT -> {
                    content[content.length / 2] ^= 1;
                    Files.write(file, content);
                }
            }
        }
    }

    @ParameterizedTest(name = "purged: {0}")
    @ValueSource(booleans = {false, true})
    void after_any_fault_in_any_file_a_voter_has_every_command_or_needs_a_repair(boolean isPurged) throws Exception {
        if (isPurged) {
            nodes.writeBeyondSnapshots();
        }
        NodeId node = nodes.other(nodes.awaitLeader());
        // A new term closes a segment. The victim was the leader, so its state machine has written the marker.
        await().atMost(RatisNodes.TIMEOUT)
                .until(() -> nodes.log(nodes.awaitLeader())
                        .transferLeadership(node, RatisNodes.DEADLINE)
                        .get());
        nodes.awaitEqualStates(recordEvent(1));
        ClusterState expected = nodes.log(node).applied().state();
        RatisSettings settings = nodes.settings(node);
        Map<Path, byte[]> intact = stopAndCopy(node);
        List<String> repaired = new ArrayList<>();

        for (Path file : intact.keySet()) {
            for (Fault fault : Fault.values()) {
                String name = file.getFileName() + " " + fault;
                restore(node, intact);
                fault.applyTo(file);
                try {
                    StoredLogCheck.prepare(settings);
                } catch (LogStartException e) {
                    assertThat(e.needsRepair()).as(name + ": " + e).isTrue();
                    repaired.add(name);
                    continue;
                }
                assertThat(settings.raftDirectory().read().applied().state())
                        .as(name)
                        .isEqualTo(expected);
                nodes.isolate(node);
                nodes.start(node);
                assertThat(nodes.log(node).health()).as(name).isEqualTo(new LogHealth.Healthy());
                assertThat(nodes.log(node).voters()).as(name).hasValue(3);
                stopAndCopy(node);
            }
        }

        System.out.println(intact.size() * Fault.values().length + " cases, of which these need a repair: " + repaired);
        assertThat(repaired)
                .contains("raft-meta.conf FLIPPED_BIT", "raft-meta ZEROED")
                .noneMatch(name -> name.contains("marker") || name.contains("last-run"));
    }

    @Test
    void a_follower_whose_raft_directory_was_reverted_does_not_start() throws Exception {
        NodeId node = nodes.other(nodes.awaitLeader());
        Map<Path, byte[]> earlier = stopAndCopy(node);
        nodes.start(node);
        nodes.awaitEqualStates(recordEvent(1));
        stopAndCopy(node);
        earlier.remove(nodes.settings(node).marker());
        restore(node, earlier);

        assertThatThrownBy(() -> nodes.start(node)).hasMessageContaining("has acknowledged entry");
    }

    @Test
    void the_leader_shows_a_reverted_follower_what_it_has_forgotten() throws Exception {
        NodeId node = nodes.other(nodes.awaitLeader());
        Map<Path, byte[]> earlier = stopAndCopy(node);
        nodes.start(node);
        for (int i = 1; i <= 5; i++) {
            nodes.awaitEqualStates(recordEvent(i));
        }
        stopAndCopy(node);
        restore(node, earlier);

        nodes.start(node);

        assertDisqualified(node, LogCondition.DAMAGED);
    }

    @ParameterizedTest(name = "purged: {0}")
    @ValueSource(booleans = {false, true})
    void a_node_keeps_its_log_if_a_reverted_and_a_stale_voter_have_made_another_history(boolean isPurged)
            throws Exception {
        NodeId intact = nodes.awaitLeader();
        NodeId reverted = nodes.other(intact);
        NodeId stale = nodes.other(intact, reverted);
        Map<Path, byte[]> earlier = stopAndCopy(reverted);
        nodes.start(reverted);
        nodes.awaitEqualStates(nodes.apply(RatisNodes.RENEWAL));
        nodes.stop(stale);
        recordEvent(1);
        nodes.awaitEqualStates(nodes.apply(RatisNodes.RENEWAL));
        ClusterState kept = nodes.log(intact).applied().state();
        nodes.stop(intact);
        stopAndCopy(reverted);
        restore(reverted, earlier);
        // As after a reboot, the next term is one that the intact node has not used.
        Files.writeString(
                nodes.settings(reverted).raftDirectory().groupDirectory().resolve("current/raft-meta"),
                "term=1000\nvotedFor=\n");
        nodes.start(reverted);
        nodes.start(stale);
        recordEvent(2);
        if (isPurged) {
            nodes.writeBeyondSnapshots();
        }

        nodes.start(intact);

        assertDisqualified(intact, LogCondition.CONTRADICTED);
        assertThat(nodes.settings(intact).raftDirectory().read().applied().state())
                .isEqualTo(kept);
    }

    private void assertDisqualified(NodeId node, LogCondition condition) throws IOException {
        await().atMost(RatisNodes.TIMEOUT).until(() -> nodes.log(node).health() instanceof LogHealth.Dead);
        stopAndCopy(node);
        assertThat(LogMarker.read(nodes.settings(node).marker()).map(LogMarker::condition))
                .contains(condition);
        assertThatThrownBy(() -> nodes.start(node)).hasMessageContaining("needs a repair");
    }

    private long recordEvent(long time) {
        ClusterState state = nodes.log(nodes.awaitLeader()).applied().state();
        LoggedDecision event =
                new LoggedDecision(ClusterStates.NODE_A, state.lastEpoch(), "N01", "an event", List.of(), "", time);
        return nodes.apply(new ClusterCommand.RecordDecisions(state.decisions().count(), List.of(event)));
    }

    private Map<Path, byte[]> stopAndCopy(NodeId node) throws IOException {
        nodes.stop(node);
        RatisNodes.awaitClosed();
        Map<Path, byte[]> copy = new TreeMap<>();
        for (Path file : raftFiles(node)) {
            copy.put(file, Files.readAllBytes(file));
        }
        copy.put(
                nodes.settings(node).marker(),
                Files.readAllBytes(nodes.settings(node).marker()));
        return copy;
    }

    private void restore(NodeId node, Map<Path, byte[]> copy) throws IOException {
        for (Path file : raftFiles(node)) {
            Files.delete(file);
        }
        for (Map.Entry<Path, byte[]> file : copy.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }
    }

    private List<Path> raftFiles(NodeId node) throws IOException {
        try (Stream<Path> files = Files.walk(nodes.settings(node).directory())) {
            return files.filter(Files::isRegularFile).toList();
        }
    }
}
