package io.quorate.agent.core.decision;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.TIMELINE;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.FailoverPreflight;
import io.quorate.agent.core.decision.operator.Preflight;
import io.quorate.agent.core.loop.LoopMemoryBuilder;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.ServerBuilder;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Completeness;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the decisions about lost WAL. node-a has written timeline 2, and its last renewal recorded 0/3000000. */
class LostWalTest {
    private static final WalPosition RENEWED = position("0/3000000");
    private static final WalPosition LATER = position("0/3000100");
    private static final ClusterState HEALTHY = ClusterStates.quorum(ClusterStates.healthy());
    private static final ClusterState VACANT = ClusterStates.quorum(ClusterStates.expired());

    private final LoopMemoryBuilder memory = new LoopMemoryBuilder();

    @Test
    void the_renewal_and_the_standbys_are_evidence_only_about_the_data_that_wrote_the_timeline() {
        assertThat(evidence(view(NODE_A, HEALTHY, server(NODE_A))))
                .containsExactly(RENEWED, position("0/2000000"), LATER);
        assertThat(evidence(view(NODE_B, HEALTHY, server(NODE_B)))).isEmpty();
        ServerBuilder cloned = server(NODE_A).incarnation(Optional.of(incarnation(NODE_A, 7)));
        assertThat(evidence(view(NODE_A, HEALTHY, cloned))).isEmpty();
    }

    @Test
    void the_own_record_applies_to_one_incarnation_and_one_database_system() {
        memory.withWal(FlushedWal.advance(Optional.empty(), server(NODE_B).build()), Optional.empty());
        assertThat(evidence(view(NODE_B, HEALTHY, server(NODE_B)))).containsExactly(LATER);
        assertThat(evidence(view(NODE_B, HEALTHY, server(NODE_B).systemIdentifier(5))))
                .isEmpty();
        ServerBuilder rewound = server(NODE_B).incarnation(Optional.of(incarnation(NODE_B, 7)));
        assertThat(evidence(view(NODE_B, HEALTHY, rewound))).isEmpty();
    }

    @Test
    void a_server_that_returns_with_less_wal_does_not_move_the_own_record_back() {
        Optional<FlushedWal> known =
                FlushedWal.advance(Optional.empty(), server(NODE_B).build());
        assertThat(FlushedWal.advance(known, server(NODE_B).position(RENEWED).build()))
                .isEmpty();
        assertThat(FlushedWal.advance(
                        known, server(NODE_B).position(position(1, "0/9000000")).build()))
                .isEmpty();
    }

    @Test
    void a_damaged_node_neither_follows_nor_is_rewound_until_it_has_another_incarnation() {
        memory.withWal(Optional.empty(), Optional.of(incarnation(NODE_B)));
        assertThat(LineageEvaluation.read(view(NODE_B, HEALTHY, server(NODE_B))))
                .isEqualTo(NodeFacts.Lineage.DAMAGED);
        ServerBuilder cloned = server(NODE_B).incarnation(Optional.of(incarnation(NODE_B, 7)));
        assertThat(LineageEvaluation.read(view(NODE_B, HEALTHY, cloned))).isEqualTo(NodeFacts.Lineage.IN_LINE);
    }

    @ParameterizedTest
    @CsvSource({
        "node-a, restarted in place, LOST_BY_PRIMARY",
        "node-a, the lease of node-a expired, LOST_BY_PRIMARY",
        "node-c, the lease of node-a expired; the election relied on the promise of node-a, LOST_BY_PRIMARY",
        "node-c, the lease of node-a expired, DIVERGED",
        "node-a, failover to node-a by root, DIVERGED"
    })
    void a_rewind_is_refused_only_if_the_promotion_trusted_the_former_primary(
            String promoted, String reason, NodeFacts.Lineage expected) {
        ClusterState state = forkedAtRenewal(new NodeId(promoted), reason);
        assertThat(LineageEvaluation.read(view(NODE_B, state, server(NODE_B)))).isEqualTo(expected);
    }

