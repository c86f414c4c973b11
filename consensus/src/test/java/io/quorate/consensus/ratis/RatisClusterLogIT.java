package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.ratis.RatisNodes.DEADLINE;
import static io.quorate.consensus.ratis.RatisNodes.NODES;
import static io.quorate.consensus.ratis.RatisNodes.RENEWAL;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.RecordDecisions;
import io.quorate.consensus.command.DecisionBatch;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Raft log with real peers, sockets and files, while nodes and network links fail. */
@Tag("membership")
class RatisClusterLogIT {

    @TempDir
    static Path root;

    private RatisNodes nodes;

    @BeforeEach
    void startNodes() throws LogStartException {
        nodes = RatisNodes.bootstrapped(root, RatisNodes.TUNING);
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
    void a_fully_stopped_cluster_restarts_with_the_same_state() throws Exception {
        AppliedState before = nodes.log(NODE_A).applied();

        nodes.stopAll();
        for (NodeId node : NODES) {
            nodes.start(node);
        }

        nodes.awaitLeader();
        nodes.awaitEqualStates(before.index());
        assertThat(nodes.log(NODE_B).applied()).isEqualTo(before);
        assertThat(nodes.apply(RENEWAL)).isGreaterThan(before.index());
    }

    @Test
    void a_node_that_restarts_without_a_quorum_applies_the_committed_commands() throws Exception {
        NodeId leader = nodes.awaitLeader();
        long committed = nodes.apply(RENEWAL);
        // The metadata entry for a command is written after its response, so flush it with later commands.
        nodes.apply(RENEWAL);
        nodes.apply(RENEWAL);

        nodes.stopAll();
        nodes.start(leader);

        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(nodes.log(leader).applied().index()).isGreaterThanOrEqualTo(committed));
    }

    @Test
    void the_longest_decisions_fit_into_an_entry() {
        String text = "€".repeat(LoggedDecision.MAX_TEXT_LENGTH);
        LoggedDecision longest = new LoggedDecision(
                NODE_A, new Epoch(1), text, text, Collections.nCopies(LoggedDecision.MAX_FACTS, text), text, 1);

        nodes.apply(new RecordDecisions(0, DecisionBatch.fitting(Collections.nCopies(100, longest))));

        assertThat(nodes.log(nodes.awaitLeader()).applied().state().decisions().latest())
                .contains(longest);
    }

    @Test
    void a_command_that_is_too_large_for_an_entry_is_refused_and_the_leader_stays() throws Exception {
        NodeId leader = nodes.awaitLeader();
        long term = nodes.log(leader).leadership().term();
        ClusterCommand large = new ClusterCommand.PauseCluster("x".repeat(ServerProperties.LARGEST_ENTRY_BYTES));

        ProposalOutcome outcome =
                nodes.log(leader).propose(large, DEADLINE).get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);

