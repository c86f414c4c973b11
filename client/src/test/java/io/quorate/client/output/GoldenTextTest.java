package io.quorate.client.output;

import io.quorate.client.AgentVersion;
import io.quorate.client.Decisions;
import io.quorate.client.Endpoint;
import io.quorate.client.NodeAnswer;
import io.quorate.client.NodeAnswers;
import io.quorate.client.Outcome;
import io.quorate.client.RecoveryPlans;
import io.quorate.client.SettingsVersions;
import io.quorate.client.Statuses;
import io.quorate.client.check.Check;
import io.quorate.client.check.CheckRunner;
import io.quorate.client.check.Finding;
import io.quorate.client.check.FindingText;
import io.quorate.client.check.Limits;
import io.quorate.client.check.PluginLine;
import io.quorate.client.cli.VersionText;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.model.AwaitedState;
import io.quorate.client.primary.PauseText;
import io.quorate.client.primary.SwitchoverText;
import io.quorate.client.recovery.RecoveryText;
import io.quorate.client.server.ReinitProgress;
import io.quorate.client.server.ReinitText;
import io.quorate.client.server.ReloadText;
import io.quorate.client.server.RestartText;
import io.quorate.client.settings.SettingsDifference;
import io.quorate.client.settings.SettingsDraft;
import io.quorate.client.settings.SettingsText;
import io.quorate.client.status.DecisionText;
import io.quorate.client.status.ExplanationText;
import io.quorate.client.status.HistoryText;
import io.quorate.client.status.LeaseText;
import io.quorate.client.status.WaitText;
import io.quorate.common.CloneOptions;
import io.quorate.common.status.PendingSettings;
import io.quorate.common.status.RollingRestartPlan;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DiscardedCommits;
import io.quorate.proto.v1.NodeExplanation;
import io.quorate.proto.v1.NodeState;
import io.quorate.proto.v1.NumberedDecision;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.PendingRestart;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.Promotion;
import io.quorate.proto.v1.SettingsVersion;
import io.quorate.proto.v1.StatusSource;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.VersionReply;
import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.junit.jupiter.api.Test;

class GoldenTextTest {
    private static final ClusterHistory EMPTY = ClusterHistory.newBuilder()
            .setCluster("demo")
            .setSource(StatusSource.STATUS_SOURCE_QUORUM)
            .build();

    private static Promotion.Builder promotion(long epoch, String holder) {
        return Promotion.newBuilder()
                .setEpoch(epoch)
                .setNumber(1)
                .setHolder(holder)
                .setTimeline((int) epoch + 1)
                .setParentTimeline((int) epoch)
                .setForkLsn(0x3000148L + epoch)
                .setReason("C4");
    }

    @Test
    void a_history_without_promotions_says_so() throws IOException {
        Golden.check("history-empty.txt", HistoryText.table(EMPTY, Style.PLAIN, TimeOfDay.clock(false)));
        Golden.check("history-empty.json", HistoryText.json(EMPTY, TimeOfDay.clock(true)));
    }

    @Test
    void a_history_with_a_loss_shows_how_much_was_lost() throws IOException {
        ClusterHistory history = EMPTY.toBuilder()
                .addPromotions(promotion(1, "n1").setReason("first primary of a new cluster"))
                .addPromotions(promotion(2, "n2").setReason("the lease of n1 expired"))
                .addPromotions(promotion(2, "n2").setNumber(2).setReason("restarted in place"))
                .addPromotions(promotion(3, "n3").setReason("alice@ops").setLostBytes(5_440))
                .addPromotions(promotion(4, "n1").setReason("failover to n1 by alice@ops"))
                .addPromotions(promotion(5, "n2").setReason("the lease of n1 expired"))
                .addPromotions(
                        promotion(6, "n3").setReason("the lease of n2 expired").setLostBytes(512))
                .addAllBeganAsync(Collections.nCopies(7, false))
                .addDiscarded(
                        discarded(5, "n2", 2, "/var/lib/quorate/data.moved-1").setComplete(true))
                .addDiscarded(discarded(5, "n3", 7, "/var/lib/quorate/data.moved-2"))
                .addDiscarded(discarded(6, "n1", 1, "/var/lib/quorate/state/postgres/divergent/3")
                        .setComplete(true)
                        .setUnconfirmed(true))
                .build();

        Golden.check("history-loss.txt", HistoryText.table(history, Style.PLAIN, TimeOfDay.clock(false)));
        Golden.check("history-loss.json", HistoryText.json(history, TimeOfDay.clock(true)));
    }

