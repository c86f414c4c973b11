package io.quorate.client.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Statuses;
import io.quorate.client.model.AwaitedState;
import io.quorate.client.model.ClusterHealth;
import io.quorate.client.model.UnmetConditions;
import io.quorate.common.ProblemCode;
import io.quorate.common.status.ProblemList;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.HealthEffect;
import io.quorate.proto.v1.HealthFinding;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that {@code check}, {@code wait} and the exit code of {@code status} agree about what an agent has found. */
class ServerHealthChecksTest {
    @ParameterizedTest
    @CsvSource({
        "0, WRITES_REFUSED, CRITICAL, DEGRADED",
        "0, UNKNOWN, UNKNOWN, DEGRADED",
        "0, WARNING, WARNING, HEALTHY",
        "0, DISK_SPACE, OK, HEALTHY",
        "1, NOT_REPLAYING, WARNING, DEGRADED",
        "1, UNKNOWN, UNKNOWN, DEGRADED",
        "1, WRITES_REFUSED, WARNING, HEALTHY"
    })
    void a_finding_decides_the_verdict(int member, String effect, Verdict verdict, ClusterHealth health) {
        ClusterStatus.Builder builder = Statuses.healthy();
        builder.getMembersBuilder(member)
                .getStatusBuilder()
                .getHealthBuilder()
                .setServerChecked(true)
                .addFindings(HealthFinding.newBuilder()
                        .setEffect(HealthEffect.valueOf("HEALTH_EFFECT_" + effect))
                        .setSummary("summary")
                        .setDetail("detail"));
        ClusterStatus status = builder.build();

        Finding.Judgement judgement =
                member == 0 ? ClusterChecks.primary(status) : StateChecks.role(status, status.getMembers(member));

        assertThat(judgement.verdict()).isEqualTo(verdict);
        assertThat(judgement.text().endsWith("summary: detail")).isEqualTo(verdict != Verdict.OK);
        assertThat(ClusterHealth.of(status)).isEqualTo(health);
        assertThat(missing("healthy", status).isEmpty()).isEqualTo(health == ClusterHealth.HEALTHY);
    }

    @Test
    void a_primary_that_was_not_checked_yet_is_unknown_unless_its_agent_is_of_an_earlier_version() {
        ClusterStatus.Builder status = Statuses.healthy();
        assertThat(ClusterChecks.primary(status.build()).verdict()).isEqualTo(Verdict.OK);

        status.getMembersBuilder(0).getStatusBuilder().getHealthBuilder().setServerChecked(false);

        assertThat(ClusterChecks.primary(status.build()).verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(missing("primary", status.build())).containsExactly("on n1, PostgreSQL has not been checked yet");
    }

    @ParameterizedTest
    @CsvSource({"UNFIT_COLLATION, CRITICAL", "UNFIT_LIBRARY, OK"})
    void of_the_defects_that_all_nodes_share_only_a_sort_order_is_critical(ProblemCode code, Verdict verdict) {
        ClusterStatus status = Statuses.healthy()
                .addProblems(ProblemList.problem("", code, "on n1, n2, n3"))
                .build();

        assertThat(ClusterChecks.primary(status).verdict()).isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({"0, false, CRITICAL, DEGRADED", "1, true, WARNING, DEGRADED", "1, false, OK, HEALTHY"})
    void a_defect_counts_on_the_primary_and_on_a_standby_that_is_less_fit(
            int member, boolean isUnfit, Verdict verdict, ClusterHealth health) {
        ClusterStatus.Builder builder = Statuses.healthy();
        String node =
                builder.getMembersBuilder(member).setUnfit(isUnfit).getMember().getName();
        ClusterStatus status = builder.addProblems(
                        ProblemList.problem(node, ProblemCode.UNFIT_LIBRARY, "ip4r is missing"))
                .build();
        Finding.Judgement judgement =
                member == 0 ? ClusterChecks.primary(status) : StateChecks.role(status, status.getMembers(member));

        assertThat(judgement.verdict()).isEqualTo(verdict);
        assertThat(judgement.text().contains("ip4r is missing; install")).isEqualTo(verdict != Verdict.OK);
        assertThat(ClusterHealth.of(status)).isEqualTo(health);
        assertThat(missing("healthy", status).isEmpty()).isEqualTo(health == ClusterHealth.HEALTHY);
        assertThat(missing("streaming", status)).isEmpty();
    }

    @Test
    void a_standby_with_paused_replay_does_not_count_as_streaming() {
        ClusterStatus.Builder status = Statuses.healthy();
        status.getMembersBuilder(1).getStatusBuilder().setReplayPaused(true);

        assertThat(missing("streaming", status.build())).containsExactly("on n2, WAL replay is paused");
        assertThat(missing("streaming=n3", status.build())).isEmpty();
        assertThat(ClusterHealth.of(status.build())).isEqualTo(ClusterHealth.DEGRADED);
    }

    private static List<String> missing(String state, ClusterStatus status) {
        return UnmetConditions.of(status, AwaitedState.parse(state));
    }
}
