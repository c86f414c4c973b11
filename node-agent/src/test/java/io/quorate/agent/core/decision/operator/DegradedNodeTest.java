package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.LatencyMeter;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

final class DegradedNodeTest {
    private static final ClusterSettings ENABLED = ClusterSettings.DEFAULT.withDegradedSwitchover(true);

    @Test
    void a_primary_with_a_slow_disk_is_named_and_hands_over() {
        ClusterView view = disks(1000, 2, 3).view();
        assertThat(problem(view).node()).contains(A);
        assertThat(problem(view).what()).contains("WAL disk takes 1000 ms, compared with 2 ms");
        assertThat(problem(view).hint().commands()).containsExactly("clusterctl switchover --to node-b");
        assertThat(DegradedSwitchover.target(view, A)).contains(B);
        assertThat(DegradedSwitchover.target(view, B)).isEmpty();
    }

    @Test
    void equal_small_and_unknown_delays_name_no_node() {
        for (TestCluster cluster : List.of(
                disks(1000, 700, 900),
                disks(60, 1, 1),
                disks(1000, 2, 2).neverReported(B).reports(StatusBuilder.standby("node-c", "node-a")))) {
            assertThat(DegradedProblems.find(cluster.view())).isEmpty();
        }
    }

    @Test
    void the_operator_decides_if_the_policy_is_off_or_the_cluster_is_paused() {
        assertManual(disks(1000, 2, 2).policy(ENABLED.withDegradedSwitchover(false)), "degraded_switchover is off");
        assertManual(disks(1000, 2, 2).pause(PauseState.Kind.PAUSED), "paused");
    }

    @Test
    void the_operator_decides_if_commits_would_wait_for_a_slow_standby() {
        assertManual(disks(1000, 2, 900), "too few fast");
        TestCluster two = disks(1000, 2, 2).member("node-c", MemberKind.WITNESS, 0);
        assertManual(two, "fewer copies");
        assertThat(problem(two.view()).hint().commands())
                .containsExactly(
                        "clusterctl switchover --to node-b", "clusterctl member set node-a --no-sync --few-standbys");
    }

    @Test
    void a_slow_standby_needs_a_command_only_if_commits_wait_for_it() {
        assertThat(problem(disks(2, 1000, 2).view()).hint().commands()).isEmpty();
        assertThat(problem(disks(2, 1000, 2)
                                .member("node-c", MemberKind.DATA, 0)
                                .view())
                        .hint()
                        .commands())
                .containsExactly("clusterctl member set node-b --no-sync --few-standbys");
        assertThat(SwitchoverPreflight.check(disks(2, 1000, 2).view(), Optional.empty()))
                .isInstanceOfSatisfying(
                        Preflight.Ready.class, ready -> assertThat(ready.to()).isEqualTo(C));
    }

    @Test
    void a_link_is_blamed_on_a_node_only_if_two_others_agree() {
        TestCluster cluster =
                disks(2, 2, 2).reports(node(B, 2, Map.of(A, 400, C, 1))).reports(node(C, 2, Map.of(A, 1, B, 1)));
        assertThat(DegradedProblems.find(cluster.view())).isEmpty();
        cluster.reports(node(C, 2, Map.of(A, 500, B, 1)), Duration.ofSeconds(3));
        assertThat(problem(cluster.view()).what()).contains("delayed by 400 ms");
        assertThat(DegradedSwitchover.target(cluster.view(), A)).contains(B);
    }

    @Test
    void a_delay_that_ended_three_seconds_ago_causes_no_switchover() {
        assertThat(DegradedSwitchover.isReasonOngoing(linksAfter(20, second -> true), A))
                .isTrue();
        ClusterView repaired = linksAfter(23, second -> second < 20);
        assertThat(problem(repaired).node()).contains(A);
        assertThat(DegradedSwitchover.isReasonOngoing(repaired, A)).isFalse();
        assertThat(DegradedSwitchover.isReasonOngoing(disks(1000, 2, 3).view(), A))
                .isTrue();
    }