    private static DiscardedCommits.Builder discarded(long timeline, String node, long commits, String location) {
        return DiscardedCommits.newBuilder()
                .setTimeline(timeline)
                .setNode(node)
                .setCommits(commits)
                .setLocation(location);
    }

    @Test
    void decisions_are_shown_as_lines_or_explained_with_their_facts() throws IOException {
        DecisionText text = new DecisionText(
                Style.PLAIN, millis -> Instant.ofEpochMilli(millis).toString());
        List<NumberedDecision> decisions = Decisions.failover().getDecisionsList();

        Golden.check("events.txt", text.table(decisions));
        Golden.check("events-none.txt", text.table(List.of()));
        Golden.check("events.json", text.json(decisions));
        Golden.check("explain.txt", text.withFacts(decisions));
    }

    @Test
    void an_ineligible_node_is_shown_with_the_reasons() throws IOException {
        NodeExplanation explanation = NodeExplanation.newBuilder()
                .setNode("n3")
                .addReasons("n3 has priority 0: it is never chosen")
                .addReasons("the replay of n3 is paused: SELECT pg_wal_replay_resume() there")
                .build();

        Golden.check("explain-node.txt", ExplanationText.text(explanation));
        Golden.check("explain-node.json", ExplanationText.json(explanation));
    }

    @Test
    void the_lease_table_shows_the_timing_and_any_node_that_violates_it() throws IOException {
        ClusterStatus status = Statuses.healthy()
                .setMembers(
                        0,
                        Statuses.changeStatus(
                                Statuses.primary("n1"),
                                node -> node.setLeaseFigures(
                                        Statuses.figures().setLastRoundTripMs(4).setWorstRoundTripMs(61))))
                .setMembers(
                        1,
                        Statuses.changeStatus(
                                Statuses.standby("n2"),
                                node -> node.setLeaseFigures(Statuses.figures()
                                        .setWorstTrialMs(1_400)
                                        .setStopTimeMs(2_800)
                                        .setMarginMs(2_812)
                                        .setLeastDurationMs(6_812)
                                        .setNotElectable("its guard needs up to 2800 ms to end PostgreSQL"))))
                .setMembers(2, Statuses.witness("n3"))
                .build();

        Golden.check("lease.txt", LeaseText.table(status, Style.PLAIN));
        Golden.check("lease.json", LeaseText.json(status));
    }

    @Test
    void a_switchover_reports_its_phases_and_result() throws IOException {
        SwitchoverProgress phase = SwitchoverProgress.newBuilder()
                .setPhase("checkpoint")
                .setDetail("on n1")
                .setElapsedMs(123)
                .build();
        SwitchoverProgress done = SwitchoverProgress.newBuilder()
                .setFinished(true)
                .setSucceeded(true)
                .setPrimary("n2")
                .setEpoch(4)
                .setElapsedMs(740)
                .build();
        SwitchoverProgress failed = done.toBuilder()
                .setSucceeded(false)
                .setPrimary("n1")
                .setEpoch(3)
                .setDetail("n2 had not replayed the shutdown record within 10 s")
                .build();
        SwitchoverText real = new SwitchoverText("switchover", false);
        SwitchoverText dry = new SwitchoverText("failover", true);
        SwitchoverProgress checked =
                done.toBuilder().setDetail("n2, 0 bytes behind").build();

        String text = SwitchoverText.phase(phase) + "\n" + real.result(done) + real.result(failed) + dry.result(checked)
                + dry.result(failed);

        Golden.check("switchover.txt", text);
        Golden.check("switchover-done.json", real.json(done));
        Golden.check("switchover-failed.json", real.json(failed));
    }

    @Test
    void a_restart_reports_its_order_and_where_it_stopped() throws IOException {
        ClusterStatus status = Statuses.healthy().build();
        RestartText all =
                new RestartText(RollingRestartPlan.of(status, node -> true, false, PendingSettings.NONE), false);
        RestartText primary =
                new RestartText(RollingRestartPlan.of(status, "n1"::equals, true, PendingSettings.NONE), true);
        Optional<String> obstacle = Optional.of("it was stopped, and has not come back");
        String text = all.question("demo") + "\n" + all.possible() + primary.possible()
                + ProgressLine.of(1_230, "restarted", "n2 streams again") + "\n"
                + all.result(3, 4_210) + all.result(1, 12_100)
                + primary.result(0, 900)
                + new RestartText(RollingRestartPlan.of(status, node -> false, false, PendingSettings.NONE), false)
                        .result(0, 0);

        Golden.check("restart.txt", text);
        Golden.check(
                "restart.json",
                all.json(true, 0, Optional.empty(), 0)
                        + all.json(false, 3, Optional.empty(), 4_210)
                        + all.json(false, 1, obstacle, 12_100));
    }

