package io.quorate.agent.core.decision;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.SYSTEM_IDENTIFIER;
import static io.quorate.consensus.model.ClusterStates.TIMELINE;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.NodeFacts.Lineage;
import io.quorate.agent.core.loop.LoopMemoryBuilder;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerBuilder;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests when node-c must keep its data. node-a has written timeline 2, and node-c has that timeline up to {@link #END}.
 */
class LastCopyTest {
    private static final Lsn EARLIER = Lsn.parse("0/3000000");
    private static final Lsn END = Lsn.parse("0/3000100");
    private static final Promotion FIRST = ClusterStates.healthy().history().get(0);
    private static final AcknowledgedWal OWN = AcknowledgedWal.after(FIRST, END);

    /** A record under a promotion to timeline 3 that the Raft log has forgotten. */
    private static final AcknowledgedWal FORGOTTEN = new AcknowledgedWal(position(3, "0/3000100"), EPOCH.next(), 77);

    private static final ClusterState COMPLETE = after(FIRST, promotion(NODE_B, 3, 2, END));
    private static final ClusterState INCOMPLETE = after(FIRST, promotion(NODE_B, 3, 2, EARLIER));

    private final LoopMemoryBuilder memory = new LoopMemoryBuilder();
    private final ServerBuilder server = Observations.server(ServerProcess.IN_RECOVERY)
            .incarnation(Optional.of(incarnation(NODE_C)))
            .position(OWN.position())
            .replayed(END);

    @Test
    void the_data_is_kept_if_the_cluster_has_continued_without_an_acknowledged_commit() {
        record(OWN);

        assertThat(LastCopy.kept(view(INCOMPLETE))).contains(OWN);
        assertThat(LastCopy.kept(view(COMPLETE))).isEmpty();
    }

    @Test
    void a_node_that_keeps_its_data_reports_the_position_and_is_not_elected() {
        record(OWN);

        assertThat(LostWal.obstacle(view(INCOMPLETE))).hasValueSatisfying(remark -> {
            assertThat(remark.code()).isEqualTo(ProblemCode.REWIND_REFUSED);
            assertThat(remark.text()).contains("up to " + OWN.position());
        });
    }

    @Test
    void the_data_is_not_kept_once_the_loss_is_accepted() {
        record(OWN);

        assertThat(LastCopy.kept(view(abandoning(INCOMPLETE)))).isEmpty();
    }

    @Test
    void a_raft_log_that_has_not_caught_up_shows_no_loss() {
        record(OWN);

        assertThat(LastCopy.kept(view(INCOMPLETE, false, Map.of()))).isEmpty();
    }

    @Test
    void the_record_applies_only_to_its_incarnation_and_to_the_current_database_of_the_cluster() {
        record(OWN);
        ClusterState restored =
                INCOMPLETE.change().systemIdentifier(Optional.of(5L)).build();
        assertThat(LastCopy.acknowledged(view(INCOMPLETE))).contains(OWN);
        assertThat(LastCopy.acknowledged(view(restored))).isEmpty();

        server.incarnation(Optional.of(incarnation(NODE_C, 2)));
        assertThat(LastCopy.acknowledged(view(INCOMPLETE))).isEmpty();
    }

    @Test
    void the_fork_that_the_primary_reports_counts_until_the_loss_is_accepted() {
        record(OWN);
        reportFork(COMPLETE, END);
        assertThat(LastCopy.kept(view(COMPLETE))).isEmpty();

        reportFork(COMPLETE, EARLIER);
        assertThat(LastCopy.kept(view(COMPLETE))).contains(OWN);
        assertThat(LastCopy.kept(view(abandoning(COMPLETE)))).isEmpty();
    }

    @Test
    void a_quorum_recovery_abandons_a_forgotten_promotion_unless_the_node_is_recorded_as_keeping_it() {
        record(FORGOTTEN);
        ClusterState recovered =
                after(FIRST).change().lastEpoch(EPOCH.afterRecovery()).build();

        assertThat(LastCopy.kept(view(after(FIRST)))).contains(FORGOTTEN);
        assertThat(LastCopy.kept(view(recovered))).isEmpty();
        assertThat(LastCopy.kept(view(keptBy(NODE_C, recovered)))).contains(FORGOTTEN);
        assertThat(LastCopy.kept(view(keptBy(NODE_A, recovered)))).isEmpty();
    }

    @Test
    void a_forced_promotion_of_foreign_data_ends_the_refusal_only_on_the_promoted_node() {
        record(FORGOTTEN);
        NodeView promoted = view(after(FIRST, foreign(NODE_C, 4, 3)));

        assertThat(LastCopy.kept(promoted)).isEmpty();
        assertThat(LastCopy.hasAmbiguousTimeline(promoted)).isFalse();
        assertThat(LastCopy.kept(view(after(FIRST, foreign(NODE_B, 4, 3))))).contains(FORGOTTEN);
    }

    @Test
    void only_the_latest_promotion_of_foreign_data_counts() {
        record(FORGOTTEN);

        assertThat(LastCopy.kept(view(after(FIRST, foreign(NODE_C, 4, 3), foreign(NODE_B, 5, 4)))))
                .contains(FORGOTTEN);
    }

    @Test
    void an_ordinary_promotion_of_this_node_does_not_end_the_refusal() {
        record(OWN);

        assertThat(LastCopy.kept(view(after(FIRST, promotion(NODE_C, 3, 2, EARLIER)))))
                .contains(OWN);
    }

    @Test
    void a_timeline_number_that_the_raft_log_has_issued_twice_is_ambiguous() {
        record(FORGOTTEN);

        assertThat(LastCopy.hasAmbiguousTimeline(view(COMPLETE))).isTrue();
        assertThat(LastCopy.hasAmbiguousTimeline(view(after(FIRST)))).isFalse();
    }

    @Test
    void a_standby_is_cloned_after_another_node_was_promoted_with_foreign_data() {
        record(OWN);

        assertThat(LineageEvaluation.read(view(COMPLETE))).isEqualTo(Lineage.IN_LINE);
        assertThat(LineageEvaluation.read(view(after(FIRST, foreign(NODE_B, 3, 2)))))
                .isEqualTo(Lineage.DAMAGED);
    }

    @Test
    void a_clone_of_the_foreign_data_is_not_cloned_again() {
        Promotion forced = foreign(NODE_B, 3, 2);
        record(AcknowledgedWal.after(forced, END));

        assertThat(LastCopy.hasAmbiguousTimeline(view(after(FIRST, forced)))).isFalse();
    }

    @Test
    void a_node_is_not_rewound_across_an_unreported_promotion_before_the_primary_has_reported_the_fork() {
        record(OWN);
        ClusterState withGap = after(FIRST, promotion(NODE_B, 4, 3, Lsn.parse("0/4000000")));

        assertThat(LastCopy.isForkUnrecorded(view(withGap))).isTrue();
        assertThat(LineageEvaluation.read(view(withGap))).isEqualTo(Lineage.NOT_TOLD);
        assertThat(LastCopy.isForkUnrecorded(view(abandoning(withGap)))).isFalse();
        assertThat(LastCopy.isForkUnrecorded(view(COMPLETE))).isFalse();
    }

    @Test
    void without_its_own_record_a_node_that_the_raft_log_names_keeps_data_that_has_diverged() {
        assertThat(LastCopy.isLastCopyOnlyByRaftLog(view(keptBy(NODE_C, INCOMPLETE))))
                .isTrue();
        assertThat(LastCopy.isLastCopyOnlyByRaftLog(view(keptBy(NODE_A, INCOMPLETE))))
                .isFalse();
        assertThat(LastCopy.isLastCopyOnlyByRaftLog(view(keptBy(NODE_C, COMPLETE))))
                .isFalse();

        reportFork(COMPLETE, EARLIER);
        assertThat(LastCopy.isLastCopyOnlyByRaftLog(view(keptBy(NODE_C, COMPLETE))))
                .isTrue();
    }

    @Test
    void a_primary_gives_way_only_for_a_failover_to_a_reachable_node_that_refuses_its_rewind() {
        ClusterState failover = ClusterStates.switchingOver(Switchover.Kind.FAILOVER);
        ClusterState switchover = ClusterStates.switchingOver(Switchover.Kind.SWITCHOVER);
        NodeStatus ordinary = Observations.standby(NODE_B);
        NodeStatus refusing = Observations.refusing(ordinary, ProblemCode.REWIND_REFUSED.remark("keeps commits"));

        assertThat(isChosenElsewhere(failover, refusing, Duration.ZERO)).isTrue();
        assertThat(isChosenElsewhere(failover, refusing, Duration.ofMinutes(1))).isFalse();
        assertThat(isChosenElsewhere(failover, ordinary, Duration.ZERO)).isFalse();
        assertThat(isChosenElsewhere(switchover, refusing, Duration.ZERO)).isFalse();
    }

    private boolean isChosenElsewhere(ClusterState state, NodeStatus target, Duration age) {
        return LastCopy.isChosenElsewhere(view(state, true, Map.of(target.node(), new SeenStatus(target, age))));
    }

    private void record(AcknowledgedWal own) {
        FlushedWal flushed = new FlushedWal(incarnation(NODE_C), SYSTEM_IDENTIFIER, own.position(), false);
        memory.withWal(Optional.of(flushed.withAcknowledged(own)), Optional.empty());
        server.position(own.position());
    }

    private void reportFork(ClusterState state, Lsn fork) {
        memory.withUpstreamAnswer(new UpstreamAnswer(
                state.lastEpoch(), OWN.position(), UpstreamAnswer.Verdict.DIVERGED, "a test", Optional.of(fork)));
    }

    private static Promotion promotion(NodeId holder, long timeline, long parent, Lsn fork) {
        return promotion(holder, timeline, parent, fork, false);
    }

    private static Promotion promotion(NodeId holder, long timeline, long parent, Lsn fork, boolean isForeign) {
        return new Promotion(
                new Epoch(timeline - 1),
                1,
                holder,
                new Timeline(timeline),
                new Timeline(parent),
                fork,
                "a test",
                0,
                timeline,
                isForeign,
                ReasonFields.NONE);
    }

    private static Promotion foreign(NodeId holder, long timeline, long parent) {
        return promotion(holder, timeline, parent, END, true);
    }

    /** Returns a cluster with this history, in which the node of the last promotion holds the lease. */
    private static ClusterState after(Promotion... history) {
        Promotion last = history[history.length - 1];
        Lease lease = new Lease(last.holder(), last.epoch(), Duration.ofSeconds(6), 1, "a test", Optional.empty(), 0);
        return ClusterStates.quorum(ClusterStates.healthy())
                .change()
                .history(List.of(history))
                .lease(Optional.of(lease))
                .lastEpoch(last.epoch())
                .lastTimeline(Optional.of(new ReservedTimeline(last.epoch(), last.timeline())))
                .build();
    }

    private static ClusterState abandoning(ClusterState state) {
        return state.change()
                .acknowledgements(Acknowledgements.NONE.abandoning(TIMELINE))
                .build();
    }

    private static ClusterState keptBy(NodeId node, ClusterState state) {
        return state.change()
                .acknowledgements(Acknowledgements.NONE.withKept(node, true))
                .build();
    }

    private NodeView view(ClusterState state) {
        return view(state, true, Map.of());
    }

    private NodeView view(ClusterState state, boolean isCaughtUp, Map<NodeId, SeenStatus> others) {
        return new NodeView(
                NODE_C,
                state,
                false,
                isCaughtUp,
                server.build(),
                LeaseView.NONE,
                GuardView.IDLE,
                RenewalView.NOT_DUE,
                memory.remembered(),
                others);
    }
}