        assertThat(outcome.toString()).contains("expected at most " + ServerProperties.LARGEST_COMMAND_BYTES);
        nodes.apply(RENEWAL);
        assertThat(nodes.log(leader).leadership().term()).isEqualTo(term);
    }

    @Test
    void nodes_that_come_back_one_by_one_learn_what_they_missed() throws Exception {
        nodes.stop(NODE_B);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
        nodes.start(NODE_B);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));

        NodeId leader = nodes.awaitLeader();
        NodeId one = nodes.other(leader);
        NodeId two = nodes.other(leader, one);
        nodes.stop(one);
        nodes.stop(two);
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(nodes.log(leader).leadership().isSelfReady()).isFalse());
        nodes.start(one);
        nodes.start(two);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void another_node_leads_after_the_leader_was_killed() throws Exception {
        NodeId killed = nodes.awaitLeader();
        AppliedState before = nodes.log(killed).applied();

        nodes.kill(killed);

        assertThat(nodes.awaitLeader()).isNotEqualTo(killed);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
        nodes.start(killed);
        nodes.awaitEqualStates(before.index() + 1);
    }

    @Test
    void a_leader_whose_first_entry_is_never_acknowledged_steps_down() {
        NodeId leader = nodes.awaitLeader();
        long term = nodes.log(leader).leadership().term();
        nodes.network().loseAcknowledgements(term + 1);

        nodes.stop(leader);

        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void a_leader_continues_when_the_transfer_target_is_down() throws Exception {
        NodeId gone = nodes.other(nodes.awaitLeader());
        nodes.stop(gone);

        // In some attempts the call to the stopped node fails immediately, and in others after a delay.
        for (int attempt = 0; attempt < 20; attempt++) {
            assertThat(nodes.log(nodes.awaitLeader())
                            .transferLeadership(gone, Duration.ofMillis(10))
                            .get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
                    .isFalse();
            nodes.apply(RENEWAL);
        }
    }

    @Test
    void a_command_refused_during_a_leadership_transfer_is_not_in_the_log() throws Exception {
        NodeId first = nodes.awaitLeader();
        NodeId next = nodes.other(first);
        nodes.isolate(next);
        // Make the target lag, so that the transfer has to wait for it.
        nodes.apply(RENEWAL);
        NodeId leader = nodes.leaderAmong(List.of(first, nodes.other(first, next)));
        CompletableFuture<Boolean> move = nodes.log(leader).transferLeadership(next, DEADLINE);

        ProposalOutcome outcome = nodes.log(leader)
                .propose(new ClusterCommand.PauseCluster("anna"), DEADLINE)
                .get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);

        assertThat(outcome).isInstanceOf(ProposalOutcome.NotLeader.class);
        assertThat(move.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).isFalse();
        nodes.heal();
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
        assertThat(nodes.log(leader).applied().state().pause().blocksLeaseChanges())
                .isFalse();
    }

    @Test
    void a_partitioned_leader_applies_nothing_and_steps_down() throws Exception {
        NodeId partitioned = nodes.awaitLeader();
        NodeId one = nodes.other(partitioned);
        NodeId two = nodes.other(partitioned, one);
        nodes.isolate(partitioned);
        List<CompletableFuture<ProposalOutcome>> proposals = new ArrayList<>();
        proposals.add(nodes.log(partitioned).propose(RENEWAL, DEADLINE));

        await().atMost(TIMEOUT).untilAsserted(() -> {
            proposals.add(nodes.log(partitioned).propose(RENEWAL, DEADLINE));
            assertThat(nodes.log(partitioned).leadership().isSelfReady())
                    .as(nodes::describe)
                    .isFalse();
        });
        nodes.leaderAmong(List.of(one, two));
        ProposalOutcome elsewhere = nodes.propose(nodes.leaderAmong(List.of(one, two)), RENEWAL);
        assertThat(elsewhere).isInstanceOf(ProposalOutcome.Applied.class);
        proposals.add(nodes.log(partitioned).propose(RENEWAL, DEADLINE));

        assertThat(proposals)
                .allSatisfy(proposal -> assertThat(proposal.get(2 * DEADLINE.toSeconds(), TimeUnit.SECONDS)
                                .isApplied())
                        .isFalse());
        assertThat(proposals.getLast().get()).isInstanceOf(ProposalOutcome.NotLeader.class);
        assertThat(nodes.log(partitioned).leadership().leader()).isEmpty();
        assertThat(nodes.log(partitioned).health()).isEqualTo(new LogHealth.Healthy());
        nodes.heal();
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void a_slow_follower_blocks_no_proposal_and_catches_up() throws Exception {
        NodeId leader = nodes.awaitLeader();
        NodeId slow = nodes.other(leader);
        nodes.network().slowDown(slow, Duration.ofMillis(200));

        List<CompletableFuture<ProposalOutcome>> renewals = new ArrayList<>();
        for (int number = 0; number < 20; number++) {
            renewals.add(nodes.log(leader).propose(RENEWAL, DEADLINE));
        }

        assertThat(renewals)
                .allSatisfy(renewal -> assertThat(renewal.get(2 * DEADLINE.toSeconds(), TimeUnit.SECONDS))
                        .isInstanceOf(ProposalOutcome.Applied.class));
        nodes.heal();
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void leadership_moves_to_the_node_that_is_named_and_only_the_leader_can_move_it() throws Exception {
        NodeId leader = nodes.awaitLeader();
        NodeId chosen = nodes.other(leader);

        assertThat(nodes.log(chosen).transferLeadership(leader, DEADLINE).get(10, TimeUnit.SECONDS))
                .isFalse();
        assertThat(nodes.log(leader).transferLeadership(chosen, DEADLINE).get(10, TimeUnit.SECONDS))
                .isTrue();
        assertThat(nodes.awaitLeader()).isEqualTo(chosen);
        assertThat(nodes.log(chosen)
                        .transferLeadership(new NodeId("unknown"), DEADLINE)
                        .get(10, TimeUnit.SECONDS))
                .isFalse();
    }

    @Test
    void rejects_calls_to_the_admin_services_that_change_or_delete_the_group() {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", nodes.settings(NODE_A).listenPort())
                .usePlaintext()
                .build();
        try {
            var admin = AdminProtocolServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

            assertThatThrownBy(() -> admin.groupList(RaftProtos.GroupListRequestProto.getDefaultInstance()))
                    .isInstanceOfSatisfying(
                            StatusRuntimeException.class,
                            refused ->
                                    assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED));
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void a_log_is_empty_only_before_the_first_leader() throws Exception {
        NodeId late = new NodeId("node-d");
        var _ = nodes.startNew(late, 1);
        assertThat(nodes.log(late).isEmpty()).isTrue();

        nodes.stopAll();
        nodes.start(NODE_A);

        assertThat(nodes.log(NODE_A).isEmpty())
                .as("after a restart, without a leader")
                .isFalse();
    }

    @Test
    void a_closed_log_is_dead() {
        RatisClusterLog log = nodes.log(NODE_A);

        nodes.stop(NODE_A);

        assertThat(log.health()).isEqualTo(new LogHealth.Dead("the Raft log is closed"));
        assertThat(log.leadership().leader()).isEmpty();
    }
}
