package io.quorate.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.page.MonitoringFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Uses the real promtool to check the alert rules and dashboard queries against the metrics that real agents report
 * during cluster failures.
 */
@Tag("slow")
@Tag("monitoring")
@Requires(tools = "prometheus")
class AlertsIT {
    private static final String NEW_EPOCH = "QuorateNewEpoch";
    private static final String NO_PRIMARY = "QuorateNoPrimary";
    private static final String NO_MAJORITY = "QuorateNoMajority";
    private static final String UNREACHABLE = "QuorateNodeUnreachable";
    private static final String SILENT = "QuorateClusterSilent";
    private static final String FIRING = "ALERTS{alertstate=\"firing\"}";
    private static final Pattern BACKUP_METRICS = Pattern.compile("quorate_(backup|dump|archive)_");

    @TempDir
    Path directory;

    private final List<Map<String, Object>> expectations = new ArrayList<>();
    private final List<Map<String, Object>> expectedAlerts = new ArrayList<>();

    @Tag("extended")
    @Test
    void a_failover_alone_does_not_page_but_a_missing_node_or_lost_majority_does() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            try (Scrapes scrapes = new Scrapes(cluster)) {
                int healthy = scrapes.after(15);
                expectSoFar(healthy);
                expectSamples(healthy, "group(quorate:manual{url=~'http://.+:[0-9]+/ui/manual'})", List.of("{}"));
                expectPanels(healthy, cluster.status().json().path("cluster").asText());

                cluster.crash(incident.primary(), "host");
                cluster.await(
                        "another primary",
                        Incident.WRITABLE,
                        now -> now.primary()
                                .filter(name -> !name.equals(incident.primary()))
                                .isPresent());
                expectSoFar(scrapes.after(5), NEW_EPOCH);
                expectSoFar(scrapes.after(65), NEW_EPOCH, UNREACHABLE);

                cluster.crash(cluster.status().primary().orElseThrow(), "host");
                expect(scrapes.after(40), FIRING, NEW_EPOCH, UNREACHABLE, NO_PRIMARY, NO_MAJORITY);

                cluster.repair();
                cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
                expect(scrapes.after(5), FIRING, NEW_EPOCH);

                cluster.crashHosts(cluster.names());
                expect(scrapes.after(35), FIRING, SILENT);
                runPromtool("1s", scrapes.series());
            }
        }
    }

    /**
     * Uses synthetic series, with one value per minute, for conditions that would take an hour or need a broken
     * repository.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            QuorateTooFewCopies    | quorate_acknowledgements_missing | 0     | 1        | 1
            QuorateWritesWait      | quorate_writes_wait              | 0     | 1        | 1
            QuorateWritesRefused   | quorate_writes_refused           | 0     | 1        | 1
            QuorateDiskFull        | quorate_disk_space_exhausted     | 0     | 1        | 1
            QuorateDiskSpaceLow    | quorate_disk_space_low           | 0     | 1        | 5
            QuorateWraparoundNear  | quorate_wraparound_near          | 0     | 1        | 5
            QuorateReplayStopped   | quorate_replay_stopped           | 0     | 1        | 5
            QuorateServerStateUnknown | quorate_server_check_failed   | 0     | 1        | 5
            QuorateArchiveStuck    | quorate_alarm_archive_stuck      | 0     | 1        | 0
            QuorateArchivingOff    | quorate_alarm_archiving_off      | 0     | 1        | 60
            QuorateBackupTrouble   | quorate_alarm_backup_failed      | 0     | 1        | 0
            QuorateBackupUnusable  | quorate_alarm_backup_damaged     | 0     | 1        | 1
            QuorateStandbyLags     | quorate_lag_bytes                | 65536 | 17000000 | 5
            QuorateRenewalsSlow    | quorate_renewal_worst_seconds    | 0.2   | 1.5      | 5
            QuorateNodeDegraded    | quorate_degraded_seconds         | 0     | 1.5      | 2
            QuorateNodeHasProblems | quorate_problems                 | 0     | 2        | 15
            QuorateClientCertificateExpires | quorate_client_certificate_expiry_timestamp_seconds | 2000000 | 1000000 | 0
                    QuoratePaused | quorate_paused                   | 0     | 1        | 60
            """)
    void the_other_alerts_fire_after_their_time(
            String alert, String metric, String normal, String abnormal, int minutes) throws IOException {
        String labels = "{cluster=\"demo\",node=\"n1\"}";
        expectSoFar(60 * (70 + minutes));
        expect(60 * (71 + minutes), FIRING, alert);

        runPromtool(
                "1m",
                Map.of(
                        metric + labels,
                        normal + "+0x70 " + abnormal + "+0x70",
                        "quorate_is_primary" + labels,
                        "1+0x141",
                        "quorate_alarm_dump_failed" + labels,
                        "0+0x141"));
    }

    @ParameterizedTest
    @CsvSource({"QuorateBackupTrouble, backup_failed, 0", "QuorateBackupUnusable, repository_unavailable, 1"})
    void an_alarm_of_the_second_repository_raises_the_alert_of_the_first(String alert, String alarm, int minutes)
            throws IOException {
        String labels = "{cluster=\"demo\",node=\"n1\"";
        expectSoFar(60 * (5 + minutes));
        expect(60 * (6 + minutes), FIRING, alert);

        runPromtool(
                "1m",
                Map.of(
                        "quorate_is_primary" + labels + "}",
                        "1+0x10",
                        "quorate_repo2_alarm" + labels + ",repo=\"2\",alarm=\"" + alarm + "\"}",
                        "0+0x5 1+0x4"));
    }

    @Test
    void only_a_failed_scheduled_operation_raises_an_alert() throws IOException {
        String labels = "{cluster=\"demo\",node=\"n1\"";
        expectSoFar(60 * 5);
        expect(60 * 6, FIRING, "QuorateScheduledOperationFailed");

        runPromtool(
                "1m",
                Map.of(
                        "quorate_is_primary" + labels + "}",
                        "1+0x10",
                        "quorate_problem" + labels + ",code=\"operation_scheduled\"}",
                        "1+0x5",
                        "quorate_problem" + labels + ",code=\"scheduled_operation_failed\"}",
                        "_x6 1+0x4"));
    }

    @ParameterizedTest
    @CsvSource({"QuorateStandbyUnfit, warning", "QuoratePrimaryUnfit, critical"})
    void an_unfit_node_raises_an_alert_but_a_shared_defect_does_not(String alert, String severity) throws IOException {
        String labels = "{cluster=\"demo\",node=\"n1\"";
        expectSoFar(60 * 5);
        expect(60 * 7, FIRING, alert);

        runPromtool(
                "1m",
                Map.of(
                        "quorate_is_primary" + labels + "}",
                        "1+0x10",
                        "quorate_problem" + labels
                                + ",code=\"unfit_collation\",scope=\"cluster\",severity=\"warning\"}",
                        "1+0x10",
                        "quorate_problem" + labels + ",code=\"unfit_library\",scope=\"node\",severity=\"" + severity
                                + "\"}",
                        "_x6 1+0x4"));
    }

    @Test
    void a_slot_that_stays_at_risk_raises_an_alert() throws IOException {
        String labels = "{cluster=\"demo\",node=\"n1\"";
        expectSoFar(60 * 14);
        expect(60 * 16, FIRING, "QuorateSlotAtRisk");

        runPromtool(
                "1m",
                Map.of(
                        "quorate_is_primary" + labels + "}",
                        "1+0x20",
                        "quorate_slot_at_risk" + labels + ",slot=\"a\"}",
                        "1+0x20"));
    }

    @ParameterizedTest
    @CsvSource({"rewind_refused, QuorateCommitsMissing", "archiver_missing, QuorateArchiverMissing"})
    void a_problem_that_loses_wal_raises_an_alert_at_once(String code, String alert) throws IOException {
        String labels = "{cluster=\"demo\",node=\"n1\"";
        expect(60, FIRING, alert);

        runPromtool(
                "1m",
                Map.of(
                        "quorate_is_primary" + labels + "}",
                        "1+0x2",
                        "quorate_problem" + labels + ",code=\"" + code + "\"}",
                        "1+0x2"));
    }

    @Test
    void a_standby_cluster_raises_alerts_only_about_its_source() throws IOException {
        String labels = "{cluster=\"demo\",node=\"n1\"";
        expectSoFar(120);
        expect(240, FIRING, "QuorateSourceUnavailable");
        expect(300, FIRING, "QuorateSourceIsPrimary", NEW_EPOCH);
        runPromtool(
                "1m",
                Map.of(
                        "quorate_is_primary" + labels + "}", "0 0 0 0 0 1",
                        "quorate_standby_cluster" + labels + "}", "1 1 1 1 1 0",
                        "quorate_epoch" + labels + "}", "1 2 2 2 2 3",
                        "quorate_problem" + labels + ",code=\"source_unavailable\"}", "_ _ _ 1 1 stale",
                        "quorate_problem" + labels + ",code=\"source_is_primary\"}", "_ _ _ _ _ 1"));
    }

    /** The agents stop one after another. The alert itself has no label {@code instance}. */
    @Test
    void an_alert_links_to_an_agent_that_is_up() throws IOException {
        String section = "/ui/manual/alerts.html#quoratenodeunreachable";
        List<String> links = List.of(
                "https://db1:18008" + section,
                "http://[fd00::2]:8008" + section,
                "http://other1:8008" + section,
                "http://prometheus:9090/alerts");
        for (int i = 0; i < links.size(); i++) {
            Map<String, ?> alert = Map.of(
                    "exp_labels", Map.of("cluster", "demo", "severity", "critical"),
                    "exp_annotations", Map.of("summary", "A node of demo is unreachable", "runbook_url", links.get(i)));
            expectedAlerts.add(
                    Map.of("eval_time", (i + 1) + "m", "alertname", UNREACHABLE, "exp_alerts", List.of(alert)));
        }

        runPromtool(
                "1m",
                Map.of(
                        "quorate_members{cluster='demo'}", "3+0x4",
                        "quorate_members_reachable{cluster='demo'}", "2+0x4",
                        "quorate_http_info{cluster='demo',instance='db1:18008',url='https://10.0.0.1:8008'}",
                                "1 1 stale",
                        "quorate_http_info{cluster='demo',instance='db2',url='http://[fd00::2]:8008'}", "_ _ 1 stale",
                        "quorate_http_info{cluster='a',instance='other1:8008',url='http://10.0.1.1:8008'}",
                                "1 1 1 1 stale"));
    }

    /** Expects that exactly these alerts have fired at any time so far. */
    private void expectSoFar(int second, String... alerts) {
        expect(second, "max_over_time(" + FIRING + "[1d])", alerts);
    }

    private void expect(int second, String firing, String... alerts) {
        expectSamples(
                second,
                "group by (alertname) (" + firing + ")",
                Stream.of(alerts).map(alert -> "{alertname=\"" + alert + "\"}").toList());
    }

    /** Expects data in every panel except the backup panels, because this cluster takes no backups. */
    private void expectPanels(int second, String cluster) throws IOException {
        for (String query : MonitoringFiles.queries()) {
            expectSamples(
                    second,
                    "group(" + query.replace("$cluster", cluster) + ")",
                    BACKUP_METRICS.matcher(query).find() ? List.of() : List.of("{}"));
        }
    }

    private void expectSamples(int second, String query, List<String> labels) {
        List<?> samples =
                labels.stream().map(each -> Map.of("labels", each, "value", 1)).toList();
        expectations.add(Map.of("expr", query, "eval_time", second + "s", "exp_samples", samples));
    }

    private void runPromtool(String interval, Map<String, String> series) throws IOException {
        List<?> input = series.entrySet().stream()
                .map(each -> Map.of("series", each.getKey(), "values", each.getValue()))
                .toList();
        Path file = directory.resolve("test.yml");
        new YAMLMapper()
                .writeValue(
                        file.toFile(),
                        Map.of(
                                "rule_files", List.of(MonitoringFiles.ALERTS.toString()),
                                "evaluation_interval", interval,
                                "tests",
                                        List.of(Map.of(
                                                "interval",
                                                interval,
                                                "input_series",
                                                input,
                                                "promql_expr_test",
                                                expectations,
                                                "alert_rule_test",
                                                expectedAlerts,
                                                "external_url",
                                                "http://prometheus:9090"))));

        ProgramRun run = ProgramRun.of(
                Map.of(), Duration.ofMinutes(2), List.of("env", "promtool", "test", "rules", file.toString()));

        assertThat(run.exitCode())
                .as("promtool (from the prometheus package): %s", run.output())
                .isZero();
    }
}
