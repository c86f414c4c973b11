package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentExit;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ratis.RaftDirectory;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.JoinReply;
import io.quorate.proto.v1.JoinRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a node does on its own disks when it joins a running cluster. */
class JoinPreparationTest {
    private static final Duration LIMIT = Duration.ofSeconds(5);

    @TempDir
    Path root;

    private ThreeNodes nodes = new ThreeNodes(Path.of("/"));

    @BeforeEach
    void threeNodes() {
        nodes = new ThreeNodes(root);
    }

    @AfterEach
    void stop() throws InterruptedException {
        nodes.close();
    }

    private JoinReply reply(int incarnation) {
        Member member = nodes.config("node-c").members().stream()
                .filter(each -> each.id().equals(new NodeId("node-c")))
                .findFirst()
                .orElseThrow()
                .withRaftIncarnation(incarnation);
        return JoinReply.newBuilder().setMember(MemberCodec.toProto(member)).build();
    }

    /** Runs a fake coordinator at the address of node-a that gives this response. */
    private void coordinate(Consumer<StreamObserver<JoinReply>> answer) throws Exception {
        nodes.run("node-a", new ClusterServiceGrpc.ClusterServiceImplBase() {
            @Override
            public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
                answer.accept(reply);
            }
        });
    }

    private void coordinate(JoinReply answer) throws Exception {
        coordinate(reply -> {
            reply.onNext(answer);
            reply.onCompleted();
        });
    }

    private BootstrapResult.Proceed start() throws Exception {
        return (BootstrapResult.Proceed) nodes.result(nodes.start("node-c", false, LIMIT));
    }

    @Test
    void a_machine_that_is_restored_to_the_moment_before_its_first_start_does_not_join_twice() throws Exception {
        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of());
        coordinate(reply -> reply.onError(Status.FAILED_PRECONDITION
                .withDescription("node-c has already joined: 'clusterctl member replace node-c'")
                .asRuntimeException()));

        BootstrapResult.Refused refused = nodes.refused(nodes.start("node-c", false, LIMIT));

        assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
        assertThat(refused.message()).contains("'clusterctl member replace node-c'");
        assertThat(nodes.hasMarker("node-c")).isFalse();
    }

    @Test
    void machine_whose_member_was_added_again_since_does_not_join() throws Exception {
        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of());
        coordinate(reply(3));

        assertThat(nodes.refused(nodes.start("node-c", false, LIMIT)).message())
                .contains("'clusterctl member invite node-c'");
    }

    @Test
    void first_start_without_a_coordinator_can_be_retried() throws Exception {
        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of());

        BootstrapResult.Refused refused = nodes.refused(nodes.start("node-c", false, Duration.ofMillis(100)));

        assertThat(refused.exit()).isEqualTo(AgentExit.PRECONDITION);
        assertThat(refused.message()).contains("could not find the coordinator");
        assertThat(nodes.hasMarker("node-c")).isFalse();
        coordinate(reply(2));
        assertThat(start().raftIncarnation()).isEqualTo(2);
    }

    /** All original machines of the cluster have been replaced since the node's configuration file was written. */
    @Test
    void first_start_contacts_the_members_known_when_the_node_was_added() throws Exception {
        Address member = nodes.runElsewhere(new ClusterServiceGrpc.ClusterServiceImplBase() {
            @Override
            public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
                reply.onNext(reply(2));
                reply.onCompleted();
            }
        });
        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of(member));

        assertThat(start().raftIncarnation()).isEqualTo(2);
    }

    @Test
    void added_node_keeps_its_raft_incarnation_across_restarts() throws Exception {
        new JoinPreparation(nodes.config("node-c")).store(reply(4), List.of());
        coordinate(reply(4));

        assertThat(start().raftIncarnation()).isEqualTo(4);
        assertThat(nodes.marker("node-c").hasJoined()).isTrue();
        nodes.writeLog("node-c");
        assertThat(start().raftIncarnation()).isEqualTo(4);
    }

    @Test
    void join_can_be_repeated_until_the_first_start() throws Exception {
        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of());
        new JoinPreparation(nodes.config("node-c")).store(reply(3), List.of());
        coordinate(reply(3));

        assertThat(start().raftIncarnation()).isEqualTo(3);
    }

    /**
     * The agent was killed after it had created the Raft directory, but before it had recorded that it participates.
     */
    @Test
    void interrupted_first_start_is_repeated() throws Exception {
        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of());
        new RaftDirectory(nodes.config("node-c").directories().raft(), "demo", "").initialize();
        new JoinPreparation(nodes.config("node-c")).check();
        coordinate(reply(2));

        assertThat(start().raftIncarnation()).isEqualTo(2);
        assertThat(start().raftIncarnation()).as("and again, without a log yet").isEqualTo(2);
    }

    @Test
    void node_with_a_lost_raft_log_must_join_again() throws Exception {
        nodes.bootstrapAll();
        nodes.stopAnswering();
        nodes.loseLog("node-c");
        assertThat(nodes.refused(nodes.start("node-c", false, LIMIT)).message()).contains("the log is lost");

        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of());
        coordinate(reply(2));

        assertThat(start().raftIncarnation()).isEqualTo(2);
    }

    @Test
    void used_raft_incarnation_cannot_be_joined_with_again() throws Exception {
        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of());
        coordinate(reply(2));
        start();

        assertThatThrownBy(() -> new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of()))
                .hasMessageContaining("clusterctl member replace node-c");
    }

    @Test
    void joining_node_refuses_to_bootstrap() throws Exception {
        new JoinPreparation(nodes.config("node-c")).store(reply(2), List.of());

        assertThat(nodes.refused(nodes.start("node-c", true, LIMIT)).message())
                .contains("start it without --bootstrap");
    }

    @Test
    void a_node_with_a_log_has_nothing_to_join() throws Exception {
        nodes.writeLog("node-c");

        assertThatThrownBy(() -> new JoinPreparation(nodes.config("node-c")).check())
                .hasMessageContaining("contains a Raft log");
    }

    @Test
    void reports_stray_files_in_the_raft_directory() throws Exception {
        Path raft = nodes.config("node-c").directories().raft();
        Path stray = Files.writeString(Files.createDirectories(raft).resolve("notes.txt"), "by hand");

        assertThatThrownBy(() -> new JoinPreparation(nodes.config("node-c")).check())
                .hasMessageContaining(stray.toString());
    }

    @Test
    void configuration_must_match_the_member_recorded_in_the_cluster() {
        JoinReply elsewhere = reply(2).toBuilder()
                .setMember(reply(2).getMember().toBuilder().setRaftAddress("10.0.0.9:7400"))
                .build();

        assertThatThrownBy(() -> new JoinPreparation(nodes.config("node-c")).store(elsewhere, List.of()))
                .hasMessageContaining("10.0.0.9:7400")
                .hasMessageContaining("the two must match");
    }

    @Test
    void a_raft_log_is_retired_only_after_a_move_and_only_once() throws Exception {
        nodes.bootstrapAll();
        nodes.stopAnswering();
        nodes.runLog("node-c");
        JoinPreparation preparation = new JoinPreparation(nodes.config("node-c"));
        JoinReply moved = JoinReply.newBuilder()
                .setMember(reply(2).getMember().toBuilder().setMoves(1))
                .build();
        assertThatThrownBy(() -> preparation.storeAfterMove(reply(2), List.of()))
                .hasMessageContaining("has not been moved");

        preparation.storeAfterMove(moved, List.of());
        preparation.storeAfterMove(moved, List.of());
        coordinate(moved);

        assertThat(start().raftIncarnation()).isEqualTo(2);
        assertThat(nodes.config("node-c").directories().raft().resolve("before-move"))
                .isNotEmptyDirectory();
        assertThatThrownBy(() -> preparation.storeAfterMove(moved, List.of()))
                .hasMessageContaining("has already been started");
    }
}