    @Test
    void a_rewind_is_not_refused_for_an_incomplete_record_or_with_async_durability() {
        ClusterState state = forkedAtRenewal(NODE_A, LegacyText.RESTART_REASON);
        assertThat(LostWal.obstacle(view(NODE_B, state, server(NODE_B).replayed(RENEWED.lsn()))))
                .isEmpty();
        ClusterState async = state.change().settings(ClusterStates.ASYNC).build();
        assertThat(LostWal.obstacle(view(NODE_B, async, server(NODE_B)))).isEmpty();
    }

    @Test
    void the_standbys_elect_one_of_themselves_although_the_damaged_node_and_the_renewal_are_ahead() {
        WalPosition behind = position("0/2800000");
        Candidacy election = Candidacy.of(Observations.coordinatorView(
                        VACANT,
                        damaged(NODE_A),
                        Observations.promised(NODE_B, EPOCH, behind),
                        Observations.promised(NODE_C, EPOCH, behind))
                .cluster());
        assertThat(election.choice().chosen().map(Promise::node)).contains(NODE_B);
    }

    @Test
    void a_blocked_election_also_names_a_node_with_more_wal_on_an_unrecorded_timeline() {
        NodeStatus unranked =
                StatusBuilder.standby("node-b", "node-a").position(9, 0x9000000).build();
        ClusterView cluster =
                Observations.coordinatorView(VACANT, damaged(NODE_A), unranked).cluster();
        assertThat(Candidacy.of(cluster)
                        .choice()
                        .obstacle()
                        .orElseThrow()
                        .hint()
                        .commands())
                .containsExactly("clusterctl failover --to node-b", "clusterctl failover --to node-a");
    }

    @Test
    void a_blocked_election_names_the_failover_that_loses_least() {
        ClusterView cluster = Observations.coordinatorView(
                        VACANT, damaged(NODE_A), Observations.promised(NODE_B, EPOCH, RENEWED))
                .cluster();
        assertThat(Candidacy.of(cluster)
                        .choice()
                        .obstacle()
                        .orElseThrow()
                        .hint()
                        .commands())
                .containsExactly("clusterctl failover --to node-a");
        assertThat(FailoverPreflight.check(cluster, NODE_A)).isInstanceOf(Preflight.Ready.class);
    }

    @Test
    void a_grant_records_that_it_needed_the_promise_of_the_former_primary() {
        NodeStatus former = Observations.promised(NODE_A, EPOCH, RENEWED);
        NodeStatus ahead = Observations.promised(NODE_B, EPOCH, LATER);
        NodeStatus third = Observations.promised(NODE_C, EPOCH, RENEWED);
        assertThat(GrantRules.toMostAdvanced(Observations.coordinatorView(VACANT, former, ahead))
                        .toString())
                .contains("relied on the promise of node-a");
        assertThat(GrantRules.toMostAdvanced(Observations.coordinatorView(VACANT, former, ahead, third))
                        .toString())
                .contains("GrantLease")
                .doesNotContain("relied on");
    }

    @Test
    void a_primary_whose_loss_was_undone_by_a_failover_is_cloned() {
        ClusterState lossy = forkedAtRenewal(NODE_A, LegacyText.RESTART_REASON);
        WalPosition own = position(3, "0/3000200");
        memory.withWal(
                Optional.of(new FlushedWal(incarnation(NODE_A), ClusterStates.SYSTEM_IDENTIFIER, own, true)),
                Optional.empty());
        assertThat(LostWal.wasPromotedAfterLoss(
                        view(NODE_A, lossy, server(NODE_A).position(own))))
                .isFalse();

        List<Promotion> history = new ArrayList<>(lossy.history());
        history.add(new Promotion(new Epoch(3), 1, NODE_B, new Timeline(4), TIMELINE, LATER.lsn(), "a test", 0));
        ClusterState undone = lossy.change().history(history).build();
        assertThat(LostWal.wasPromotedAfterLoss(
                        view(NODE_A, undone, server(NODE_A).position(own))))
                .isTrue();
    }

