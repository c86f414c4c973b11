package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.SYSTEM_IDENTIFIER;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.witness;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an added member becomes a Raft voter, and that a removed member stops being one. */
@Tag("membership")
class VoterChangesIT {
    private static final Epoch EPOCH = new Epoch(1);
    private static final ClusterCommand RENEWAL =
            new ClusterCommand.RenewLease(NODE_A, EPOCH, Optional.empty(), Optional.empty());

    @TempDir
    static Path root;

    private RatisNodes nodes;

    @BeforeEach
    void startNodes() throws LogStartException {
        nodes = new RatisNodes(root, RatisNodes.TUNING).startAll(List.of(NODE_A, NODE_B, WITNESS));
        nodes.apply(new ClusterCommand.FoundCluster(
                "orders", List.of(data(NODE_A), data(NODE_B), witnessUnder(1)), ClusterSettings.DEFAULT));
        nodes.apply(new ClusterCommand.GrantLease(NODE_A, EPOCH, new Evidence.FirstPrimary(), "first primary"));
        nodes.apply(RENEWAL);
        nodes.apply(new ClusterCommand.RecordSystemIdentifier(NODE_A, EPOCH, SYSTEM_IDENTIFIER));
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
    void a_new_member_takes_the_place_of_a_leader_that_leaves() throws Exception {
        join(NODE_C, 2);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
        lead(WITNESS);

        nodes.apply(new ClusterCommand.RemoveMember(WITNESS, "ops"));
        NodeId next = nodes.leaderAmong(List.of(NODE_A, NODE_B, NODE_C));

        assertThat(next).isNotEqualTo(WITNESS);
        // Wait for the removal, because the two nodes left running would not be a majority of four voters.
        awaitVoters(next, 3);
        nodes.stop(WITNESS);
        nodes.stop(NODE_B);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void a_read_replica_receives_the_log_and_counts_in_no_majority() throws Exception {
        nodes.apply(new ClusterCommand.UseFormat(ClusterCommand.SITES_FORMAT));
        Member replica = new Member(
                NODE_C,
                MemberKind.DATA,
                nodes.startNew(NODE_C, 2, true),
                "c:1",
                "c:2",
                0,
                2,
                false,
                false,
                0,
                new Placement("", Optional.empty(), false),
                Optional.empty());
        nodes.awaitEqualStates(nodes.apply(add(replica)));
        await().atMost(RatisNodes.TIMEOUT).until(() -> nodes.log(NODE_C).isVoter(replica));

        // A follower that is not a voter would shut down when it misses its leader.
        nodes.isolate(NODE_C);
        nodes.stop(NODE_B);
        nodes.apply(RENEWAL);
        await().during(Duration.ofSeconds(2)).until(() -> nodes.log(NODE_C).health() instanceof LogHealth.Healthy);
        nodes.heal();
        nodes.restart(NODE_C);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));

        lead(NODE_A);
        nodes.stop(WITNESS);
        assertThat(nodes.propose(NODE_A, RENEWAL).isApplied()).isFalse();
        nodes.start(NODE_B);
        nodes.apply(new ClusterCommand.RemoveMember(NODE_C, "ops"));
        await().atMost(RatisNodes.TIMEOUT).until(() -> !nodes.log(NODE_A).isVoter(replica));
    }

    @Test
    void a_member_that_has_not_started_does_not_block_the_group() throws Exception {
        nodes.apply(add(new Member(NODE_C, data(NODE_C).kind(), "127.0.0.1:1", "c:1", "c:2", 50, 2)));
        nodes.apply(RENEWAL);

        lead(nodes.other(nodes.awaitLeader()));

        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    @Test
    void a_node_that_lost_its_disk_comes_back_under_another_raft_identity() throws Exception {
        nodes.stop(WITNESS);
        assertThat(nodes.startNew(WITNESS, 2)).isEqualTo(nodes.address(WITNESS));

        nodes.apply(new ClusterCommand.AddMember(witnessUnder(2), Optional.of(WITNESS), "ops"));

        nodes.awaitEqualStates(nodes.apply(RENEWAL));
        // A new member receives the log entries before it becomes a voter.
        awaitVoters(NODE_A, 3);
        nodes.stop(NODE_B);
        nodes.awaitEqualStates(nodes.apply(RENEWAL));
    }

    /**
     * Without the identity check, the old process would respond on behalf of the new one, be counted as a voter, and
     * never vote.
     */
    @Test
    void a_node_with_its_old_identity_is_not_mistaken_for_the_new_one() throws Exception {
        lead(NODE_A);
        nodes.apply(new ClusterCommand.AddMember(witnessUnder(2), Optional.of(WITNESS), "ops"));

        awaitVoters(NODE_A, 2);

        assertVotersStayAt(2);
    }

    /** The removal would leave two voters that must both agree, and one of them is down. */
    @Test
    void no_voter_is_removed_while_the_remaining_voters_lack_a_majority() throws Exception {
        lead(NODE_A);
        nodes.stop(NODE_B);
        nodes.apply(new ClusterCommand.RemoveMember(WITNESS, "ops"));

        assertVotersStayAt(3);
    }

    /**
     * Checks that the number of voters stays the same for long enough that the leader could detect a silent voter and
     * make a change.
     */
    private void assertVotersStayAt(int voters) {
        await().during(Duration.ofSeconds(5))
                .atMost(RatisNodes.TIMEOUT)
                .until(() -> nodes.log(NODE_A).voters(), now -> now.equals(OptionalInt.of(voters)));
    }

    private void awaitVoters(NodeId at, int voters) {
        await().atMost(RatisNodes.TIMEOUT)
                .until(() -> nodes.log(at).voters(), now -> now.equals(OptionalInt.of(voters)));
    }

    private Member witnessUnder(int incarnation) {
        return new Member(WITNESS, witness(WITNESS).kind(), nodes.address(WITNESS), "w:1", "", 0, incarnation);
    }

    private void join(NodeId node, int incarnation) throws LogStartException {
        String address = nodes.startNew(node, incarnation);
        nodes.apply(add(new Member(
                node, data(node).kind(), address, node + ":1", node + ":2", Member.DEFAULT_PRIORITY, incarnation)));
    }

    private static ClusterCommand add(Member member) {
        return new ClusterCommand.AddMember(member, Optional.empty(), "ops");
    }

    private void lead(NodeId node) throws Exception {
        await().atMost(RatisNodes.TIMEOUT)
                .until(() -> nodes.log(nodes.awaitLeader())
                                .transferLeadership(node, RatisNodes.DEADLINE)
                                .get(RatisNodes.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        || nodes.awaitLeader().equals(node));
    }
}
