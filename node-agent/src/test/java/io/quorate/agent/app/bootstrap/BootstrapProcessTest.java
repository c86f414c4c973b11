package io.quorate.agent.app.bootstrap;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the bootstrap over real gRPC on loopback, with three nodes that have their own directories and are started,
 * wiped and restarted.
 */
@Tag("lengthy")
class BootstrapProcessTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(40);
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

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
    void three_new_nodes_bootstrap_one_cluster_and_restart_without_probing() throws Exception {
        Future<BootstrapResult> a = nodes.start("node-a", true, LONG_TIMEOUT);
        Future<BootstrapResult> b = nodes.start("node-b", true, LONG_TIMEOUT);
        Future<BootstrapResult> c = nodes.start("node-c", true, LONG_TIMEOUT);

        assertThat(nodes.isNewlyBootstrapped(a)).isTrue();
        assertThat(nodes.isNewlyBootstrapped(b)).isTrue();
        assertThat(nodes.isNewlyBootstrapped(c)).isTrue();
        assertThat(nodes.marker("node-a").voterTokens())
                .hasSize(3)
                .isEqualTo(nodes.marker("node-b").voterTokens())
                .isEqualTo(nodes.marker("node-c").voterTokens());

        nodes.stopAnswering();
        nodes.runLog("node-a");
        assertThat(nodes.isNewlyBootstrapped(nodes.start("node-a", false, SHORT_TIMEOUT)))
                .isFalse();
        assertThat(nodes.isNewlyBootstrapped(nodes.start("node-a", true, SHORT_TIMEOUT)))
                .isFalse();
    }

    @Test
    void node_killed_during_the_bootstrap_returns_to_the_same_cluster() throws Exception {
        Future<BootstrapResult> a = nodes.start("node-a", true, LONG_TIMEOUT);
        Future<BootstrapResult> b = nodes.start("node-b", true, LONG_TIMEOUT);
        nodes.crashDuringBootstrap("node-c");
        assertThat(List.of(a, b)).as("no Raft log starts without node-c").noneMatch(Future::isDone);

        assertThat(nodes.isNewlyBootstrapped(nodes.start("node-c", true, LONG_TIMEOUT)))
                .isTrue();

        assertThat(nodes.isNewlyBootstrapped(a)).isTrue();
        assertThat(nodes.isNewlyBootstrapped(b)).isTrue();
        assertThat(nodes.marker("node-c").voterTokens())
                .isEqualTo(nodes.marker("node-a").voterTokens());
    }

    @Test
    void a_node_that_does_not_come_back_holds_the_others_up_for_a_while_only() throws Exception {
        nodes.waitForLaggards(Duration.ofMillis(300));
        Future<BootstrapResult> a = nodes.start("node-a", true, LONG_TIMEOUT);
        Future<BootstrapResult> b = nodes.start("node-b", true, LONG_TIMEOUT);
        nodes.crashDuringBootstrap("node-c");

        assertThat(nodes.isNewlyBootstrapped(a)).isTrue();
        assertThat(nodes.isNewlyBootstrapped(b)).isTrue();
    }

    /** The interruption happens before the marker is written, with a complete or an incomplete Raft directory. */
    @ParameterizedTest
    @ValueSource(strings = {"", "beginning/current/raft-meta.tmp", "begun"})
    void bootstrap_interrupted_before_the_marker_continues(String leftover) throws Exception {
        nodes.refused(nodes.start("node-a", true, SHORT_TIMEOUT));
        Path raft = nodes.config("node-a").directories().raft();
        if (leftover.equals("begun")) {
            new RaftDirectory(raft, "demo", "").initialize();
        } else if (!leftover.isEmpty()) {
            Files.createDirectories(raft.resolve(leftover).getParent());
            Files.createFile(raft.resolve(leftover));
        }

        nodes.bootstrapAll();

        assertThat(nodes.marker("node-a").voterTokens()).hasSize(3);
        assertThat(RaftDirectory.isEmpty(raft)).isFalse();
    }

    /** The node has voted, and would vote a second time. */
    @Test
    void node_with_a_renamed_raft_log_is_refused_and_creates_no_new_one() throws Exception {
        nodes.bootstrapAll();
        nodes.stopAnswering();
        Path raft = nodes.config("node-a").directories().raft();
        Path group = onlyEntry(raft);
        Files.move(group, group.resolveSibling("renamed"));

        assertThat(nodes.refused(nodes.start("node-a", false, SHORT_TIMEOUT)).message())
                .contains("has no Raft log of this cluster");
        assertThat(group).doesNotExist();
    }

    /** Otherwise it would be impossible to determine later whether the node had lost its Raft log. */
    @Test
    void marker_is_not_written_before_the_raft_directory_exists() throws Exception {
        RaftDirectory log =
                new RaftDirectory(nodes.config("node-a").directories().raft(), "demo", "");
        log.initialize();
        Path group = onlyEntry(log.path());
        Path lost = Files.createDirectories(group.resolve("lost+found"));
        Files.delete(group.resolve("last-run"));
        Files.delete(group.resolve("current/raft-meta"));
        Files.createFile(lost.resolve("#1"));

        Future<BootstrapResult> a = nodes.start("node-a", true, LONG_TIMEOUT);
        List<Future<BootstrapResult>> others =
                List.of(nodes.start("node-b", true, LONG_TIMEOUT), nodes.start("node-c", true, LONG_TIMEOUT));

        BootstrapResult.Refused refused = nodes.refused(a);
        assertThat(others).as("they wait for node-a").noneMatch(Future::isDone);
        assertThat(refused.exit()).isEqualTo(AgentExit.PRECONDITION);
        assertThat(refused.message())
                .startsWith("could not create Raft directory")
                .contains("lost+found");
        assertThat(nodes.hasMarker("node-a")).isFalse();
    }

    private static Path onlyEntry(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.findFirst().orElseThrow();
        }
    }

    /** All agents were killed right after one or two of them had bootstrapped. */
    @Test
    void bootstrapped_node_waits_for_the_others_again_after_a_restart() throws Exception {
        nodes.waitForLaggards(Duration.ofMillis(300));
        Future<BootstrapResult> a = nodes.start("node-a", true, LONG_TIMEOUT);
        Future<BootstrapResult> b = nodes.start("node-b", true, LONG_TIMEOUT);
        nodes.crashDuringBootstrap("node-c");
        assertThat(nodes.isNewlyBootstrapped(a) && nodes.isNewlyBootstrapped(b)).isTrue();
        nodes.stopAnswering();
        nodes.waitForLaggards(LONG_TIMEOUT);

        Future<BootstrapResult> again = nodes.start("node-a", false, LONG_TIMEOUT);
        Future<BootstrapResult> other = nodes.start("node-b", false, LONG_TIMEOUT);
        assertThat(nodes.isNewlyBootstrapped(nodes.start("node-c", true, LONG_TIMEOUT)))
                .isTrue();

        assertThat(nodes.isNewlyBootstrapped(again)).isFalse();
        assertThat(nodes.isNewlyBootstrapped(other)).isFalse();
    }

    @Test
    void first_bootstrapped_node_may_be_killed_before_the_others_notice() throws Exception {
        nodes.bootstrapAll();
        nodes.removeMarkerButKeepToken("node-b");
        nodes.removeMarkerButKeepToken("node-c");
        nodes.stopAnswering();

        Future<BootstrapResult> a = nodes.start("node-a", false, LONG_TIMEOUT);
        Future<BootstrapResult> b = nodes.start("node-b", true, LONG_TIMEOUT);
        Future<BootstrapResult> c = nodes.start("node-c", true, LONG_TIMEOUT);

        assertThat(nodes.isNewlyBootstrapped(b)).isTrue();
        assertThat(nodes.isNewlyBootstrapped(c)).isTrue();
        assertThat(nodes.isNewlyBootstrapped(a)).isFalse();
        assertThat(nodes.marker("node-b").voterTokens())
                .isEqualTo(nodes.marker("node-a").voterTokens());
    }

    @Test
    void slower_node_completes_the_bootstrap_of_the_others() throws Exception {
        nodes.bootstrapAll();
        // Simulate a node that was killed after it had answered the others, but before it received their answers.
        nodes.removeMarkerButKeepToken("node-c");
        nodes.runReporting("node-a", Participation.PARTICIPATION_NEVER);

        assertThat(nodes.isNewlyBootstrapped(nodes.start("node-c", true, LONG_TIMEOUT)))
                .isTrue();
        assertThat(nodes.marker("node-c").voterTokens())
                .isEqualTo(nodes.marker("node-a").voterTokens());
    }

    @Test
    void a_machine_that_is_restored_to_the_moment_before_its_first_start_takes_no_part_again() throws Exception {
        nodes.bootstrapAll();
        nodes.removeMarkerButKeepToken("node-c");

        assertThat(nodes.refused(nodes.start("node-c", true, Duration.ofSeconds(5)))
                        .message())
                .as("the other nodes have bootstrapped, but know nothing from the Raft log yet")
                .contains("cannot determine yet whether node-c has already taken part");
        nodes.runReporting("node-a", Participation.PARTICIPATION_POSSIBLE);

        BootstrapResult.Refused refused = nodes.refused(nodes.start("node-c", true, LONG_TIMEOUT));
        assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
        assertThat(refused.message()).contains("node-c may have voted", "'clusterctl member replace node-c'");
        assertThat(nodes.hasMarker("node-c")).isFalse();
    }

    /** Covers one join token used on two machines, and one machine that was cloned before its first start. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void no_bootstrap_while_two_machines_claim_the_same_node(boolean isCopy) throws Exception {
        if (isCopy) {
            nodes.refused(nodes.start("node-b", true, SHORT_TIMEOUT));
            nodes.copyTokenToTwin("node-b");
        }
        Future<BootstrapResult> twin = nodes.startTwin("node-b", Duration.ofSeconds(10));
        Future<BootstrapResult> a = nodes.start("node-a", true, LONG_TIMEOUT);
        Future<BootstrapResult> c = nodes.start("node-c", true, LONG_TIMEOUT);
        // Otherwise the three nodes might finish before any of them has seen the duplicate.
        nodes.awaitClaimSeen("node-b", List.of("node-a", "node-c"));
        Future<BootstrapResult> b = nodes.start("node-b", true, LONG_TIMEOUT);

        assertThat(nodes.refused(twin).message())
                .contains("2 agents are waiting to become node node-b, at 127.0.0.1 and 127.0.0.1: stop all but one");
        assertThat(List.of(a, b, c)).noneMatch(Future::isDone);
        assertThat(nodes.hasTwinsMarker("node-b")).isFalse();

        for (Future<BootstrapResult> node : List.of(a, b, c)) {
            assertThat(nodes.isNewlyBootstrapped(node)).isTrue();
        }
    }

    @Test
    void one_node_alone_gives_up_and_names_who_did_not_answer() throws Exception {
        BootstrapResult.Refused refused = nodes.refused(nodes.start("node-a", true, SHORT_TIMEOUT));

        assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
        assertThat(refused.message()).contains("node-b=").contains("node-c=");
        assertThat(nodes.hasMarker("node-a")).isFalse();
    }

    @Test
    void two_wiped_disks_refuse_while_the_third_node_answers() throws Exception {
        nodes.bootstrapAll();
        nodes.wipe("node-b");
        nodes.wipe("node-c");

        Future<BootstrapResult> b = nodes.start("node-b", true, LONG_TIMEOUT);
        Future<BootstrapResult> c = nodes.start("node-c", true, LONG_TIMEOUT);

        for (BootstrapResult.Refused refused : List.of(nodes.refused(b), nodes.refused(c))) {
            assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
            assertThat(refused.message())
                    .contains("node-a is already initialised")
                    .contains(BootstrapRules.SECOND_CLUSTER_NOTE);
        }
        assertThat(nodes.hasMarker("node-b")).isFalse();
        assertThat(nodes.hasMarker("node-c")).isFalse();
    }

    @Test
    void two_wiped_disks_wait_and_then_refuse_while_the_third_node_is_down() throws Exception {
        nodes.bootstrapAll();
        nodes.stopAnswering();
        nodes.wipe("node-b");
        nodes.wipe("node-c");

        Future<BootstrapResult> b = nodes.start("node-b", true, SHORT_TIMEOUT);
        Future<BootstrapResult> c = nodes.start("node-c", true, SHORT_TIMEOUT);

        assertThat(nodes.refused(b).message()).contains("node-a=");
        assertThat(nodes.refused(c).message()).contains("node-a=");
        assertThat(nodes.hasMarker("node-b")).isFalse();
        assertThat(nodes.hasMarker("node-c")).isFalse();
    }

    @Test
    void two_waiting_wiped_disks_refuse_as_soon_as_the_third_node_is_back() throws Exception {
        nodes.bootstrapAll();
        nodes.stopAnswering();
        nodes.wipe("node-b");
        nodes.wipe("node-c");
        Future<BootstrapResult> b = nodes.start("node-b", true, LONG_TIMEOUT);
        Future<BootstrapResult> c = nodes.start("node-c", true, LONG_TIMEOUT);

        nodes.answerAsRunning("node-a");

        assertThat(nodes.refused(b).message()).contains("node-a is already initialised");
        assertThat(nodes.refused(c).message()).contains("node-a is already initialised");
    }

    @Test
    void node_wiped_during_the_bootstrap_refuses_to_start() throws Exception {
        nodes.bootstrapAll();
        nodes.wipe("node-b");

        assertThat(nodes.refused(nodes.start("node-b", true, LONG_TIMEOUT)).message())
                .contains("by a bootstrap that did not include this node");
        assertThat(nodes.refused(nodes.start("node-b", false, LONG_TIMEOUT)).message())
                .contains("never been initialised");
    }

    @Test
    void a_lost_log_is_refused_whatever_the_command_line_says() throws Exception {
        nodes.bootstrapAll();
        nodes.stopAnswering();
        nodes.loseLog("node-a");

        for (boolean bootstrap : List.of(true, false)) {
            BootstrapResult.Refused refused = nodes.refused(nodes.start("node-a", bootstrap, LONG_TIMEOUT));
            assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
            assertThat(refused.message()).contains("the log is lost");
        }
    }

    @Test
    void a_marker_removed_by_hand_does_not_make_a_node_new_again() throws Exception {
        nodes.bootstrapAll();
        nodes.removeMarker("node-b");

        assertThat(nodes.refused(nodes.start("node-b", true, LONG_TIMEOUT)).message())
                .contains("by a bootstrap that did not include this node");
    }

    @Test
    void bootstrap_token_survives_a_restart_of_the_agent() throws Exception {
        nodes.refused(nodes.start("node-a", true, SHORT_TIMEOUT));
        BootstrapRecord first = nodes.files("node-a").readToken().orElseThrow();

        nodes.refused(nodes.start("node-a", true, SHORT_TIMEOUT));

        assertThat(nodes.files("node-a").readToken()).contains(first);
        assertThat(first.node()).isEqualTo(new NodeId("node-a"));
    }

    @Test
    void a_damaged_marker_is_refused() throws Exception {
        nodes.bootstrapAll();
        Files.writeString(nodes.files("node-a").marker(), "");

        BootstrapResult.Refused refused = nodes.refused(nodes.start("node-a", true, LONG_TIMEOUT));

        assertThat(refused.exit()).isEqualTo(AgentExit.PRECONDITION);
        assertThat(refused.message()).contains("initialised is corrupt");
    }

    @Test
    void a_busy_api_address_is_named() throws Exception {
        try (ServerSocket taken = new ServerSocket(nodes.apiPort("node-a"), 1, InetAddress.getLoopbackAddress())) {
            BootstrapResult.Refused refused = nodes.refused(nodes.start("node-a", true, SHORT_TIMEOUT));

            assertThat(refused.exit()).isEqualTo(AgentExit.PRECONDITION);
            assertThat(refused.message()).contains("listen.api: could not listen on 127.0.0.1:" + taken.getLocalPort());
        }
    }
}
