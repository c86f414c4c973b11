package io.quorate.agent.core.decision.standbycluster;

import static io.quorate.agent.core.decision.standbycluster.TestSurveys.SILENT;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.at;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.primary;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.decision.standbycluster.RoleChange.Verdict;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.PauseState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DemotionCheckTest {
    private static final SourceHost CAUGHT_UP = standby("s1", at(5, 10_000));

    private final TestCluster cluster = TestCluster.healthy();
    private Optional<List<String>> slots = Optional.of(List.of());

    @Test
    void a_planned_demotion_needs_a_host_that_has_caught_up() {
        assertThat(check(CAUGHT_UP, SILENT).command())
                .contains(new SourceCommand.Follow(TestCluster.EPOCH, ClusterStates.SOURCE, false));
        assertThat(check(standby("s1", at(4, 10_000))).verdict()).isEqualTo(Verdict.NOT_YET);
        cluster.reports(StatusBuilder.primary("node-a").position(5, 1L << 32));
        assertThat(check(CAUGHT_UP).verdict()).isEqualTo(Verdict.NOT_YET);
    }

    @Test
    void a_silent_source_and_a_paused_cluster_are_refused() {
        assertThat(check(SILENT).verdict()).isEqualTo(Verdict.REFUSED);
        cluster.pause(PauseState.Kind.PAUSED);
        assertThat(check(CAUGHT_UP).verdict()).isEqualTo(Verdict.REFUSED);
    }

    @Test
    void a_cluster_without_a_primary_can_only_follow_a_writable_source() {
        cluster.withoutHolder(false);
        assertThat(check(CAUGHT_UP).verdict()).isEqualTo(Verdict.NOT_YET);
        RoleChange change = check(primary("s1", at(106, 9000)));
        assertThat(change.command()).contains(new SourceCommand.Follow(TestCluster.EPOCH, ClusterStates.SOURCE, true));
        assertThat(change.reason()).contains("discarded");
    }

    @Test
    void a_repeated_demotion_changes_nothing_unless_the_source_has_gone_back_to_an_older_timeline() {
        TestSurveys surveys = new TestSurveys();
        surveys.recorded(primary("s1", at(6, 1100)));
        assertThat(Stream.of(SILENT, primary("s1", at(6, 1200)), primary("s2", at(4, 900)))
                        .map(host -> new DemotionCheck(surveys.of(host), ClusterStates.SOURCE, false, slots)
                                .run()
                                .verdict()))
                .containsExactly(Verdict.ALREADY_DONE, Verdict.ALREADY_DONE, Verdict.ACCEPTED);
    }

    @Test
    void the_confirmation_of_a_planned_demotion_does_not_allow_discarding_commits() {
        String plan = check(CAUGHT_UP).reason();
        RoleChange lossy = check(primary("s1", at(106, 9000)));

        assertThat(check(CAUGHT_UP).limitedTo(plan).command()).isPresent();
        assertThat(lossy.limitedTo(plan).command()).isEmpty();
        assertThat(lossy.limitedTo(plan).reason()).contains("has changed", "discarded");
        assertThat(lossy.limitedTo("")).isEqualTo(lossy);
    }

    @Test
    void the_loss_of_a_logical_slot_must_be_accepted_although_no_node_has_reported_it() {
        slots = Optional.empty();
        assertThat(check(CAUGHT_UP).verdict()).isEqualTo(Verdict.NOT_YET);
        slots = Optional.of(List.of("changes"));
        assertThat(check(CAUGHT_UP).reason()).contains("--accept-slot-loss to drop changes");
        assertThat(new DemotionCheck(
                                new SourceSurvey(cluster.view(), List.of(CAUGHT_UP)), ClusterStates.SOURCE, true, slots)
                        .run()
                        .verdict())
                .isEqualTo(Verdict.ACCEPTED);
    }

    @Test
    void a_copy_on_a_standby_counts_until_the_primary_has_listed_its_slots() {
        slots = Optional.empty();
        SlotReport copies = new SlotReport(
                TestCluster.EPOCH,
                List.of(new SlotReport.Slot("changes", "app", "pgoutput", SlotReport.Status.PROTECTED, "")));
        cluster.reports(StatusBuilder.standby("node-b", "node-a").remarks(Remarks.NONE.withSlots(Optional.of(copies))));
        cluster.reports(StatusBuilder.primary("node-a").remarks(Remarks.NONE.withSlots(Optional.of(SlotReport.NONE))));
        assertThat(check(CAUGHT_UP).reason()).endsWith("--accept-slot-loss to drop changes");

        slots = Optional.of(List.of());
        assertThat(check(CAUGHT_UP).verdict()).isEqualTo(Verdict.ACCEPTED);
    }

    private RoleChange check(SourceHost... hosts) {
        return new DemotionCheck(new SourceSurvey(cluster.view(), List.of(hosts)), ClusterStates.SOURCE, false, slots)
                .run();
    }
}
