package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.config.PolicyAssignments;
import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.Cascade;
import io.quorate.agent.core.decision.operator.Loss.Outcome;
import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.statemachine.QuorumRecovery;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the decisions that depend on sites. The primary node-a and node-b are in west, and node-c is in east. */
final class SitesTest {
    private final TestCluster cluster = TestCluster.healthy();

    SitesTest() {
        Map.of(A, "west", B, "west", C, "east")
                .forEach((node, site) -> change(Member.Change.of(node).withSite(site)));
        cluster.sync(TestCluster.established(C));
    }

    @Test
    void commits_wait_for_the_other_site_and_the_policy_decides_what_happens_without_it() {
        assertThat(select(B, C)).containsExactly(C);
        assertThat(select(B)).containsExactly(B);

        policy(Map.of("acknowledgements", "2"));
        assertThat(select(B, C)).containsExactly(B, C);

        policy(Map.of("synchronous_site", "any"));
        assertThat(select(B, C)).containsExactly(B, C);

        policy(Map.of("synchronous_site", "require_remote", "durability", "strict"));
        assertThat(select(B)).isEmpty();
        assertThat(new SiteSelection(cluster.sync(TestCluster.established(B, C)).state(), A).forbidden())
                .containsExactly(B);
    }

    @ParameterizedTest
    @CsvSource({
        "synchronous_site, require_remote, requires durability=strict",
        "synchronous_site, other, invalid value \"other\" for synchronous_site",
        "failback_after, 10min, requires a preferred_site",
        "preferred_site, West End, invalid value \"West End\" for preferred_site"
    })
    void an_impossible_policy_is_refused(String name, String value, String message) {
        assertThatThrownBy(() -> policy(Map.of(name, value))).hasMessageContaining(message);
    }

    @Test
    void the_prediction_follows_the_recorded_standbys() {
        assertThat(loss(A).outcome()).isEqualTo(Outcome.FAILS_OVER);
        assertThat(loss(C).outcome()).isEqualTo(Outcome.CONTINUES);
        assertThat(loss(A, B).outcome()).isEqualTo(Outcome.NO_QUORUM);
        assertThat(loss(A, B).mayLoseWrites()).isFalse();
        assertThat(problems()).isEmpty();

        cluster.sync(TestCluster.established(B, C));
        assertThat(loss(A, B).mayLoseWrites()).isTrue();
        assertThat(problems()).containsExactly("no_remote_standby");
    }

    @Test
    void no_failover_is_promised_in_a_pause_or_if_the_only_synchronous_standby_cannot_be_elected() {
        change(Member.Change.of(C).withPriority(0));
        assertThat(loss(A).outcome()).isEqualTo(Outcome.UNCERTAIN);

        cluster.pause(PauseState.Kind.PAUSED);
        assertThat(loss(A).outcome()).isEqualTo(Outcome.NEEDS_OPERATOR);
    }

    @Test
    void the_preferred_site_and_then_the_site_of_the_primary_outrank_the_priority() {
        change(Member.Change.of(C).withPriority(90));
        assertThat(Candidacy.of(cluster.view()).choice().chosen().map(Promise::node))
                .contains(B);

        change(Member.Change.of(C).withPriority(10));
        policy(Map.of("preferred_site", "east"));
        assertThat(Candidacy.of(cluster.view()).choice().chosen().map(Promise::node))
                .contains(C);
    }

    @Test
    void a_failback_undoes_a_failover_but_not_a_switchover() {
        policy(Map.of("preferred_site", "east", "failback_after", "1min"));
        cluster.reports(DiskSwitchoverTest.standby("node-c"));
        long epoch = cluster.state().lastEpoch().number();
        long timeline = cluster.state().primary().orElseThrow().timeline().number();
        String failover = LegacyText.leaseExpiredReason("node-c");
        cluster.promoted(C, epoch, timeline).promoted(A, epoch, timeline, failover);
        assertThat(Failback.target(cluster.view(), A)).contains(C);
        cluster.promoted(
                A, epoch, timeline, LegacyText.switchoverReason("node-c", "node-a") + " by quorate-agent stop");
        assertThat(Failback.target(cluster.view(), A)).contains(C);

        cluster.promoted(B, epoch, timeline, LegacyText.switchoverReason("node-a", "node-b"))
                .promoted(A, epoch, timeline, failover);
        assertThat(Failback.target(cluster.view(), A)).isEmpty();
    }

