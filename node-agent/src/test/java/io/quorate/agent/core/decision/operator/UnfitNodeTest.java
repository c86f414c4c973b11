package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the consequences of a defect. Node-a is the primary, and node-b has the highest priority. */
final class UnfitNodeTest {
    private static final Defect LIBRARY =
            new Defect(Defect.Kind.LIBRARY, "$libdir/ip4r", "app", "ip4r is not installed", "install ip4r");
    private static final Fitness FIT = new Fitness(true, List.of(), Set.of(), Map.of());
    private static final Fitness LACKS = FIT.and(List.of(LIBRARY));
    private static final Fitness REFUTES = new Fitness(true, List.of(), Set.of(LIBRARY.key()), Map.of());
    private static final Fitness NO_VOLUME =
            FIT.and(List.of(new Defect(Defect.Kind.VOLUME, "/mnt/ts", "", "/mnt/ts is empty", "mount /mnt/ts")));

    @Test
    void an_unfit_standby_is_reported_with_the_cause_and_the_repair() {
        assertThat(problems(cluster(REFUTES, LACKS, REFUTES))).singleElement().satisfies(problem -> {
            assertThat(problem.node()).contains(B);
            assertThat(problem.code()).isEqualTo("unfit_library");
            assertThat(problem.severity().severity()).isEqualTo("warning");
            assertThat(problem.what()).endsWith("ip4r is not installed");
            assertThat(problem.remedy()).isEqualTo("install ip4r");
        });
    }

    @Test
    void an_unfit_standby_replaces_the_only_synchronous_standby_during_its_restart() {
        TestCluster cluster = cluster(REFUTES, LACKS, REFUTES).sync(TestCluster.established(C));
        assertThat(RestartPreflight.check(cluster.view(), C, false, false)).isEmpty();

        assertThat(RestartPreflight.check(cluster.silent(B).view(), C, false, false))
                .singleElement()
                .asString()
                .startsWith("writes would block");
    }

    @Test
    void a_defect_that_all_nodes_share_is_reported_once_and_changes_nothing() {
        TestCluster cluster = cluster(LACKS, LACKS, LACKS);

        assertThat(problems(cluster)).singleElement().satisfies(problem -> {
            assertThat(problem.node()).isEmpty();
            assertThat(problem.what()).isEqualTo("on node-a, node-b, node-c, ip4r is not installed");
        });
        assertUnchanged(cluster);
        assertThat(loss(cluster, A).outcome()).isEqualTo(Loss.Outcome.FAILS_OVER);
        assertThat(loss(cluster, B).outcome()).isEqualTo(Loss.Outcome.CONTINUES);
    }

    @Test
    void a_defect_of_the_primary_that_another_node_lacks_is_critical_but_changes_no_ranking() {
        TestCluster cluster = cluster(LACKS, LACKS, REFUTES);

        assertThat(problems(cluster)).singleElement().satisfies(problem -> {
            assertThat(problem.node()).contains(A);
            assertThat(problem.severity().severity()).isEqualTo("critical");
            assertThat(problem.hint().commands()).containsExactly("clusterctl switchover --to node-c");
        });
        assertUnchanged(cluster);
        assertThat(loss(cluster, C).outcome()).isEqualTo(Loss.Outcome.NEEDS_OPERATOR);
        assertThat(loss(cluster, A).outcome()).isEqualTo(Loss.Outcome.UNCERTAIN);
    }

    @Test
    void an_unknown_fitness_changes_nothing() {
        assertUnchanged(cluster(FIT, Fitness.UNKNOWN, FIT));
        assertUnchanged(cluster(Fitness.UNKNOWN, LACKS, Fitness.UNKNOWN));
        // The primary has not visited the database since the function was created.
        assertUnchanged(cluster(FIT, LACKS, FIT));
    }

    @Test
    void a_switchover_to_an_unfit_standby_must_be_accepted() {
        ClusterView view = cluster(REFUTES, LACKS, REFUTES).view();

        assertThat(OperationConflicts.checkSwitchover(view, Optional.of(B)))
                .isEqualTo(
                        new Preflight.Refused(
                                List.of(
                                        "node-b cannot serve all its data: ip4r is not installed; install ip4r (--accept-unfit overrides this)")));
        assertThat(target(OperationConflicts.checkSwitchover(view, Optional.empty())))
                .isEqualTo(C);
        assertThat(target(OperationConflicts.checkSwitchoverToUnfit(view, Optional.of(B))))
                .isEqualTo(B);
    }