    @Test
    void a_reload_reports_parameters_pending_restart() throws IOException {
        PendingRestart raised = PendingRestart.newBuilder()
                .setParameter("max_connections")
                .setRunning("100")
                .setConfigured("200")
                .build();
        List<ReloadText.Answer> answers = List.of(
                new ReloadText.Answer("n1", "", List.of(raised)),
                new ReloadText.Answer("n2", "", List.of(raised, raised)),
                new ReloadText.Answer("n3", "its agent does not answer: no answer in time", List.of()),
                new ReloadText.Answer("n4", "", List.of()));

        Golden.check("reload.txt", ReloadText.table(answers) + ReloadText.possible(List.of("n1", "n2")));
        Golden.check("reload.json", ReloadText.json(answers));
    }

    @Test
    void a_reinit_reports_its_progress_and_result() throws IOException {
        ClusterStatus cloning = Statuses.healthy()
                .setMembers(
                        1,
                        Statuses.changeStatus(
                                Statuses.standby("n2"),
                                node -> node.setState(NodeState.NODE_STATE_CLONING)
                                        .clearIncarnation()))
                .addProblems(Problem.newBuilder().setNode("n2").setWhat("cloning: clone: no space left on the disk"))
                .build();
        Optional<String> missing = ReinitProgress.missing(cloning, "n2", "00000000000000b1");
        ClusterStatus done = Statuses.healthy()
                .setMembers(
                        1,
                        Statuses.changeStatus(Statuses.standby("n2"), node -> node.setIncarnation("00000000000000b2")))
                .build();

        Golden.check(
                "reinit.txt",
                ReinitText.question("demo", "n2", new CloneOptions("n1", "", false)) + "\n" + ReinitText.possible("n2")
                        + ReinitText.result("n2", missing, 12_000)
                        + ReinitText.givenUp("n2", missing.orElseThrow(), 7_000)
                        + ReinitText.result("n2", ReinitProgress.missing(done, "n2", "00000000000000b2"), 500)
                        + ReinitText.result("n2", ReinitProgress.missing(done, "n2", "00000000000000b1"), 12_300));
        Golden.check("reinit.json", ReinitText.json("n2", false, missing, 12_000));
    }

    @Test
    void pause_and_resume_report_the_new_state() throws IOException {
        StringBuilder lines = new StringBuilder();
        StringBuilder json = new StringBuilder();
        for (PauseState.Kind kind : List.of(
                PauseState.Kind.KIND_PAUSED,
                PauseState.Kind.KIND_RESUMING,
                PauseState.Kind.KIND_RUNNING,
                PauseState.Kind.KIND_UNSPECIFIED)) {
            PauseState pause = PauseState.newBuilder().setKind(kind).build();
            lines.append(PauseText.line(pause));
            json.append(PauseText.json(pause));
        }

        Golden.check("pause.txt", lines.toString());
        Golden.check("pause.json", json.toString());
    }

    @Test
    void a_wait_reports_unmet_conditions_and_its_result() throws IOException {
        WaitText text = new WaitText(AwaitedState.parse("healthy"));
        Optional<ClusterStatus> healthy = Optional.of(Statuses.healthy().build());
        Optional<ClusterStatus> degraded = Optional.of(Statuses.degraded().build());
        List<String> missing = List.of("n1 does not admit clients yet", "n3 is unreachable");

        Golden.check(
                "wait.txt",
                WaitText.progress(1_250, missing)
                        + "\n" + text.result(healthy, List.of(), 3_210)
                        + text.result(degraded, missing, 60_012)
                        + text.result(Optional.empty(), List.of("no agent answers"), 60_012));
        Golden.check("wait.json", text.json(healthy, List.of(), 3_210) + text.json(Optional.empty(), missing, 60_012));
    }