    @Test
    void a_standby_cascades_unless_commits_or_a_logical_slot_need_it_at_the_primary() {
        change(Member.Change.of(B).withUpstream("node-c"));
        assertThat(new Cascade(cluster.view(), B).upstream()).contains(C);

        SlotReport.Slot slot = new SlotReport.Slot("changes", "app", "pgoutput", SlotReport.Status.PROTECTED, "");
        cluster.reports(StatusBuilder.standby("node-c", "node-a")
                .remarks(Remarks.NONE.withSlots(
                        Optional.of(new SlotReport(cluster.state().lastEpoch(), List.of(slot))))));
        assertThat(new Cascade(cluster.view(), B).upstream()).isEmpty();
        assertThat(SiteProblems.find(cluster.view()).map(Finding::what))
                .singleElement()
                .asString()
                .contains("could not take over the logical slot changes");

        policy(Map.of("acknowledgements", "2"));
        assertThat(new Cascade(cluster.view(), B).obstacle(C))
                .contains("commits need this node as a synchronous standby");
    }

    @Test
    void an_electable_standby_stays_synchronous_if_its_upstream_cannot_be_elected() {
        change(Member.Change.of(B).withSite("east").withUpstream("node-c"));
        change(Member.Change.of(C).withPriority(0));

        assertThat(new Cascade(cluster.view(), B).upstream()).isEmpty();
    }

    @Test
    void the_last_remote_standby_is_protected_if_the_policy_requires_it() {
        policy(Map.of("synchronous_site", "require_remote", "durability", "strict"));

        assertThat(MemberPreflight.check(cluster.view(), Member.Change.of(C).withMaintenance(true)))
                .isPresent();
        assertThat(ReinitPreflight.check(cluster.view(), C, false)).isNotEmpty();
    }

    @Test
    void after_a_quorum_recovery_no_node_is_elected_while_a_replica_may_have_more_wal() {
        Member replica = new Member(
                new NodeId("r1"),
                MemberKind.DATA,
                "r1:1",
                "r1:2",
                "r1:3",
                0,
                1,
                false,
                false,
                0,
                new Placement("", Optional.empty(), false),
                Optional.empty());
        ClusterState recovered = QuorumRecovery.recovered(
                ClusterStates.healthy()
                        .change()
                        .members(cluster.with(replica).state().members().values())
                        .build(),
                Set.of(A, C),
                Map.of(),
                "ops");

        Candidacy candidacy = Candidacy.of(new ClusterView(recovered, cluster.statuses(), SeenStatus.FRESH));

        assertThat(candidacy.obstacles().get(B))
                .anyMatch(obstacle -> obstacle.what().contains("non-voting replica r1"));
    }

    private void change(Member.Change change) {
        cluster.with(change.appliedTo(requireNonNull(cluster.state().members().get(change.node()))));
    }

    private void policy(Map<String, String> values) {
        cluster.policy(PolicyAssignments.apply(ClusterSettings.DEFAULT, values));
    }

    private Set<NodeId> select(NodeId... available) {
        return new SiteSelection(cluster.state(), A).select(List.of(available));
    }

    @Test
    void a_voter_whose_raft_log_is_behind_does_not_count_toward_a_majority() {
        TestCluster three = TestCluster.healthy();
        assertThat(Loss.of(three.view(), "", Set.of(C)).map(Loss::outcome)).contains(Loss.Outcome.CONTINUES);

        three.reports(StatusBuilder.standby("node-b", "node-a")
                .remarks(Remarks.of(List.of(ProblemCode.RAFT_LOG_BEHIND.remark("behind")))));

        assertThat(Loss.of(three.view(), "", Set.of(C)).map(Loss::outcome)).contains(Loss.Outcome.NO_QUORUM);
    }

    private Loss loss(NodeId... nodes) {
        return Loss.of(cluster.view(), "", Set.of(nodes)).orElseThrow();
    }

    private Stream<String> problems() {
        return SiteProblems.find(cluster.view()).map(Finding::code);
    }
}
