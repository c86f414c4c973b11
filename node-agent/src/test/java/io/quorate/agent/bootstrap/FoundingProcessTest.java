package io.quorate.agent.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.config.AgentExit;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ratis.RaftDirectory;
import io.quorate.proto.v1.Participation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the bootstrap over real gRPC on loopback, with three nodes that have their own directories and are started,
 * wiped and restarted.
 */
class FoundingProcessTest {
    private static final Duration PATIENT = Duration.ofSeconds(40);
    private static final Duration IMPATIENT = Duration.ofSeconds(1);

    @TempDir
    Path root;

    private ThreeNodes nodes = new ThreeNodes(root());

    private static Path root() {
        return Path.of("/");
    }

    @BeforeEach
    void threeNodes() {
        nodes = new ThreeNodes(root);
    }

    @AfterEach
    void stop() throws InterruptedException {
        nodes.close();
    }

    @Test
    void three_new_nodes_found_one_cluster_and_start_again_without_asking() throws Exception {
        Future<FoundingResult> a = nodes.start("node-a", true, PATIENT);
        Future<FoundingResult> b = nodes.start("node-b", true, PATIENT);
        Future<FoundingResult> c = nodes.start("node-c", true, PATIENT);

        assertThat(nodes.isFoundedNow(a)).isTrue();
        assertThat(nodes.isFoundedNow(b)).isTrue();
        assertThat(nodes.isFoundedNow(c)).isTrue();
        assertThat(nodes.marker("node-a").foundedWith())
                .hasSize(3)
                .isEqualTo(nodes.marker("node-b").foundedWith())
                .isEqualTo(nodes.marker("node-c").foundedWith());

        nodes.stopAnswering();
        nodes.runLog("node-a");
        assertThat(nodes.isFoundedNow(nodes.start("node-a", false, IMPATIENT))).isFalse();
        assertThat(nodes.isFoundedNow(nodes.start("node-a", true, IMPATIENT))).isFalse();
    }

    @Test
    void a_node_that_is_ended_while_the_others_found_comes_back_to_the_same_cluster() throws Exception {
        Future<FoundingResult> a = nodes.start("node-a", true, PATIENT);
        Future<FoundingResult> b = nodes.start("node-b", true, PATIENT);
        nodes.vanishInTheFounding("node-c");
        assertThat(List.of(a, b)).as("no Raft log starts without node-c").noneMatch(Future::isDone);

        assertThat(nodes.isFoundedNow(nodes.start("node-c", true, PATIENT))).isTrue();

        assertThat(nodes.isFoundedNow(a)).isTrue();
        assertThat(nodes.isFoundedNow(b)).isTrue();
        assertThat(nodes.marker("node-c").foundedWith())
                .isEqualTo(nodes.marker("node-a").foundedWith());
    }

    @Test
    void a_node_that_does_not_come_back_holds_the_others_up_for_a_while_only() throws Exception {
        nodes.waitForLaggards(Duration.ofMillis(300));
        Future<FoundingResult> a = nodes.start("node-a", true, PATIENT);
        Future<FoundingResult> b = nodes.start("node-b", true, PATIENT);
        nodes.vanishInTheFounding("node-c");

        assertThat(nodes.isFoundedNow(a)).isTrue();
        assertThat(nodes.isFoundedNow(b)).isTrue();
    }

    /** The interruption happens before the marker is written, with a complete or an incomplete Raft directory. */
    @ParameterizedTest
    @ValueSource(strings = {"", "beginning/current/raft-meta.tmp", "begun"})
    void a_founding_that_was_broken_off_before_the_marker_goes_on(String left) throws Exception {
        nodes.refused(nodes.start("node-a", true, IMPATIENT));
        Path raft = nodes.config("node-a").directories().raft();
        if (left.equals("begun")) {
            new RaftDirectory(raft, "demo", "").begin();
        } else if (!left.isEmpty()) {
            Files.createDirectories(raft.resolve(left).getParent());
            Files.createFile(raft.resolve(left));
        }

        nodes.foundAll();

        assertThat(nodes.marker("node-a").foundedWith()).hasSize(3);
        assertThat(RaftDirectory.isEmpty(raft)).isFalse();
    }

