package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.DiskWork;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.LatencyMeter;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.observation.Workload;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

final class DegradedNodeTest {
    private static final ClusterSettings ENABLED = ClusterSettings.DEFAULT.withDegradedSwitchover(true);

    private static final Workload DEFECTIVE = workload(DiskWork.Verdict.DEFECTIVE, 4, 20_000);

    @Test
    void a_primary_with_a_defective_disk_is_named_and_gives_way_without_a_switchover() {
        ClusterView view = disks(1000, 2, 3).view();
        assertThat(problem(view).node()).contains(A);
        assertThat(problem(view).what()).contains("WAL disk takes 1000 ms, compared with 2 ms");
        assertThat(problem(view).hint().commands()).containsExactly("clusterctl switchover --to node-b");
        assertThat(problem(view).remedy()).contains("an automatic failover follows");
        assertThat(DefectiveDisk.obstacle(view, A)).isEmpty();
        assertThat(DegradedSwitchover.target(view, A)).isEmpty();
    }

    @Test
    void saturated_disks_are_called_so_and_no_switchover_is_advised() {
        ClusterView view = disks(1000, 2, 3)
                .reports(measured(A, 1000, Map.of(), workload(DiskWork.Verdict.SATURATED, 500, 0)))
                .view();

        assertThat(problem(view).what()).contains("saturated with 500 operations");
        assertThat(problem(view).hint().commands()).isEmpty();
        assertThat(problem(view).remedy()).doesNotContain("switchover");
        assertThat(DefectiveDisk.obstacle(view, A)).isPresent();
    }

    @Test
    void the_operator_decides_without_evidence_of_a_defect() {
        Map.of(
                        "unknown how busy",
                        Workload.UNKNOWN,
                        "control group",
                        workload(DiskWork.Verdict.THROTTLED, 4, 0),
                        "not shown a defect",
                        workload(DiskWork.Verdict.INCONCLUSIVE, 4, 0))
                .forEach((reason, work) ->
                        assertManual(disks(1000, 2, 3).reports(measured(A, 1000, Map.of(), work)), reason));
    }

    @Test
    void the_operator_decides_if_no_standby_is_fast_in_itself() {
        assertManual(disks(4000, 600, 600), "no fast standby");
    }

    @Test
    void the_operator_decides_if_a_slow_standby_could_be_elected() {
        NodeId slow = new NodeId("node-d");
        TestCluster cluster =
                disks(1000, 2, 2).member(slow.name(), MemberKind.DATA, 10).reports(node(slow, 900, Map.of()));

        assertManual(cluster, "node-d could be elected");
        assertThat(DefectiveDisk.obstacle(
                        cluster.member(slow.name(), MemberKind.DATA, 0).view(), A))
                .isEmpty();
    }

    @Test
    void the_operator_decides_if_a_damaged_standby_could_be_elected() {
        TestCluster cluster = disks(1000, 2, 2).reports(withHealth(C, Fitness.UNKNOWN, HealthCondition.DATA_DAMAGED));

        assertManual(cluster, "node-c could be elected");
    }

    @Test
    void the_operator_decides_while_an_unfit_standby_is_synchronous() {
        Fitness unfit = Fitness.UNKNOWN.and(
                List.of(new Defect(Defect.Kind.VOLUME, "/mnt/ts", "", "/mnt/ts is empty", "mount /mnt/ts")));
        TestCluster cluster = disks(1000, 2, 2).reports(withHealth(C, unfit));

        assertManual(cluster, "node-c could be elected");
        assertThat(DefectiveDisk.obstacle(
                        cluster.sync(TestCluster.established(B)).view(), A))
                .isEmpty();
    }

    @Test
    void the_operator_decides_while_the_standbys_have_much_to_replay() {
        long end = 10L << 30;
        TestCluster cluster = disks(1000, 2, 2).reports(node(A, 1000, Map.of()).position(5, end));
        for (NodeId standby : List.of(B, C)) {
            cluster.reports(node(standby, 2, Map.of()).position(5, end).replayed(10_000));
        }

        assertManual(cluster, "MB to replay");
    }

