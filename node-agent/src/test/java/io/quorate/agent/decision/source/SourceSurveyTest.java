package io.quorate.agent.decision.source;

import static io.quorate.agent.decision.operator.TestCluster.B;
import static io.quorate.agent.decision.source.TestSurveys.SILENT;
import static io.quorate.agent.decision.source.TestSurveys.at;
import static io.quorate.agent.decision.source.TestSurveys.primary;
import static io.quorate.agent.decision.source.TestSurveys.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.decision.operator.TestCluster;
import io.quorate.agent.observation.NodeState;
import io.quorate.common.ProblemCode;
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

    private Optional<String> upstream(SourceHost... hosts) {
        return surveys.of(hosts).report().map(report -> report.server().address());
    }
}
