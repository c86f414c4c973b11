package io.quorate.client.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.NodeAnswers;
import io.quorate.client.Statuses;
import io.quorate.client.check.Finding.Judgement;
import io.quorate.common.ProblemCode;
import io.quorate.proto.v1.BackupFigures;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the verdicts of {@code clusterctl check} with the severities of the Prometheus rules. */
class BackupAlertsTest {
    private static final Path RULES = Path.of("../deploy/monitoring/alerts.yml");

    /** This page is generated from the agent's metrics, so it lists every alarm. */
    private static final Path METRICS = Path.of("../deploy/docs/reference/metrics.md");

    private static final Pattern RULE = Pattern.compile("(?s)expr: ([^\\n]*quorate_alarm_[^\\n]*).*?severity: (\\w+)");
    private static final Pattern NAME_MATCHER = Pattern.compile("__name__([=!])~\"([^\"]+)\"");

    static Stream<String> alarms() throws IOException {
        return Pattern.compile("(?m)^\\| `quorate_alarm_(\\w+)`")
                .matcher(Files.readString(METRICS))
                .results()
                .map(found -> found.group(1));
    }

    private static boolean selects(String expression, String metric) {
        Matcher matchers = NAME_MATCHER.matcher(expression);
        return expression.contains("__name__")
                ? matchers.results()
                        .allMatch(each ->
                                metric.matches(each.group(2)) == each.group(1).equals("="))
                : expression.matches(".*\\b" + metric + "\\b.*");
    }

    private static ClusterStatus.Builder statusWith(String alarm) {
        ClusterStatus.Builder status = Statuses.healthy();
        status.getMembersBuilder(0)
                .getStatusBuilder()
                .setBackups(BackupFigures.newBuilder().setWanted(true).addAlarms(alarm));
        return status;
    }

    private static Judgement archive(ClusterStatus.Builder status, String node) {
        return AgentChecks.archive(
                status.build(), NodeAnswers.reply(node).build(), new Limits(List.of(), List.of()).of(Check.ARCHIVE));
    }

    @ParameterizedTest
    @MethodSource("alarms")
    void exactly_one_rule_fires_for_an_alarm_and_has_the_severity_of_the_check(String alarm) throws IOException {
        Verdict verdict = Verdict.worst(List.of(
                ClusterChecks.backup(statusWith(alarm).build()).verdict(),
                archive(statusWith(alarm), "n1").verdict()));

        assertThat(RULE.matcher(Files.readString(RULES))
                        .results()
                        .filter(rule -> selects(rule.group(1), "quorate_alarm_" + alarm))
                        .map(rule -> rule.group(2)))
                .containsExactly(verdict.name().toLowerCase(Locale.ROOT));
    }

    @Test
    void a_cluster_without_backups_is_a_warning_that_names_the_declaration() {
        Judgement judgement =
                ClusterChecks.backup(Statuses.healthy().setLacksBackups(true).build());

        assertThat(judgement.verdict()).isEqualTo(Verdict.WARNING);
        assertThat(judgement.text()).contains("clusterctl settings set check.allow_no_backups=on");
    }

    @Test
    void a_primary_without_an_archiver_is_critical() {
        ClusterStatus.Builder status = Statuses.healthy()
                .addProblems(Problem.newBuilder().setNode("n1").setCode(ProblemCode.ARCHIVER_MISSING.id()));

        assertThat(archive(status, "n1").verdict()).isEqualTo(Verdict.CRITICAL);
        assertThat(archive(status, "n2").verdict()).isEqualTo(Verdict.OK);
    }

    @Test
    void a_standby_leaves_a_stuck_archiver_to_the_primary_unless_there_is_none() {
        assertThat(archive(statusWith("archive_stuck"), "n2")).isEqualTo(Judgement.ok("standby: the primary archives"));
        assertThat(archive(statusWith("archive_stuck").clearPrimary(), "n2").verdict())
                .isEqualTo(Verdict.CRITICAL);
    }
}