    /** The node has voted, and would vote a second time. */
    @Test
    void a_node_whose_log_was_renamed_in_place_is_refused_and_begins_no_other() throws Exception {
        nodes.foundAll();
        nodes.stopAnswering();
        Path raft = nodes.config("node-a").directories().raft();
        Path group = onlyEntry(raft);
        Files.move(group, group.resolveSibling("renamed"));

        assertThat(nodes.refused(nodes.start("node-a", false, IMPATIENT)).message())
                .contains("has no log of this cluster's");
        assertThat(group).doesNotExist();
    }

    /** Otherwise it would be impossible to determine later whether the node had lost its Raft log. */
    @Test
    void no_marker_is_written_before_the_directory_of_the_log_is_there() throws Exception {
        RaftDirectory log =
                new RaftDirectory(nodes.config("node-a").directories().raft(), "demo", "");
        log.begin();
        Path group = onlyEntry(log.path());
        Path lost = Files.createDirectories(group.resolve("lost+found"));
        Files.delete(group.resolve("last-run"));
        Files.delete(group.resolve("current/raft-meta"));
        Files.createFile(lost.resolve("#1"));

        Future<FoundingResult> a = nodes.start("node-a", true, PATIENT);
        List<Future<FoundingResult>> others =
                List.of(nodes.start("node-b", true, PATIENT), nodes.start("node-c", true, PATIENT));

        FoundingResult.Refused refused = nodes.refused(a);
        assertThat(others).as("they wait for node-a").noneMatch(Future::isDone);
        assertThat(refused.exit()).isEqualTo(AgentExit.PRECONDITION);
        assertThat(refused.message()).startsWith("Raft's directory").contains("lost+found");
        assertThat(nodes.hasMarker("node-a")).isFalse();
    }