    @Test
    void a_network_delay_has_ended_as_soon_as_one_voter_no_longer_measures_it() {
        TestCluster cluster = disks(2, 2, 2)
                .reports(node(B, 2, Map.of(A, 400, C, 1)))
                .reports(measured(C, 2, Map.of(A, steady(500, 50).withRecentMs(0), B, steady(1, 0))));
        assertThat(DegradedSwitchover.target(cluster.view(), A)).contains(B);
        assertThat(DegradedSwitchover.isReasonOngoing(cluster.view(), A)).isFalse();
    }

    @Test
    void a_flapping_link_keeps_its_target_and_causes_the_switchover_after_its_next_outage() {
        IntPredicate isDown = second -> second % 6 < 3;
        for (int seconds = 24; seconds < 30; seconds++) {
            assertThat(DegradedSwitchover.target(linksAfter(seconds, isDown), A))
                    .contains(B);
        }
        assertThat(DegradedSwitchover.isReasonOngoing(linksAfter(29, isDown), A))
                .isTrue();
    }

    @Test
    void a_coordinator_that_hears_a_majority_does_not_report_a_lost_quorum() {
        AnswerSource unconfirmed = new AnswerSource(B, Optional.of(B), 1, true, false, Optional.empty());
        assertThat(ProblemFinder.find(TestCluster.healthy().view(), unconfirmed))
                .extracting(Finding::code)
                .containsExactly("raft_log_slow");
    }

    /** Sends a report to the primary in each second, which times out in the selected seconds. */
    private static ClusterView linksAfter(int seconds, IntPredicate fails) {
        LatencyMeter meter = LatencyMeter.ofLink();
        for (int second = 0; second < seconds; second++) {
            long begin = TimeUnit.SECONDS.toNanos(second);
            meter.begin(begin);
            meter.end(begin + TimeUnit.MILLISECONDS.toNanos(fails.test(second) ? 1000 : 1), !fails.test(second));
        }
        Latency toPrimary = meter.read(TimeUnit.SECONDS.toNanos(seconds)).orElseThrow();
        TestCluster cluster = disks(2, 2, 2)
                .reports(measured(B, 2, Map.of(A, toPrimary, C, steady(1, 0))))
                .reports(measured(C, 2, Map.of(A, toPrimary, B, steady(1, 0))));
        return cluster.view();
    }

    private static Latency steady(int millis, int latePercent) {
        return new Latency(millis, millis, millis, millis, latePercent);
    }

    private static void assertManual(TestCluster cluster, String reason) {
        assertThat(DegradedSwitchover.target(cluster.view(), A)).isEmpty();
        assertThat(problem(cluster.view()).remedy()).contains(reason, "clusterctl switchover");
    }

    private static Finding problem(ClusterView view) {
        return ProblemFinder.find(view, TestCluster.coordinator()).stream()
                .filter(each -> each.code().equals("node_degraded"))
                .findFirst()
                .orElseThrow();
    }

    private static TestCluster disks(int a, int b, int c) {
        return TestCluster.healthy()
                .policy(ENABLED)
                .reports(node(A, a, Map.of()))
                .reports(node(B, b, Map.of()))
                .reports(node(C, c, Map.of()));
    }

    private static StatusBuilder node(NodeId node, int flushMs, Map<NodeId, Integer> delays) {
        Map<NodeId, Latency> links = new TreeMap<>();
        delays.forEach((to, millis) -> links.put(to, steady(millis, millis / 10)));
        return measured(node, flushMs, links);
    }

    private static StatusBuilder measured(NodeId node, int flushMs, Map<NodeId, Latency> links) {
        HealthReport report = new HealthReport(true, List.of(), Optional.empty(), Optional.empty())
                .withLatencies(
                        new Latencies(Optional.of(steady(flushMs, 0)), Optional.empty(), links, Optional.empty()));
        StatusBuilder status =
                node.equals(A) ? StatusBuilder.primary(node.name()) : StatusBuilder.standby(node.name(), "node-a");
        return status.remarks(status.build().withHealth(report).remarks());
    }
}