    @Test
    void a_later_unreported_promotion_does_not_end_the_refusal_of_a_rewind() {
        ClusterState lossy = forkedAtRenewal(NODE_A, LegacyText.RESTART_REASON);
        List<Promotion> history = new ArrayList<>(lossy.history());
        history.add(new Promotion(
                EPOCH.next(), 2, NODE_A, new Timeline(5), new Timeline(4), Lsn.parse("0/4000000"), "a test", 0));
        assertThat(LineageEvaluation.read(
                        view(NODE_B, lossy.change().history(history).build(), server(NODE_B))))
                .isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);
    }

    @Test
    void a_change_to_async_durability_does_not_end_the_refusal_of_a_rewind() {
        PolicyLog changed = new PolicyLog(List.of(), Optional.empty(), List.of(EPOCH.next()));
        ClusterState restarted = forkedAtRenewal(NODE_A, LegacyText.RESTART_REASON)
                .change()
                .settings(ClusterStates.ASYNC)
                .policies(changed)
                .build();
        assertThat(LineageEvaluation.read(view(NODE_B, restarted, server(NODE_B))))
                .isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);

        ClusterState failedOver = forkedAtRenewal(NODE_C, LegacyText.leaseExpiredReason("node-a"))
                .change()
                .settings(ClusterStates.ASYNC)
                .policies(changed)
                .build();
        assertThat(LineageEvaluation.read(view(NODE_B, failedOver, server(NODE_B))))
                .isEqualTo(NodeFacts.Lineage.DIVERGED);
    }

    @Test
    void unreplayed_wal_is_examined_before_a_rewind_although_a_later_promotion_is_unreported() {
        ClusterState lossy = forkedAtRenewal(NODE_A, LegacyText.RESTART_REASON);
        List<Promotion> history = new ArrayList<>(lossy.history());
        history.add(new Promotion(
                EPOCH.next(), 2, NODE_A, new Timeline(5), new Timeline(4), Lsn.parse("0/4000000"), "a test", 0));
        ClusterState state = lossy.change().history(history).build();
        ServerBuilder behind = server(NODE_B).replayed(RENEWED.lsn());
        assertThat(LineageEvaluation.read(view(NODE_B, state, behind))).isEqualTo(NodeFacts.Lineage.NOT_TOLD);

        memory.withUpstreamAnswer(new UpstreamAnswer(EPOCH.next(), LATER, UpstreamAnswer.Verdict.DIVERGED, "a test"));
        assertThat(LineageEvaluation.read(view(NODE_B, state, behind))).isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);
    }

    @ParameterizedTest
    @CsvSource({"1, LOST_BY_PRIMARY", "2, DIVERGED"})
    void a_repeated_election_protects_a_standby_that_could_acknowledge_commits_alone(
            int acknowledgements, NodeFacts.Lineage expected) {
        ClusterState repeated = VACANT.change()
                .lastEpoch(EPOCH.next())
                .sync(Optional.of(ClusterStates.established(
                        Map.of(NODE_B, incarnation(NODE_B), NODE_C, incarnation(NODE_C)), acknowledgements)))
                .vacancy(Optional.of(new Vacancy(
                        EPOCH.next(),
                        NODE_B,
                        false,
                        Optional.of(RENEWED),
                        false,
                        "",
                        Optional.empty(),
                        Optional.of(new Completeness(incarnation(NODE_B), RENEWED)))))
                .build();
        String reason = grantReason(repeated, Observations.promised(NODE_B, EPOCH.next(), RENEWED));
        assertThat(LineageEvaluation.read(view(NODE_C, forkedAtRenewal(NODE_B, reason), server(NODE_C))))
                .isEqualTo(expected);
    }

    @Test
    void a_winner_that_followed_an_unreported_restart_does_not_cause_a_rewind_of_the_last_copy() {
        ReservedTimeline restart = new ReservedTimeline(EPOCH, new Timeline(3));
        String reason = grantReason(
                VACANT.change()
                        .lastTimeline(Optional.of(restart))
                        .unreported(List.of(restart))
                        .build(),
                Observations.promised(NODE_B, EPOCH, position(3, "0/3000200")),
                Observations.promised(NODE_C, EPOCH, LATER));
        assertThat(LineageEvaluation.read(view(NODE_C, forkedAtRenewal(NODE_B, reason), server(NODE_C))))
                .isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);
    }

    @Test
    void a_former_primary_is_rewound_only_if_its_acknowledged_position_survives_or_was_abandoned() {
        ClusterState state = forkedAtRenewal(NODE_B, "the lease of node-a expired");
        assertThat(lineageWith(RENEWED, 0, state)).isEqualTo(NodeFacts.Lineage.DIVERGED);
        assertThat(lineageWith(LATER, 0, state)).isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);
        assertThat(lineageWith(RENEWED, 5, state)).isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);

        ClusterState accepted = state.change()
                .acknowledgements(Acknowledgements.NONE.abandoning(TIMELINE))
                .build();
        assertThat(lineageWith(LATER, 0, accepted)).isEqualTo(NodeFacts.Lineage.DIVERGED);
    }

    @Test
    void the_fork_in_the_history_file_of_the_primary_counts_even_if_the_raft_log_has_a_later_one() {
        memory.withUpstreamAnswer(new UpstreamAnswer(
                EPOCH.next(), LATER, UpstreamAnswer.Verdict.DIVERGED, "diverged", Optional.of(ClusterStates.FORK)));

        assertThat(lineageWith(RENEWED, 0, forkedAtRenewal(NODE_B, "the lease of node-a expired")))
                .isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);
    }

    @Test
    void an_election_names_the_node_that_has_the_acknowledged_position_and_the_command_that_gives_it_up() {
        ClusterState state = VACANT.change()
                .acknowledgements(Acknowledgements.NONE.withPosition(Optional.of(LATER)))
                .build();
        Obstacle obstacle = Candidacy.of(Observations.coordinatorView(
                                state,
                                Observations.promised(NODE_B, EPOCH, RENEWED),
                                Observations.promised(NODE_C, EPOCH, RENEWED))
                        .cluster())
                .choice()
                .obstacle()
                .orElseThrow();

        assertThat(obstacle.reason()).endsWith("waiting for node-a");
        assertThat(obstacle.hint().commands()).containsExactly("clusterctl failover --to node-b");
    }

    @Test
    void a_chosen_foreign_history_is_still_kept_if_an_election_bypasses_its_promotion() {
        ClusterState state = forkedAtRenewal(NODE_B, "the lease of node-a expired");
        Promotion forced = new Promotion(
                EPOCH, 2, NODE_A, new Timeline(3), TIMELINE, LATER.lsn(), "", 0, 7, true, ReasonFields.NONE);
        Promotion elected = new Promotion(EPOCH.next(), 1, NODE_B, new Timeline(4), TIMELINE, RENEWED.lsn(), "", 0);

        assertThat(lineageWith(
                        LATER,
                        5,
                        state.change()
                                .history(List.of(state.history().get(0), forced, elected))
                                .build()))
                .isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);
    }

    @Test
    void a_recorded_refusal_outlasts_the_record_of_the_node() {
        ClusterState state = forkedAtRenewal(NODE_B, "the lease of node-a expired")
                .change()
                .acknowledgements(Acknowledgements.NONE.withKept(NODE_A, true))
                .build();

        assertThat(LineageEvaluation.read(view(NODE_A, state, server(NODE_A))))
                .isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);
        assertThat(LostWal.obstacle(
                        view(NODE_A, state, server(NODE_A).position(RENEWED).replayed(RENEWED.lsn()))))
                .isEmpty();
    }

    @Test
    void a_damaged_node_reports_an_obstacle_to_its_election() {
        assertThat(LostWal.obstacle(view(NODE_B, HEALTHY, server(NODE_B)))).isEmpty();

        memory.withWal(Optional.empty(), Optional.of(incarnation(NODE_B)));
        assertThat(LostWal.obstacle(view(NODE_B, HEALTHY, server(NODE_B))).map(Remark::code))
                .contains(ProblemCode.WAL_LOST);
    }

    @Test
    void a_node_with_wal_that_the_primary_lost_reports_an_obstacle_to_its_election() {
        ClusterState lossy = forkedAtRenewal(NODE_A, LegacyText.RESTART_REASON);
        assertThat(LostWal.obstacle(view(NODE_B, lossy, server(NODE_B))).map(Remark::code))
                .contains(ProblemCode.REWIND_REFUSED);
    }

    /** An election need not have the WAL of a node with such an obstacle, so no other obstacle may count as one. */
    @Test
    void only_lost_wal_and_a_refused_rewind_are_obstacles_of_this_kind() {
        assertThat(ProblemCode.values())
                .filteredOn(code -> LostWal.isObstacle(code.remark("a test")))
                .containsExactlyInAnyOrder(ProblemCode.WAL_LOST, ProblemCode.REWIND_REFUSED);
    }

    @Test
    void a_loss_is_accepted_only_by_a_forced_failover_to_this_incarnation() {
        ClusterState forced = grantedToB("failover to node-b by root");
        ServerBuilder replaced = server(NODE_B).incarnation(Optional.of(incarnation(NODE_B, 7)));

        assertThat(LostWal.isAccepted(view(NODE_B, forced, server(NODE_B)))).isTrue();
        assertThat(LostWal.isAccepted(view(NODE_B, forced, replaced))).isFalse();
        assertThat(LostWal.isAccepted(view(NODE_B, grantedToB("the lease of node-a expired"), server(NODE_B))))
                .isFalse();
    }

    private static ClusterState grantedToB(String reason) {
        Lease lease = new Lease(
                NODE_B,
                EPOCH.next(),
                Duration.ofSeconds(6),
                1,
                reason,
                Optional.empty(),
                0,
                Optional.empty(),
                Optional.of(incarnation(NODE_B)),
                Optional.empty(),
                false);
        return HEALTHY.change()
                .lease(Optional.of(lease))
                .lastEpoch(EPOCH.next())
                .build();
    }

    @Test
    void a_former_primary_on_an_unreported_timeline_has_lost_wal_if_it_ends_before_the_next_fork() {
        Promotion elected = new Promotion(EPOCH.next(), 1, NODE_B, new Timeline(4), TIMELINE, LATER.lsn(), "a test", 0);
        ClusterState state = HEALTHY.change()
                .history(List.of(HEALTHY.history().get(0), elected))
                .build();

        assertThat(wasPromotedAfterLoss(NODE_A, state, position(3, "0/3000100")))
                .isTrue();
        assertThat(wasPromotedAfterLoss(NODE_A, state, position(3, "0/3000200")))
                .isFalse();
        assertThat(wasPromotedAfterLoss(NODE_A, state, RENEWED))
                .as("on its recorded timeline")
                .isFalse();
        assertThat(wasPromotedAfterLoss(NODE_C, state, position(3, "0/3000100")))
                .as("a standby")
                .isFalse();
    }

    /** A clone would discard WAL that may be the last copy, so the fork must be certain. */
    @Test
    void a_fork_from_an_unreported_timeline_shows_no_loss() {
        Promotion afterGap = new Promotion(
                EPOCH.next(), 1, NODE_B, new Timeline(5), new Timeline(4), Lsn.parse("0/4000000"), "a test", 0);
        ClusterState state = HEALTHY.change()
                .history(List.of(HEALTHY.history().get(0), afterGap))
                .build();

        assertThat(wasPromotedAfterLoss(NODE_A, state, position(3, "0/3000100")))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"node-a, 1, true", "node-a, 7, false", "node-c, 1, false"})
    void a_bypassed_promotion_shows_a_loss_only_on_the_data_that_wrote_the_parent_timeline(
            String promoted, int recordedIncarnation, boolean isLoss) {
        NodeId node = new NodeId(promoted);
        WalPosition own = position(3, "0/3000200");
        memory.withWal(
                Optional.of(new FlushedWal(
                        incarnation(node, recordedIncarnation), ClusterStates.SYSTEM_IDENTIFIER, own, true)),
                Optional.empty());
        ClusterState forked = forkedAtRenewal(node, "a test");
        List<Promotion> history = new ArrayList<>(forked.history());
        history.add(new Promotion(new Epoch(3), 1, NODE_B, new Timeline(4), TIMELINE, LATER.lsn(), "a test", 0));

        assertThat(wasPromotedAfterLoss(node, forked.change().history(history).build(), own))
                .isEqualTo(isLoss);
    }

    @Test
    void a_grant_relies_on_the_former_primary_only_if_another_node_wins_on_the_same_timeline() {
        NodeStatus former = Observations.promised(NODE_A, EPOCH, RENEWED);
        assertThat(grantReason(VACANT, former)).doesNotContain("relied on");

        ReservedTimeline restart = new ReservedTimeline(EPOCH, new Timeline(3));
        ClusterState restarted = VACANT.change()
                .lastTimeline(Optional.of(restart))
                .unreported(List.of(restart))
                .build();
        assertThat(grantReason(restarted, former, Observations.promised(NODE_B, EPOCH, position(3, "0/3000200"))))
                .doesNotContain("relied on");
    }

    private boolean wasPromotedAfterLoss(NodeId node, ClusterState state, WalPosition end) {
        return LostWal.wasPromotedAfterLoss(view(node, state, server(node).position(end)));
    }

    @Test
    void the_flush_record_protects_the_wal_of_a_node_whose_own_promotion_was_interrupted() {
        Promotion restart = new Promotion(
                EPOCH.next(), 1, NODE_A, new Timeline(4), TIMELINE, RENEWED.lsn(), LegacyText.RESTART_REASON, 0);
        ClusterState state = HEALTHY.change()
                .history(List.of(HEALTHY.history().get(0), restart))
                .lastTimeline(Optional.of(new ReservedTimeline(EPOCH.next(), restart.timeline())))
                .build();
        ServerBuilder interrupted = server(NODE_B).position(position(3, "0/3000200"));
        assertThat(LostWal.lossyPromotion(view(NODE_B, state, interrupted))).isEmpty();

        memory.withWal(FlushedWal.advance(Optional.empty(), server(NODE_B).build()), Optional.empty());
        assertThat(LostWal.lossyPromotion(view(NODE_B, state, interrupted))).contains(restart);
    }

    @Test
    void a_timeline_is_unreported_only_if_it_is_later_than_the_flush_record_and_has_no_promotion() {
        Optional<FlushedWal> known =
                FlushedWal.advance(Optional.empty(), server(NODE_B).build());
        ServerBuilder moved = server(NODE_B).position(position(3, "0/3000200"));
        ClusterState reported = forkedAtRenewal(NODE_A, LegacyText.RESTART_REASON);

        assertThat(LostWal.isOnUnreportedTimeline(HEALTHY, moved.build(), known))
                .isTrue();
        assertThat(LostWal.isOnUnreportedTimeline(reported, moved.build(), known))
                .isFalse();
        assertThat(LostWal.isOnUnreportedTimeline(
                        HEALTHY,
                        server(NODE_B).position(position(1, "0/1000000")).build(),
                        known))
                .isFalse();
        assertThat(LostWal.isOnUnreportedTimeline(
                        HEALTHY,
                        moved.incarnation(Optional.of(incarnation(NODE_B, 7))).build(),
                        known))
                .isFalse();
    }

    @Test
    void across_an_unreported_promotion_the_primary_determines_whether_the_node_has_wal_beyond_the_fork() {
        Promotion restart = new Promotion(
                EPOCH.next(), 1, NODE_A, new Timeline(4), new Timeline(3), Lsn.parse("0/4000000"), "a test", 0);
        ClusterState state = forkedAtRenewal(NODE_A, LegacyText.RESTART_REASON)
                .change()
                .history(List.of(HEALTHY.history().get(0), restart))
                .lastTimeline(Optional.of(new ReservedTimeline(EPOCH.next(), restart.timeline())))
                .build();
        assertThat(LineageEvaluation.read(view(NODE_B, state, server(NODE_B)))).isEqualTo(NodeFacts.Lineage.NOT_TOLD);

        memory.withUpstreamAnswer(new UpstreamAnswer(EPOCH.next(), LATER, UpstreamAnswer.Verdict.DIVERGED, "a test"));
        assertThat(LineageEvaluation.read(view(NODE_B, state, server(NODE_B))))
                .isEqualTo(NodeFacts.Lineage.LOST_BY_PRIMARY);
    }

    private NodeFacts.Lineage lineageWith(WalPosition acknowledged, long promotionId, ClusterState state) {
        memory.withWal(
                FlushedWal.advance(Optional.empty(), server(NODE_A).build())
                        .map(own -> own.withAcknowledged(new AcknowledgedWal(acknowledged, EPOCH, promotionId))),
                Optional.empty());
        return LineageEvaluation.read(view(NODE_A, state, server(NODE_A)));
    }

    private static String grantReason(ClusterState state, NodeStatus... statuses) {
        ClusterAction action = GrantRules.toMostAdvanced(Observations.coordinatorView(state, statuses))
                .orElseThrow();
        return ((ClusterCommand.GrantLease) ((ClusterAction.Propose) action).command()).reason();
    }

    private static NodeStatus damaged(NodeId node) {
        return Observations.refusing(
                Observations.promised(node, EPOCH, LATER), ProblemCode.WAL_LOST.remark("has lost WAL"));
    }

    private static ClusterState forkedAtRenewal(NodeId promoted, String reason) {
        Timeline next = new Timeline(3);
        return HEALTHY.change()
                .history(List.of(
                        HEALTHY.history().get(0),
                        new Promotion(EPOCH.next(), 1, promoted, next, TIMELINE, RENEWED.lsn(), reason, 0)))
                .lease(Optional.of(
                        new Lease(promoted, EPOCH.next(), Duration.ofSeconds(6), 1, reason, Optional.empty(), 0)))
                .lastEpoch(EPOCH.next())
                .lastTimeline(Optional.of(new ReservedTimeline(EPOCH.next(), next)))
                .build();
    }

    private static List<WalPosition> evidence(NodeView view) {
        return FlushEvidence.of(view, Map.of(NODE_C, LATER), Map.of()).stream()
                .map(FlushEvidence::position)
                .toList();
    }

    private static ServerBuilder server(NodeId node) {
        return Observations.server(ServerProcess.IN_RECOVERY)
                .incarnation(Optional.of(incarnation(node)))
                .position(LATER)
                .replayed(LATER.lsn());
    }

    private NodeView view(NodeId self, ClusterState state, ServerBuilder server) {
        return new NodeView(
                self,
                state,
                false,
                true,
                server.build(),
                new LeaseView(false, false),
                GuardView.IDLE,
                RenewalView.NOT_DUE,
                memory.remembered(),
                Map.of());
    }
}