    @Test
    void a_node_stop_and_a_full_disk_hand_over_to_an_unfit_standby_only_if_no_fit_one_exists() {
        StatusBuilder full = StatusBuilder.primary("node-a").health(REFUTES, HealthCondition.VOLUME_FULL);
        ClusterView oneFit = cluster(REFUTES, LACKS, REFUTES).reports(full).view();
        ClusterView noneFit = cluster(REFUTES, LACKS, LACKS).reports(full).view();

        assertThat(SlotProtection.successorOnStop(oneFit)).contains(C);
        assertThat(DiskSwitchover.target(oneFit, A)).contains(C);
        assertThat(target(SwitchoverPreflight.checkAutomatic(noneFit, Optional.empty())))
                .isEqualTo(B);
        assertThat(DiskSwitchover.target(noneFit, A)).contains(B);
        assertThat(SwitchoverPreflight.check(noneFit, Optional.empty())).isInstanceOf(Preflight.Refused.class);
    }

    @Test
    void an_election_passes_over_an_unfit_standby_with_more_wal_once_it_is_not_synchronous() {
        assertThat(elected(election(12_000, 11_000).sync(TestCluster.established(C))))
                .contains(C);
        assertThat(elected(election(11_000, 11_000))).contains(C);
    }

    @Test
    void an_unfit_standby_is_elected_if_no_fit_one_is_known_to_have_every_commit() {
        assertThat(elected(election(12_000, 11_000))).contains(B);
        assertThat(elected(election(12_000, 11_000).async())).contains(B);
        assertThat(elected(election(12_000, 11_000).silent(C).sync(TestCluster.established(B))))
                .contains(B);
    }

    @Test
    void a_former_primary_that_alone_lacks_a_volume_is_elected_only_if_it_is_needed() {
        assertThat(elected(afterOutage(FIT))).contains(B);

        assertThat(elected(afterOutage(NO_VOLUME))).contains(A);
        assertThat(elected(afterOutage(FIT).async())).contains(A);
        assertThat(elected(afterOutage(FIT).neverReported(C))).contains(A);
    }

    @Test
    void the_prediction_of_a_loss_does_not_count_on_an_unfit_standby() {
        TestCluster cluster = cluster(REFUTES, LACKS, REFUTES);
        assertThat(loss(cluster, A).outcome()).isEqualTo(Loss.Outcome.UNCERTAIN);

        Loss withoutIt = loss(cluster.sync(TestCluster.established(C)), A);
        assertThat(withoutIt.outcome()).isEqualTo(Loss.Outcome.FAILS_OVER);
        assertThat(withoutIt.detail()).isEqualTo("node-c takes over");

        assertThat(loss(cluster(REFUTES, LACKS, LACKS), A).outcome()).isEqualTo(Loss.Outcome.NEEDS_OPERATOR);
    }

    @Test
    void a_property_that_postgresql_does_not_record_is_compared_with_the_primary() {
        TestCluster cluster = cluster(on("x86_64"), on("aarch64"), Fitness.UNKNOWN);

        assertThat(problems(cluster)).singleElement().satisfies(problem -> {
            assertThat(problem.code()).isEqualTo("unfit_architecture");
            assertThat(problem.what()).contains("aarch64 here and x86_64 on the primary");
        });
        assertThat(Unfitness.in(cluster.view()).isLessFit(B)).isTrue();
        assertThat(Unfitness.in(cluster.view()).isLessFit(C)).isFalse();
        assertUnchanged(cluster(Fitness.UNKNOWN, on("aarch64"), on("x86_64")));
    }

    @Test
    void a_new_sort_order_that_all_nodes_share_is_critical() {
        Fitness stale = FIT.and(List.of(new Defect(Defect.Kind.COLLATION, "de_DE", "app", "it is stale", "REINDEX")));

        assertThat(problems(cluster(stale, stale, stale)))
                .singleElement()
                .satisfies(problem -> assertThat(problem.severity().severity()).isEqualTo("critical"));
        assertUnchanged(cluster(stale, stale, stale));
    }

