package io.quorate.agent.network.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.Group;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.PeerServiceGrpc.PeerServiceBlockingStub;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import io.quorate.proto.v1.ProposeRequest;
import io.quorate.proto.v1.ReportReply;
import io.quorate.proto.v1.ReportRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class PeerServiceTest {
    private static final NodeId A = new NodeId("node-a");
    private static final NodeId B = new NodeId("node-b");
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final LoopbackAgents agents = new LoopbackAgents();
    private final ScriptedLog logOfB = new ScriptedLog();
    private final LoopbackAgents.Agent a = agents.start(A, new ScriptedLog());
    private final LoopbackAgents.Agent b = agents.start(B, logOfB);

    @AfterEach
    void close() {
        agents.close();
    }

    @Test
    void a_node_that_does_not_lead_says_that_nothing_was_submitted() {
        assertFails(() -> propose(new byte[] {0x6a, 0}), Status.Code.FAILED_PRECONDITION);
    }

    @Test
    void a_lost_outcome_is_not_mistaken_for_a_refusal() {
        logOfB.answering(command -> new ProposalOutcome.Unknown("leadership lost"));

        assertFails(() -> propose(CommandCodec.encode(new ClusterCommand.Observe())), Status.Code.ABORTED);
    }

    @Test
    void undecodable_bytes_are_not_submitted() {
        assertFails(() -> propose(new byte[] {1, 2, 3}), Status.Code.INVALID_ARGUMENT);
        assertFails(() -> propose(new byte[0]), Status.Code.INVALID_ARGUMENT);
        assertThat(logOfB.proposed()).isEmpty();
    }

    @Test
    void a_report_is_stored_and_the_reply_shows_whether_the_node_is_the_coordinator() {
        assertThat(report(StatusBuilder.primary("node-a").build()).getCoordinator())
                .isFalse();
        logOfB.leading(B);
        assertThat(report(StatusBuilder.primary("node-a").sequence(2).build()).getCoordinator())
                .isTrue();

        assertThat(b.board().last(A))
                .hasValueSatisfying(seen -> assertThat(seen.status().sequence()).isEqualTo(2));
    }

    @Test
    void rejects_a_report_that_is_not_from_another_member() {
        assertFails(() -> report(StatusBuilder.primary("node-x").build()), Status.Code.INVALID_ARGUMENT);
        assertFails(() -> report(StatusBuilder.primary("node-b").build()), Status.Code.INVALID_ARGUMENT);
        assertFails(() -> stub().report(ReportRequest.getDefaultInstance()), Status.Code.INVALID_ARGUMENT);
        assertThat(b.board().all()).isEmpty();
    }

    @Test
    void a_command_that_was_meant_for_another_group_is_not_submitted() {
        ProposeRequest ofRecovered = ProposeRequest.newBuilder()
                .setFrom("node-a")
                .setCommand(ByteString.copyFrom(CommandCodec.encode(new ClusterCommand.Observe())))
                .setGroup(Group.newBuilder().setRecovery(1))
                .build();

        assertFails(() -> stub().propose(ofRecovered), Status.Code.FAILED_PRECONDITION);
        assertThat(logOfB.proposed()).isEmpty();
    }

    @Test
    void neither_another_cluster_nor_a_non_member_can_declare_this_group_obsolete() {
        AtomicInteger seenRecovery = new AtomicInteger();
        NodeId c = new NodeId("node-c");
        agents.start(c, new ScriptedLog(), new GroupWatch("", 0, "", seenRecovery::set, order -> {}));
        Group later = Group.newBuilder().setRecovery(9).build();
        Group elsewhere = later.toBuilder().setCluster("billing").build();

        assertFails(() -> report(c, "node-a", elsewhere), Status.Code.INVALID_ARGUMENT);
        assertThat(report(c, "node-x", later).getGroup()).isEqualTo(Group.getDefaultInstance());
        assertThat(seenRecovery.get()).isZero();
        report(c, "node-a", later);
        assertThat(seenRecovery.get()).isEqualTo(9);
    }

    private ReportReply report(NodeId to, String from, Group group) {
        return PeerServiceGrpc.newBlockingStub(a.channels().channel(to).orElseThrow())
                .withWaitForReady()
                .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .report(ReportRequest.newBuilder()
                        .setStatus(NodeStatusCodec.encode(
                                StatusBuilder.primary(from).build()))
                        .setGroup(group)
                        .build());
    }

    @Test
    void a_probe_is_answered() {
        ProbeReply reply =
                stub().probe(ProbeRequest.newBuilder().setFrom("node-a").build());

        assertThat(reply.getNode()).isEqualTo("node-b");
    }

    private void propose(byte[] command) {
        stub().propose(ProposeRequest.newBuilder()
                .setFrom("node-a")
                .setCommand(ByteString.copyFrom(command))
                .build());
    }

    private ReportReply report(NodeStatus status) {
        return stub().report(ReportRequest.newBuilder()
                .setStatus(NodeStatusCodec.encode(status))
                .build());
    }

    private PeerServiceBlockingStub stub() {
        return PeerServiceGrpc.newBlockingStub(a.channels().channel(B).orElseThrow())
                .withWaitForReady()
                .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private static void assertFails(org.assertj.core.api.ThrowableAssert.ThrowingCallable call, Status.Code expected) {
        assertThatThrownBy(call)
                .satisfies(failure ->
                        assertThat(Status.fromThrowable(failure).getCode()).isEqualTo(expected));
    }

    @Test
    void the_old_copy_of_a_moved_node_can_neither_report_nor_propose() {
        NodeStatus status = StatusBuilder.primary("node-a").build();
        assertThat(report(status).getMovedTo()).isEmpty();
        logOfB.answering(command -> new ProposalOutcome.Applied(9))
                .state(ClusterState.EMPTY
                        .change()
                        .members(List.of(ClusterStates.data(A)
                                .movedTo("new:1", "new:2", "new:3")
                                .withRaftIncarnation(2)))
                        .build());

        assertThat(report(status).getMovedTo()).isEqualTo("new:2");
        assertThat(b.board().all()).isEmpty();
        assertFails(() -> propose(CommandCodec.encode(new ClusterCommand.Observe())), Status.Code.FAILED_PRECONDITION);
        assertThat(logOfB.proposed()).isEmpty();

        ReportRequest current = ReportRequest.newBuilder()
                .setStatus(NodeStatusCodec.encode(status))
                .setRaftIncarnation(2)
                .build();
        assertThat(stub().report(current).getMovedTo()).isEmpty();
        assertThat(b.board().last(A)).isPresent();
    }

    @Test
    void a_peer_may_have_an_ipv6_address() {
        try (PeerChannels channels = new PeerChannels(
                A, () -> ClusterState.EMPTY, Map.of(B, "[::1]:7401"), Runnable::run, AgentTransport.plaintext())) {
            assertThat(channels.channel(B).orElseThrow().authority()).isEqualTo("[::1]:7401");
        }
    }
}
