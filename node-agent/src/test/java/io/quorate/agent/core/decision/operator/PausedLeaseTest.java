package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.coordinator;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.PauseState.Kind;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the messages name a way out when the primary fails during a pause. */
final class PausedLeaseTest {
    private static final String COMMAND = "clusterctl declare-down node-a --epoch 7";

    @ParameterizedTest
    @EnumSource(names = {"PAUSED", "RESUMING"})
    void the_hints_for_an_unreachable_holder_name_the_declaration_and_do_not_advise_waiting(Kind pause) {
        List<Finding> findings =
                ProblemFinder.find(healthy().pause(pause).silent(A).view(), coordinator());

        assertThat(findings.get(0).hint().commands()).startsWith(COMMAND);
        assertThat(findings).noneMatch(finding -> finding.remedy().contains("wait"));
    }

    @ParameterizedTest
    @EnumSource(names = {"PAUSED", "RESUMING"})
    void a_failover_and_a_removal_are_refused_and_name_the_declaration(Kind pause) {
        ClusterView view = healthy().pause(pause).silent(A).view();

        assertThat(FailoverPreflight.check(view, B))
                .isInstanceOf(Preflight.Refused.class)
                .asString()
                .contains(COMMAND);
        assertThat(new MemberRemoval(view, C, A, Optional.empty()).refusals())
                .singleElement()
                .asString()
                .contains(COMMAND);
        assertThat(NextPrimary.of(view, B).reasons()).anyMatch(reason -> reason.contains(COMMAND));
    }

    @Test
    void the_hint_for_a_holder_whose_agent_runs_without_a_primary_is_to_resume() {
        ClusterView view = healthy()
                .pause(Kind.PAUSED)
                .reports(StatusBuilder.standby("node-a", "node-b"))
                .view();

        Finding first = ProblemFinder.find(view, coordinator()).get(0);

        assertThat(first.code()).isEqualTo("promotion_pending");
        assertThat(first.hint().commands()).startsWith("clusterctl resume");
    }

    @Test
    void outside_a_pause_no_hint_names_the_declaration() {
        assertThat(ProblemFinder.find(healthy().silent(A).view(), coordinator()))
                .noneMatch(finding -> finding.remedy().contains("declare-down"));
    }

    @Test
    void the_restart_of_a_stopped_standby_is_accepted_although_commits_wait_for_it() {
        TestCluster cluster = TestCluster.healthy()
                .sync(TestCluster.established(TestCluster.B))
                .pause(PauseState.Kind.PAUSED);
        assertThat(RestartPreflight.check(cluster.view(), TestCluster.B, false, false))
                .isNotEmpty();

        TestCluster stopped = cluster.reports(StatusBuilder.unknown("node-b", NodeState.STOPPED));

        assertThat(RestartPreflight.check(stopped.view(), TestCluster.B, false, false))
                .isEmpty();
    }

    @Test
    void a_standby_whose_rebuild_was_interrupted_gets_a_command_that_is_accepted() {
        TestCluster cluster = TestCluster.healthy()
                .pause(PauseState.Kind.PAUSED)
                .reports(StatusBuilder.unknown("node-b", NodeState.STOPPED).data(DataDirectory.UNFINISHED));
        assertThat(adviceForB(cluster)).contains("run 'clusterctl reinit node-b'");

        assertThat(adviceForB(cluster.notEstablished())).contains("run 'clusterctl resume'");
    }

    @Test
    void the_kind_of_a_hint_decides_how_a_pause_changes_it() {
        Remarks failure = new Remarks(
                Optional.of(ProblemCode.REWIND_FAILED.remark("failed")),
                List.of(),
                List.of(),
                false,
                BackupReport.NONE);
        TestCluster cluster = healthy()
                .pause(Kind.PAUSED)
                .reports(StatusBuilder.unknown("node-b", NodeState.STOPPED).remarks(failure));
        Finding finding = Finding.of(B, ProblemCode.NOT_STREAMING, "does not stream");
        String resume = "the agents do not correct this in a pause: run 'clusterctl resume'";

        assertThat(List.of(Hint.toWait("advice"), Hint.forPause("advice"), Hint.of("advice")))
                .map(hint -> LastingStates.withWayOut(cluster.view(), finding.withHint(hint))
                        .remedy())
                .containsExactly(resume, "advice", resume + ", and advice");
        assertThat(adviceForB(cluster)).isEqualTo(resume);
    }

    private static String adviceForB(TestCluster cluster) {
        return ProblemFinder.find(cluster.view(), TestCluster.coordinator()).stream()
                .filter(finding -> finding.code().equals(ProblemCode.NOT_STREAMING.id()))
                .findFirst()
                .orElseThrow()
                .remedy();
    }
}