    @Test
    void check_results_are_rendered_as_a_table_json_and_a_nagios_line() throws IOException {
        ClusterStatus status = Statuses.degraded().build();
        SortedMap<String, NodeAnswer> answers = NodeAnswers.healthy();
        answers.put("n3", new NodeAnswer(new Outcome.Unreached<>("Connection refused"), 0, 0));
        Limits limits = new Limits(List.of(Limits.Limit.parse("disk=50%")), List.of());
        List<Finding> findings =
                new CheckRunner(status, answers, limits, 0).run(List.of(Check.values()), Optional.empty());

        Golden.check("check.txt", FindingText.table(findings, Style.PLAIN));
        Golden.check("check.json", FindingText.json(findings));
        Golden.check("check-nagios.txt", PluginLine.of(findings));
    }

    @Test
    void versions_are_shown_for_every_agent_that_responded() throws IOException {
        List<AgentVersion> agents = List.of(
                new AgentVersion.Told(
                        new Endpoint("10.0.0.1", 7001),
                        VersionReply.newBuilder()
                                .setNode("n1")
                                .setAgentVersion("0.1.0")
                                .setPostgresVersion("15.12")
                                .setStateFormatVersion(1)
                                .build()),
                new AgentVersion.Silent(new Endpoint("10.0.0.2", 7001), "Connection refused"));

        Golden.check("version.txt", VersionText.table("0.1.0", agents));
        Golden.check("version.json", VersionText.json("0.1.0", agents));
        Golden.check("version-alone.txt", VersionText.table("0.1.0", List.of()));
    }

    @Test
    void a_quorum_recovery_reports_its_plan_remaining_steps_and_result() throws IOException {
        RecoveryText text = new RecoveryText(RecoveryPlans.withoutTwo());
        Optional<ClusterStatus> recovered = Optional.of(
                Statuses.healthy().setPrimary("n2").setEpoch(1_000_000_003).build());

        Golden.check(
                "recovery.txt",
                text.proposal()
                        + "\n" + String.join("\n", text.incompleteInstructions(List.of("n2"), List.of("n4", "n6")))
                        + "\n\n" + text.result(recovered, 7_400)
                        + text.result(Optional.empty(), 60_000));
        Golden.check("recovery-plan.json", text.json(false, Optional.empty(), Optional.empty()));
        Golden.check("recovery-done.json", text.json(true, recovered, Optional.of(7_400L)));
    }

    @Test
    void settings_show_the_current_version_each_servers_version_and_pending_restarts() throws IOException {
        SettingsText text = new SettingsText(
                Style.PLAIN, millis -> Instant.ofEpochMilli(millis).toString());
        SettingsVersion last = SettingsVersions.second();
        SortedMap<String, NodeAnswer> nodes = NodeAnswers.healthy();
        CheckNodeReply.Builder behind = NodeAnswers.reply("n1");
        behind.getServerBuilder()
                .setSettingsVersion(2)
                .addPendingRestarts(PendingRestart.newBuilder()
                        .setParameter("max_connections")
                        .setRunning("100")
                        .setConfigured("200"))
                .addPendingRestarts(PendingRestart.newBuilder()
                        .setParameter("max_wal_senders")
                        .setRunning("10")
                        .setConfigured("6")
                        .setPrimaryFirst(true));
        nodes.put("n1", NodeAnswers.answered(behind));
        nodes.put("n3", new NodeAnswer(new Outcome.Unreached<>("Connection refused"), 0, 0));
        nodes.put("n4", NodeAnswers.answered(NodeAnswers.witness("n4")));
        SettingsDifference difference = SettingsDifference.between(
                SettingsDraft.of(SettingsVersions.first()), SettingsDraft.of(SettingsVersions.second()));

        Golden.check(
                "settings.txt",
                text.show(last, nodes)
                        + "\n" + text.show(SettingsVersion.getDefaultInstance(), nodes)
                        + "\n" + text.history(SettingsVersions.history().getVersionsList())
                        + "\n" + text.changed(last, false, difference, nodes)
                        + "\n" + text.changed(last, true, difference, nodes));
        Golden.check("settings-show.json", text.showJson(last, nodes));
        Golden.check(
                "settings-history.json",
                text.historyJson(SettingsVersions.history().getVersionsList()));
        Golden.check(
                "settings-change.json",
                SettingsText.changedJson(last, false, difference, nodes)
                        + SettingsText.differenceJson(1, 2, difference));
    }
}