    private static Path onlyEntry(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.findFirst().orElseThrow();
        }
    }

    /** All agents were killed right after one or two of them had bootstrapped. */
    @Test
    void a_node_that_has_founded_waits_again_after_a_restart() throws Exception {
        nodes.waitForLaggards(Duration.ofMillis(300));
        Future<FoundingResult> a = nodes.start("node-a", true, PATIENT);
        Future<FoundingResult> b = nodes.start("node-b", true, PATIENT);
        nodes.vanishInTheFounding("node-c");
        assertThat(nodes.isFoundedNow(a) && nodes.isFoundedNow(b)).isTrue();
        nodes.stopAnswering();
        nodes.waitForLaggards(PATIENT);

        Future<FoundingResult> again = nodes.start("node-a", false, PATIENT);
        Future<FoundingResult> other = nodes.start("node-b", false, PATIENT);
        assertThat(nodes.isFoundedNow(nodes.start("node-c", true, PATIENT))).isTrue();

        assertThat(nodes.isFoundedNow(again)).isFalse();
        assertThat(nodes.isFoundedNow(other)).isFalse();
    }

    @Test
    void the_first_one_that_founds_may_be_ended_before_anybody_has_heard_of_it() throws Exception {
        nodes.foundAll();
        nodes.forgetMarkerButKeepWord("node-b");
        nodes.forgetMarkerButKeepWord("node-c");
        nodes.stopAnswering();

        Future<FoundingResult> a = nodes.start("node-a", false, PATIENT);
        Future<FoundingResult> b = nodes.start("node-b", true, PATIENT);
        Future<FoundingResult> c = nodes.start("node-c", true, PATIENT);

        assertThat(nodes.isFoundedNow(b)).isTrue();
        assertThat(nodes.isFoundedNow(c)).isTrue();
        assertThat(nodes.isFoundedNow(a)).isFalse();
        assertThat(nodes.marker("node-b").foundedWith())
                .isEqualTo(nodes.marker("node-a").foundedWith());
    }

    @Test
    void a_slower_node_finishes_the_founding_of_the_others() throws Exception {
        nodes.foundAll();
        // Simulate a node that was killed after it had answered the others, but before it received their answers.
        nodes.forgetMarkerButKeepWord("node-c");
        nodes.runKnowing("node-a", Participation.PARTICIPATION_NEVER);

        assertThat(nodes.isFoundedNow(nodes.start("node-c", true, PATIENT))).isTrue();
        assertThat(nodes.marker("node-c").foundedWith())
                .isEqualTo(nodes.marker("node-a").foundedWith());
    }

    @Test
    void a_machine_that_is_restored_to_the_moment_before_its_first_start_takes_no_part_again() throws Exception {
        nodes.foundAll();
        nodes.forgetMarkerButKeepWord("node-c");

        assertThat(nodes.refused(nodes.start("node-c", true, IMPATIENT)).message())
                .as("the other nodes have bootstrapped, but know nothing from the Raft log yet")
                .contains("cannot tell yet whether node-c has taken part already");
        nodes.runKnowing("node-a", Participation.PARTICIPATION_POSSIBLE);

        FoundingResult.Refused refused = nodes.refused(nodes.start("node-c", true, PATIENT));
        assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
        assertThat(refused.message()).contains("node-c may have voted", "'clusterctl member replace node-c'");
        assertThat(nodes.hasMarker("node-c")).isFalse();
    }

    /** Covers one join token used on two machines, and one machine that was cloned before its first start. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void while_two_machines_wait_to_become_one_node_nothing_is_founded(boolean isCopy) throws Exception {
        if (isCopy) {
            nodes.refused(nodes.start("node-b", true, IMPATIENT));
            nodes.copyWordToTwin("node-b");
        }
        Future<FoundingResult> twin = nodes.startTwin("node-b", Duration.ofSeconds(10));
        Future<FoundingResult> a = nodes.start("node-a", true, PATIENT);
        Future<FoundingResult> c = nodes.start("node-c", true, PATIENT);
        // Otherwise the three nodes might finish before any of them has seen the duplicate.
        nodes.awaitMeeting("node-b", List.of("node-a", "node-c"));
        Future<FoundingResult> b = nodes.start("node-b", true, PATIENT);

        assertThat(nodes.refused(twin).message())
                .contains("2 agents wait to become node-b, at 127.0.0.1 and 127.0.0.1: end all but one");
        assertThat(List.of(a, b, c)).noneMatch(Future::isDone);
        assertThat(nodes.hasTwinsMarker("node-b")).isFalse();

        for (Future<FoundingResult> node : List.of(a, b, c)) {
            assertThat(nodes.isFoundedNow(node)).isTrue();
        }
    }

    @Test
    void one_node_alone_gives_up_and_names_who_did_not_answer() throws Exception {
        FoundingResult.Refused refused = nodes.refused(nodes.start("node-a", true, IMPATIENT));

        assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
        assertThat(refused.message()).contains("node-b=").contains("node-c=");
        assertThat(nodes.hasMarker("node-a")).isFalse();
    }

    @Test
    void two_wiped_disks_refuse_while_the_third_node_answers() throws Exception {
        nodes.foundAll();
        nodes.wipe("node-b");
        nodes.wipe("node-c");

        Future<FoundingResult> b = nodes.start("node-b", true, PATIENT);
        Future<FoundingResult> c = nodes.start("node-c", true, PATIENT);

        for (FoundingResult.Refused refused : List.of(nodes.refused(b), nodes.refused(c))) {
            assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
            assertThat(refused.message())
                    .contains("node-a has been initialised already")
                    .contains(Founding.NEVER_A_SECOND);
        }
        assertThat(nodes.hasMarker("node-b")).isFalse();
        assertThat(nodes.hasMarker("node-c")).isFalse();
    }

    @Test
    void two_wiped_disks_wait_and_then_refuse_while_the_third_node_is_down() throws Exception {
        nodes.foundAll();
        nodes.stopAnswering();
        nodes.wipe("node-b");
        nodes.wipe("node-c");

        Future<FoundingResult> b = nodes.start("node-b", true, IMPATIENT);
        Future<FoundingResult> c = nodes.start("node-c", true, IMPATIENT);

        assertThat(nodes.refused(b).message()).contains("node-a=");
        assertThat(nodes.refused(c).message()).contains("node-a=");
        assertThat(nodes.hasMarker("node-b")).isFalse();
        assertThat(nodes.hasMarker("node-c")).isFalse();
    }

    @Test
    void two_waiting_wiped_disks_refuse_as_soon_as_the_third_node_is_back() throws Exception {
        nodes.foundAll();
        nodes.stopAnswering();
        nodes.wipe("node-b");
        nodes.wipe("node-c");
        Future<FoundingResult> b = nodes.start("node-b", true, PATIENT);
        Future<FoundingResult> c = nodes.start("node-c", true, PATIENT);

        nodes.answerAsRunning("node-a");

        assertThat(nodes.refused(b).message()).contains("node-a has been initialised already");
        assertThat(nodes.refused(c).message()).contains("node-a has been initialised already");
    }

    @Test
    void a_node_wiped_between_the_founding_of_the_others_and_its_own_refuses() throws Exception {
        nodes.foundAll();
        nodes.wipe("node-b");

        assertThat(nodes.refused(nodes.start("node-b", true, PATIENT)).message())
                .contains("in a founding that this node had no part in");
        assertThat(nodes.refused(nodes.start("node-b", false, PATIENT)).message())
                .contains("never been initialised");
    }

    @Test
    void a_lost_log_is_refused_whatever_the_command_line_says() throws Exception {
        nodes.foundAll();
        nodes.stopAnswering();
        nodes.loseLog("node-a");

        for (boolean bootstrap : List.of(true, false)) {
            FoundingResult.Refused refused = nodes.refused(nodes.start("node-a", bootstrap, PATIENT));
            assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
            assertThat(refused.message()).contains("its log is lost");
        }
    }

    @Test
    void a_marker_removed_by_hand_does_not_make_a_node_new_again() throws Exception {
        nodes.foundAll();
        nodes.removeMarker("node-b");

        assertThat(nodes.refused(nodes.start("node-b", true, PATIENT)).message())
                .contains("in a founding that this node had no part in");
    }

    @Test
    void a_word_survives_a_restart_of_the_agent() throws Exception {
        nodes.refused(nodes.start("node-a", true, IMPATIENT));
        FoundingRecord first = nodes.files("node-a").readWord().orElseThrow();

        nodes.refused(nodes.start("node-a", true, IMPATIENT));

        assertThat(nodes.files("node-a").readWord()).contains(first);
        assertThat(first.node()).isEqualTo(new NodeId("node-a"));
    }

    @Test
    void a_damaged_marker_is_refused() throws Exception {
        nodes.foundAll();
        Files.writeString(nodes.files("node-a").marker(), "");

        FoundingResult.Refused refused = nodes.refused(nodes.start("node-a", true, PATIENT));

        assertThat(refused.exit()).isEqualTo(AgentExit.PRECONDITION);
        assertThat(refused.message()).contains("initialised was damaged");
    }

    @Test
    void a_busy_api_address_is_named() throws Exception {
        try (ServerSocket taken = new ServerSocket(nodes.apiPort("node-a"), 1, InetAddress.getLoopbackAddress())) {
            FoundingResult.Refused refused = nodes.refused(nodes.start("node-a", true, IMPATIENT));

            assertThat(refused.exit()).isEqualTo(AgentExit.PRECONDITION);
            assertThat(refused.message()).contains("listen.api: cannot listen on 127.0.0.1:" + taken.getLocalPort());
        }
    }
}
