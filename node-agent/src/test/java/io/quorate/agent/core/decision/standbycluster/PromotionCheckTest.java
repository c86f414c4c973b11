package io.quorate.agent.core.decision.standbycluster;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.REFUSING;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.SILENT;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.at;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.demoted;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.follower;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.primary;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.relay;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.decision.standbycluster.RoleChange.Verdict;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PromotionCheckTest {
    private static final WalPosition CHECKPOINT = at(6, 1000);
    private static final WalPosition END = at(6, 1100);

    private final TestSurveys surveys = new TestSurveys();
    private Optional<NodeId> wanted = Optional.empty();
    private boolean endsWithCheckpoint = true;
    private boolean ignoresUnknownRoles;

    @Test
    void a_primary_or_a_pause_refuses_even_a_confirmed_promotion() {
        assertThat(check(true, primary("s1", END)).verdict()).isEqualTo(Verdict.REFUSED);
        surveys.cluster.pause(PauseState.Kind.PAUSED);
        assertThat(check(true, SILENT).verdict()).isEqualTo(Verdict.REFUSED);
    }

    @Test
    void one_host_of_a_demoted_quorate_cluster_makes_a_confirmation_unnecessary() {
        surveys.cluster.reports(TestSurveys.node(TestCluster.C, 6, 900));
        RoleChange change = check(false, demoted(END, CHECKPOINT), SILENT);
        assertThat(change.isLossless()).isTrue();
        assertThat(command(change).isConfirmed()).isFalse();
        assertThat(command(change).copies()).extracting(Promise::node).containsExactly(A, B);
    }

    @Test
    void another_source_must_follow_this_cluster_and_answer_on_all_hosts() {
        assertThat(check(false, follower(END), follower(END)).verdict()).isEqualTo(Verdict.ACCEPTED);
        assertThat(check(false, follower(END), standby("s2", END)).verdict()).isEqualTo(Verdict.NEEDS_CONFIRMATION);
        assertThat(check(false, follower(END), SILENT).verdict()).isEqualTo(Verdict.NEEDS_CONFIRMATION);
        assertThat(check(true, follower(END), SILENT).isLossless()).isFalse();
    }

    @Test
    void a_source_in_its_own_switchover_needs_a_confirmation() {
        assertThat(List.of(check(false, standby("s1", END)), check(false, demoted(END, at(4, 500)))))
                .allMatch(change -> change.verdict() == Verdict.NEEDS_CONFIRMATION && change.isLossless());
    }

    @Test
    void the_own_checkpoint_needs_a_confirmation() {
        surveys.nodesAt(5, 1100);
        surveys.demotedAt = Optional.of(at(5, 1000));
        RoleChange change = check(false, follower(at(5, 1100)));
        assertThat(change.verdict()).isEqualTo(Verdict.NEEDS_CONFIRMATION);
        assertThat(change.isLossless()).isTrue();
    }

    @Test
    void a_promotion_waits_for_wal_that_can_still_arrive_or_be_replayed() {
        assertThat(check(true, standby("s1", at(6, 1200))).verdict()).isEqualTo(Verdict.NOT_YET);
        assertThat(check(true, new SourceHost.Unknown("s1:5432", "is starting", SourceHost.Cause.IN_TRANSITION))
                        .verdict())
                .isEqualTo(Verdict.NOT_YET);
        surveys.cluster.reports(TestSurveys.node(A, 6, 1100).replayed(1000));
        assertThat(check(true, follower(END)).verdict()).isEqualTo(Verdict.NOT_YET);
    }

    @Test
    void a_crashed_source_may_have_lost_commits() {
        endsWithCheckpoint = false;
        assertThat(check(true, follower(END)).isLossless()).isFalse();
        surveys.recorded(primary("s2", at(6, 1500)));
        assertThat(command(check(true, SILENT)).lostBytes()).isEqualTo(400);
    }

    @Test
    void the_node_with_the_most_wal_is_chosen_unless_the_operator_accepts_the_loss() {
        surveys.cluster.reports(TestSurveys.node(B, 6, 1300));
        assertThat(check(true, SILENT).node()).contains(B);
        wanted = Optional.of(A);
        assertThat(command(check(true, SILENT)).lostBytes()).isEqualTo(200);
    }

    @Test
    void a_node_that_was_not_rewound_after_a_rehearsal_does_not_outrank_the_data_of_the_source() {
        SourceHost.Known source = standby("s1", at(3, 9500));
        surveys.recorded(source);
        surveys.nodesAt(3, 9500);
        surveys.cluster.reports(TestSurveys.node(B, 5, 1100));
        RoleChange change = check(true, source);
        assertThat(change.node()).contains(A);
        assertThat(change.isLossless()).isTrue();
    }

    @Test
    void the_own_checkpoint_does_not_cover_a_source_on_another_timeline() {
        surveys.nodesAt(5, 1100);
        surveys.demotedAt = Optional.of(at(5, 1000));
        assertThat(check(true, standby("s1", at(3, 9500))).isLossless()).isFalse();
    }

    @Test
    void an_earlier_checkpoint_than_that_of_the_own_demotion_is_a_loss() {
        surveys.nodesAt(5, 1100);
        surveys.demotedAt = Optional.of(at(5, 2000));
        RoleChange change = check(true, standby("s1", at(5, 1100)));
        assertThat(change.isLossless()).isFalse();
        assertThat(command(change).lostBytes()).isEqualTo(900);
    }

    @Test
    void an_earlier_checkpoint_than_that_of_the_demotion_of_the_source_is_a_loss() {
        assertThat(check(true, demoted(END, at(6, 2000))).isLossless()).isFalse();
    }

    @Test
    void a_cluster_that_has_diverged_from_a_demoted_source_learns_how_to_keep_all_commits() {
        RoleChange change = check(false, standby("s1", at(7, 1200), at(6, 1000)));
        assertThat(change.verdict()).isEqualTo(Verdict.NOT_YET);
        assertThat(change.reason()).contains("promote the source again");
    }

    @Test
    void a_host_that_answers_with_an_error_needs_its_own_override() {
        assertThat(check(true, REFUSING).verdict()).isEqualTo(Verdict.REFUSED);
        assertThat(check(false, demoted(END, CHECKPOINT), REFUSING).verdict()).isEqualTo(Verdict.NOT_YET);
        ignoresUnknownRoles = true;
        assertThat(check(false, REFUSING).verdict()).isEqualTo(Verdict.NEEDS_CONFIRMATION);
        assertThat(command(check(true, REFUSING)).isConfirmed()).isTrue();
        assertThat(check(true, primary("s1", END)).verdict()).isEqualTo(Verdict.REFUSED);
    }

    @Test
    void a_standby_that_still_receives_wal_shows_that_the_source_is_not_off() {
        assertThat(check(true, relay(END)).verdict()).isEqualTo(Verdict.REFUSED);
        ignoresUnknownRoles = true;
        assertThat(check(true, relay(END)).verdict()).isEqualTo(Verdict.ACCEPTED);
    }

    @Test
    void a_checkpoint_after_a_discarded_rehearsal_proves_a_demotion_but_a_used_one_does_not() {
        surveys.cluster.promoted(B, 7, 6);
        surveys.nodesAt(4, 9100);
        assertThat(check(false, follower(at(4, 9100))).verdict()).isEqualTo(Verdict.ACCEPTED);
        surveys.nodesAt(4, 9000);
        assertThat(check(false, demoted(at(4, 9000), at(4, 8900))).verdict()).isEqualTo(Verdict.NEEDS_CONFIRMATION);
    }

    @Test
    void a_promotion_in_place_waits_for_the_last_wal_of_the_former_primary() {
        SourceHost former =
                new SourceHost.Unknown("node-b:5432", "does not respond", SourceHost.Cause.SILENT, Optional.of(B));
        surveys.cluster.reports(
                StatusBuilder.unknown(B.name(), NodeState.STOPPED).noPosition());
        assertThat(check(true, former).verdict()).isEqualTo(Verdict.ACCEPTED);
        endsWithCheckpoint = false;
        assertThat(check(true, former).verdict()).isEqualTo(Verdict.NOT_YET);
        assertThat(check(true, SILENT).verdict()).isEqualTo(Verdict.ACCEPTED);
        wanted = Optional.of(A);
        assertThat(check(true, former).verdict()).isEqualTo(Verdict.ACCEPTED);
    }

    @Test
    void the_obstacles_of_the_cutover_are_shown_while_the_source_runs() {
        SourceHost.Known source = primary("s1", END);
        surveys.recorded(source);
        List.of(A, B, TestCluster.C)
                .forEach(node ->
                        surveys.cluster.reports(TestSurveys.node(node, 6, 1100).state(NodeState.STREAMING)));
        assertThat(check(false, source).findings().toString())
                .contains("no confirmation")
                .doesNotContain("obstacle");
        surveys.cluster.pause(PauseState.Kind.PAUSED).silent(B);
        assertThat(check(false, source, REFUSING).findings().toString())
                .contains("--source-is-off will be", "--ignore-unknown-role", "is paused", "node-b is not streaming");
    }

    @Test
    void a_standby_cannot_show_that_an_unlisted_primary_has_stopped() {
        surveys.record(relay(END));
        surveys.record(follower(END));
        assertThat(check(false, follower(END)))
                .matches(change -> change.verdict() == Verdict.NEEDS_CONFIRMATION && !change.isLossless());
        surveys.record(primary("s1", END));
        assertThat(check(false, follower(END)).verdict()).isEqualTo(Verdict.ACCEPTED);
    }

    private RoleChange check(boolean isConfirmed, SourceHost... hosts) {
        SourceSurvey survey = surveys.of(hosts);
        Optional<WalPosition> checkpoint = survey.view()
                .positionOf(A)
                .filter(end -> endsWithCheckpoint)
                .map(end -> at(end.timeline().number(), end.lsn().value() - 100));
        return new PromotionCheck(survey, A, checkpoint, wanted, isConfirmed, ignoresUnknownRoles, "ops").run();
    }

    private static SourceCommand.Promote command(RoleChange change) {
        return (SourceCommand.Promote) change.command().orElseThrow();
    }
}