    @Test
    void only_an_operator_switches_over_to_a_node_that_would_give_wrong_data() {
        TestCluster cluster = cluster(FIT, FIT, FIT)
                .reports(excluded(StatusBuilder.standby("node-b", "node-a")))
                .silent(C);

        assertThat(SwitchoverPreflight.checkAutomatic(cluster.view(), Optional.empty()))
                .isInstanceOf(Preflight.Refused.class);
        assertThat(OperationConflicts.checkSwitchover(cluster.view(), Optional.of(B)))
                .isInstanceOf(Preflight.Refused.class);
        assertThat(target(SwitchoverPreflight.checkAcceptingUnfit(cluster.view(), Optional.of(B))))
                .isEqualTo(B);
        assertThat(problems(cluster))
                .singleElement()
                .satisfies(problem -> assertThat(problem.hint().commands())
                        .containsExactly("clusterctl switchover --to node-b --accept-unfit"));
    }

    @Test
    void the_promise_of_a_node_that_would_give_wrong_data_counts_but_does_not_elect_it() {
        assertThat(elected(election(0, 11_000).reports(excluded(promised("node-b", 11_000)))))
                .contains(C);

        TestCluster ahead = election(0, 11_000).reports(excluded(promised("node-b", 12_000)));
        assertThat(elected(ahead)).isEmpty();
        assertThat(ProblemFinder.find(ahead.view(), TestCluster.coordinator()).stream()
                        .flatMap(problem -> problem.hint().commands().stream())
                        .filter(command -> command.contains("--to")))
                .containsExactly("clusterctl failover --to node-b");
        assertThat(target(FailoverPreflight.check(ahead.view(), B))).isEqualTo(B);
    }

    private static StatusBuilder excluded(StatusBuilder status) {
        return status.notElectable(ProblemCode.UNFIT_EXCLUDED.remark("would give wrong data"));
    }

    private static void assertUnchanged(TestCluster cluster) {
        assertThat(Unfitness.in(cluster.view()).isLessFit(B)).isFalse();
        assertThat(target(SwitchoverPreflight.check(cluster.view(), Optional.empty())))
                .isEqualTo(B);
        assertThat(elected(cluster)).contains(B);
    }

    private static Fitness on(String architecture) {
        return new Fitness(
                true,
                List.of(),
                Set.of(),
                Map.of(new Defect.Key(Defect.Kind.ARCHITECTURE, "architecture"), architecture));
    }

    private static TestCluster cluster(Fitness ofA, Fitness ofB, Fitness ofC) {
        return TestCluster.healthy()
                .member("node-b", MemberKind.DATA, 90)
                .reports(StatusBuilder.primary("node-a").health(ofA))
                .reports(StatusBuilder.standby("node-b", "node-a").health(ofB))
                .reports(StatusBuilder.standby("node-c", "node-a").health(ofC));
    }

    /** Only the failed primary has refuted the defect of node-b. */
    private static TestCluster election(long lsnOfB, long lsnOfC) {
        return cluster(REFUTES, LACKS, FIT)
                .withoutHolder(false)
                .silent(A)
                .reports(promised("node-b", lsnOfB).health(LACKS))
                .reports(promised("node-c", lsnOfC).health(FIT));
    }

    /** All nodes have restarted, and the former primary has the most WAL but an empty disk. */
    private static TestCluster afterOutage(Fitness ofStandbys) {
        return cluster(FIT, FIT, FIT)
                .withoutHolder(false)
                .reports(promised("node-a", 12_000).health(NO_VOLUME))
                .reports(promised("node-b", 11_000).health(ofStandbys))
                .reports(promised("node-c", 11_000).health(ofStandbys));
    }

    private static StatusBuilder promised(String node, long lsn) {
        WalPosition position = new WalPosition(new Timeline(5), new Lsn(lsn));
        return StatusBuilder.standby(node, "node-a")
                .position(5, lsn)
                .cut(new ElectionPromise(TestCluster.EPOCH, position, StatusBuilder.INCARNATION));
    }

    private static Optional<NodeId> elected(TestCluster cluster) {
        return Candidacy.of(cluster.view()).choice().chosen().map(Promise::node);
    }

    private static NodeId target(Preflight preflight) {
        return ((Preflight.Ready) preflight).to();
    }

    private static Loss loss(TestCluster cluster, NodeId node) {
        return Loss.of(cluster.view(), "", Set.of(node)).orElseThrow();
    }

    private static List<Finding> problems(TestCluster cluster) {
        return ProblemFinder.find(cluster.view(), TestCluster.coordinator()).stream()
                .filter(problem -> ProblemCode.of(problem.code()).isUnfitness())
                .toList();
    }
}
