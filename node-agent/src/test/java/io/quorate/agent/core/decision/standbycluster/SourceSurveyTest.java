package io.quorate.agent.core.decision.standbycluster;

import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.REFUSING;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.SILENT;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.at;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.primary;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.relay;
import static io.quorate.agent.core.decision.standbycluster.TestSurveys.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.command.SourceCommand;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SourceSurveyTest {
    private final TestSurveys surveys = new TestSurveys();

    @Test
    void the_primary_on_the_latest_timeline_is_recorded_once() {
        SourceHost.Known latest = primary("s2", at(7, 1200));
        assertThat(upstream(primary("s1", at(6, 9000)), latest)).contains("s2:5432");
        surveys.recorded(latest);
        assertThat(upstream(latest)).isEmpty();
        assertThat(surveys.of(latest).problem()).isEmpty();
    }

    @Test
    void a_stale_primary_is_reported_and_not_followed() {
        surveys.recorded(primary("s2", at(7, 1200)));
        SourceSurvey survey = surveys.of(primary("s1", at(6, 9000)), SILENT);
        assertThat(survey.report()).isEmpty();
        assertThat(survey.problem().orElseThrow().text()).contains("older timeline 6");
    }

    @Test
    void a_host_with_other_data_is_reported_and_not_followed() {
        SourceSurvey survey = surveys.of(
                new SourceHost.Known(primary("s1", at(6, 1200)).server(), 42, 16, false, Set.of(), Optional.empty()));
        assertThat(survey.report()).isEmpty();
        assertThat(survey.problem().orElseThrow().text()).contains("system identifier is 42");
    }

    @Test
    void a_standby_supplies_missing_wal_unless_a_member_still_streams() {
        surveys.recorded(primary("s2", at(6, 1000)));
        assertThat(upstream(standby("s1", at(6, 1100)), SILENT)).isEmpty();
        assertThat(upstream(standby("s1", at(6, 1200)), SILENT)).contains("s1:5432");
        surveys.cluster.reports(TestSurveys.node(B, 6, 1100).state(NodeState.STREAMING));
        assertThat(upstream(standby("s1", at(6, 1200)), SILENT)).isEmpty();
    }

    @Test
    void a_host_on_an_older_timeline_is_replaced_because_no_node_can_follow_it() {
        SourceHost.Known diverged = standby("s2", at(5, 900));
        surveys.recorded(diverged);
        assertThat(upstream(standby("s1", at(6, 1100)), diverged)).contains("s1:5432");
    }

    @Test
    void a_cluster_with_its_own_primary_reports_a_second_one() {
        SourceSurvey survey = new SourceSurvey(TestCluster.healthy().view(), List.of(primary("s1", at(4, 900))));
        assertThat(survey.report()).isEmpty();
        assertThat(survey.problem().orElseThrow().code()).isEqualTo(ProblemCode.SOURCE_IS_PRIMARY);
    }

    @Test
    void an_error_never_counts_as_the_absence_of_a_primary() {
        assertThat(surveys.of(REFUSING).problem().orElseThrow().text()).startsWith("could not determine");
        ClusterView promoted = TestCluster.healthy().view();
        assertThat(new SourceSurvey(promoted, List.of(REFUSING)).problem().map(Remark::code))
                .contains(ProblemCode.SOURCE_ROLE_UNKNOWN);
        SourceHost own = new SourceHost.Unknown("node-b:5432", "is full", SourceHost.Cause.ERROR, Optional.of(B));
        assertThat(new SourceSurvey(promoted, List.of(SILENT, own)).problem()).isEmpty();
    }

    @Test
    void a_streaming_standby_is_followed_unless_another_node_reaches_the_primary() {
        SourceHost.Known relay = relay(at(6, 1100));
        assertThat(surveys.of(relay).report().orElseThrow().server().isLive()).isTrue();
        surveys.recorded(relay);
        assertThat(surveys.of(relay, SILENT).problem()).isEmpty();
        assertThat(surveys.of(standby("s1", at(6, 1100))).problem()).isPresent();
        surveys.recorded(primary("s2", at(6, 1100)));
        assertThat(upstream(relay, SILENT)).isEmpty();
        Remarks lost = Remarks.of(surveys.of(relay, SILENT).problem().stream().toList());
        surveys.cluster
                .state()
                .members()
                .keySet()
                .forEach(node ->
                        surveys.cluster.reports(TestSurveys.node(node, 6, 1100).remarks(lost)));
        assertThat(upstream(relay, SILENT)).contains("s1:5432");
    }

    @Test
    void an_earlier_format_records_a_streaming_standby_like_any_other() {
        surveys.format = SourceCommand.FORMAT;
        assertThat(surveys.of(relay(at(6, 1200))).report().orElseThrow().formatVersion())
                .isEqualTo(SourceCommand.FORMAT);
    }

    private Optional<String> upstream(SourceHost... hosts) {
        return surveys.of(hosts).report().map(report -> report.server().address());
    }
}
