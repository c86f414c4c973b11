package io.quorate.agent.core.decision;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.ClusterAction.StepDown;
import io.quorate.agent.core.decision.ClusterAction.TransferLeadership;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests when the coordinator node-b gives up Raft leadership. By default, node-a is primary and nothing is slow. */
class LeadershipRulesTest {
    private static final List<NodeId> NODES = List.of(NODE_A, NODE_B, NODE_C);
    private static final int FAST_MS = 1;
    private static final int STALLED_MS = 900;
    private static final Duration LONG_AGO = Duration.ofMinutes(1);

    private final Map<List<NodeId>, Latency> links = new HashMap<>();
    private final Map<NodeId, Integer> raftDiskMs = new HashMap<>();
    private final Map<NodeId, Duration> reportAges = new HashMap<>();
    private ClusterState state = ClusterStates.healthy();
    private Duration leadingFor = LONG_AGO;
    private Duration sinceTransfer = LONG_AGO;
    private Duration withoutHolderFor = Duration.ZERO;

    @Test
    void a_coordinator_that_reaches_a_majority_but_receives_no_reports_from_it_hands_over() {
        reportAges.put(NODE_A, Duration.ofSeconds(3));
        assertThat(LeadershipRules.leaveWhenPartitioned(view())).isEmpty();

        reportAges.put(NODE_C, Duration.ofSeconds(3));
        assertThat(LeadershipRules.leaveWhenPartitioned(view())).contains(new TransferLeadership(NODE_C));

        stall(NODE_B, NODE_C);
        assertThat(LeadershipRules.leaveWhenPartitioned(view()))
                .as("node-c may be down")
                .isEmpty();
    }

    @Test
    void a_coordinator_steps_down_while_its_links_to_a_connected_majority_are_stalled() {
        stall(NODE_A, NODE_B);
        stall(NODE_B, NODE_A);
        stall(NODE_B, NODE_C);
        assertThat(LeadershipRules.leaveWhenPartitioned(view())).isEmpty();

        stall(NODE_C, NODE_B);
        assertThat(LeadershipRules.leaveWhenPartitioned(view())).contains(new StepDown());

        stall(NODE_A, NODE_C);
        assertThat(LeadershipRules.leaveWhenPartitioned(view()))
                .as("no other voter could lead")
                .isEmpty();
    }

    @Test
    void a_coordinator_stays_if_the_reported_stall_has_ended() {
        stall(NODE_A, NODE_B);
        stall(NODE_C, NODE_B);

        assertThat(LeadershipRules.leaveWhenPartitioned(view())).isEmpty();
    }

    @Test
    void a_coordinator_with_a_slow_raft_disk_hands_over_only_to_a_healthy_majority() {
        assertThat(LeadershipRules.leaveWhenDegraded(view())).isEmpty();

        raftDiskMs.put(NODE_B, 500);
        assertThat(LeadershipRules.leaveWhenDegraded(view())).contains(new TransferLeadership(NODE_C));

        reportAges.put(NODE_C, Duration.ofSeconds(3));
        assertThat(LeadershipRules.leaveWhenDegraded(view())).isEmpty();
    }

    @Test
    void leadership_does_not_go_to_a_voter_that_the_lease_holder_cannot_reach() {
        raftDiskMs.put(NODE_B, 500);
        stall(NODE_A, NODE_C);

        assertThat(LeadershipRules.leaveWhenDegraded(view())).contains(new TransferLeadership(NODE_A));
    }

    @Test
    void only_the_first_transfer_of_a_term_is_tried_early() {
        raftDiskMs.put(NODE_B, 500);
        sinceTransfer = Duration.ofSeconds(3);
        assertThat(LeadershipRules.leaveWhenDegraded(view())).isEmpty();

        leadingFor = sinceTransfer;
        assertThat(LeadershipRules.leaveWhenDegraded(view())).isPresent();
    }

    @Test
    void a_long_election_moves_to_a_voter_that_reaches_more_voters() {
        state = ClusterStates.expired();
        withoutHolderFor = Duration.ofSeconds(8);
        assertThat(LeadershipRules.leaveWhenBlocking(view())).isEmpty();

        cut(NODE_B, NODE_A);
        assertThat(LeadershipRules.leaveWhenBlocking(view())).contains(new TransferLeadership(NODE_C));

        withoutHolderFor = Duration.ofSeconds(7);
        assertThat(LeadershipRules.leaveWhenBlocking(view())).isEmpty();
    }

    @Test
    void a_long_election_stays_if_the_other_voter_reaches_no_more_voters() {
        state = ClusterStates.expired();
        withoutHolderFor = Duration.ofSeconds(8);
        cut(NODE_B, NODE_A);
        cut(NODE_C, NODE_A);

        assertThat(LeadershipRules.leaveWhenBlocking(view())).isEmpty();
    }

    @Test
    void leadership_moves_if_a_new_primary_keeps_waiting_for_a_standby_that_the_coordinator_cannot_reach() {
        cut(NODE_B, NODE_C);
        state = afterRenewals(10);
        assertThat(LeadershipRules.leaveWhenBlocking(view())).as("established").isEmpty();

        state = afterRenewals(10).change().sync(Optional.empty()).build();
        assertThat(LeadershipRules.leaveWhenBlocking(view())).contains(new TransferLeadership(NODE_A));

        state = afterRenewals(9).change().sync(Optional.empty()).build();
        assertThat(LeadershipRules.leaveWhenBlocking(view())).isEmpty();
    }

    private static ClusterState afterRenewals(int renewals) {
        Lease lease = new Lease(NODE_A, EPOCH, Duration.ofSeconds(6), renewals, "a test", Optional.empty(), 0);
        return ClusterStates.healthy().change().lease(Optional.of(lease)).build();
    }

    /** Delays only the latest status report from one node to the other. */
    private void stall(NodeId from, NodeId to) {
        links.put(List.of(from, to), new Latency(FAST_MS, FAST_MS, STALLED_MS, STALLED_MS, 0));
    }

    /** Lets all recent status reports between the two nodes fail. */
    private void cut(NodeId one, NodeId other) {
        links.put(List.of(one, other), steady(STALLED_MS));
        links.put(List.of(other, one), steady(STALLED_MS));
    }

    private static Latency steady(int millis) {
        return new Latency(millis, millis, millis, millis, 0);
    }

    private CoordinatorView view() {
        Map<NodeId, SeenStatus> statuses = new HashMap<>();
        NODES.forEach(node -> statuses.put(node, report(node)));
        return new CoordinatorView(
                NODE_B,
                new ClusterView(state, statuses, SeenStatus.FRESH),
                leadingFor,
                Duration.ZERO,
                withoutHolderFor,
                Duration.ZERO,
                sinceTransfer,
                DetectorResult.NONE,
                false);
    }

    private SeenStatus report(NodeId node) {
        Map<NodeId, Latency> measured = new HashMap<>();
        NODES.stream()
                .filter(to -> !to.equals(node))
                .forEach(to -> measured.put(to, links.getOrDefault(List.of(node, to), steady(FAST_MS))));
        Latency raftDisk = steady(raftDiskMs.getOrDefault(node, FAST_MS));
        HealthReport health = new HealthReport(true, List.of(), Optional.empty(), Optional.empty())
                .withLatencies(new Latencies(Optional.empty(), Optional.of(raftDisk), measured, Optional.empty()));
        return new SeenStatus(
                Observations.standby(node).withHealth(health), reportAges.getOrDefault(node, Duration.ZERO));
    }
}