    @Test
    void a_bad_link_does_not_move_the_primary_within_an_hour_of_a_failover_that_the_history_does_not_flag() {
        Optional<PortReport.GaveWay> earlier = Optional.of(new PortReport.GaveWay(new Epoch(6), Duration.ofMinutes(5)));
        TestCluster cluster = disks(2, 2, 2)
                .reports(node(A, 2, Map.of())
                        .ports(new PortReport(Set.of(B, C), Set.of(), true, false, 0, 0, Optional.empty(), earlier)))
                .reports(node(B, 2, Map.of(A, 400, C, 1)))
                .reports(node(C, 2, Map.of(A, 400, B, 1)));

        assertManual(cluster, "less than an hour ago");
    }

    @Test
    void a_logical_slot_prevents_the_failover_before_postgresql_17() {
        SlotReport.Slot slot = new SlotReport.Slot("changes", "app", "pgoutput", SlotReport.Status.PROTECTED, "");
        Optional<SlotReport> slots = Optional.of(new SlotReport(TestCluster.EPOCH, List.of(slot)));
        Function<String, TestCluster> on = version -> {
            TestCluster cluster = disks(1000, 2, 2);
            for (StatusBuilder status : List.of(node(A, 1000, Map.of()), node(B, 2, Map.of()), node(C, 2, Map.of()))) {
                cluster.reports(status.postgresVersion(version)
                        .remarks(status.build().remarks().withSlots(slots)));
            }
            return cluster;
        };

        assertManual(on.apply("16.9"), "logical slot changes");
        assertThat(DefectiveDisk.obstacle(on.apply("17.2").view(), A)).isEmpty();
    }

    @Test
    void a_link_moves_the_primary_only_if_its_traffic_is_known_to_be_small() {
        TestCluster cluster =
                disks(2, 2, 2).reports(node(B, 2, Map.of(A, 400, C, 1))).reports(node(C, 2, Map.of(A, 400, B, 1)));
        assertThat(DegradedSwitchover.target(cluster.view(), A)).contains(B);

        cluster.reports(measured(A, 2, Map.of(), Workload.UNKNOWN));
        assertManual(cluster, "its own traffic");

        cluster.reports(measured(A, 2, Map.of(), workload(DiskWork.Verdict.INCONCLUSIVE, 0, 1_200_000)));
        assertThat(DegradedSwitchover.target(cluster.view(), A)).isEmpty();
        assertThat(problem(cluster.view()).what()).contains("saturated with 1200 kB");
        assertThat(problem(cluster.view()).hint().commands()).isEmpty();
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

    private static Workload workload(DiskWork.Verdict verdict, int operations, long networkBytes) {
        return new Workload(
                Optional.of(new DiskWork(verdict, operations, 8192L * operations)),
                Optional.of(networkBytes),
                Optional.empty());
    }

    private static void assertManual(TestCluster cluster, String reason) {
        assertThat(DefectiveDisk.obstacle(cluster.view(), A)).isPresent();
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

    private static StatusBuilder withHealth(NodeId node, Fitness fitness, HealthCondition... conditions) {
        StatusBuilder status = node(node, 2, Map.of());
        Latencies latencies = status.build().remarks().health().orElseThrow().latencies();
        NodeStatus built = status.health(fitness, conditions).build();
        return status.remarks(
                built.withHealth(built.remarks().health().orElseThrow().withLatencies(latencies))
                        .remarks());
    }

    private static StatusBuilder measured(NodeId node, int flushMs, Map<NodeId, Latency> links) {
        return measured(node, flushMs, links, DEFECTIVE);
    }

    private static StatusBuilder measured(NodeId node, int flushMs, Map<NodeId, Latency> links, Workload workload) {
        HealthReport report = new HealthReport(true, List.of(), Optional.empty(), Optional.empty())
                .withLatencies(new Latencies(
                        Optional.of(steady(flushMs, 0)), Optional.empty(), links, Optional.empty(), workload));
        StatusBuilder status =
                node.equals(A) ? StatusBuilder.primary(node.name()) : StatusBuilder.standby(node.name(), "node-a");
        return status.ports(new PortReport(
                        Set.of(A, B, C), Set.of(), true, false, 0, 0, Optional.empty(), Optional.empty()))
                .remarks(status.build().withHealth(report).remarks());
    }
}
