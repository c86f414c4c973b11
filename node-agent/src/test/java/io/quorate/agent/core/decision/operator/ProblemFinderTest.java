package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.coordinator;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.ProblemCode;
import io.quorate.common.ProblemSeverity;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.PauseState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class ProblemFinderTest {

    @Test
    void a_healthy_cluster_has_no_problems() {
        assertThat(ProblemFinder.find(healthy().view(), coordinator())).isEmpty();
    }

    @Test
    void a_healthy_cluster_with_a_witness_has_no_problems() {
        TestCluster cluster = healthy()
                .without(C)
                .sync(TestCluster.established(B))
                .member("node-w", MemberKind.WITNESS, 0)
                .reports(StatusBuilder.witness("node-w"));

        assertThat(ProblemFinder.find(cluster.view(), coordinator())).isEmpty();
    }

    @Test
    void an_agent_that_does_not_coordinate_does_not_call_that_a_problem() {
        AnswerSource elsewhere = new AnswerSource(B, Optional.of(C), 3, false, false, Optional.empty());

        assertThat(ProblemFinder.find(healthy().view(), elsewhere)).isEmpty();
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("problems")
    void a_problem_is_found(TestCluster cluster, String what) {
        assertFound(ProblemFinder.find(cluster.view(), coordinator()), what);
    }

    static Stream<Arguments> problems() {
        return Stream.of(
                arguments(healthy().notBootstrapped(), "cluster: no primary: the cluster has not been initialized yet"),
                arguments(
                        healthy().withoutHolder(true),
                        "cluster: no primary: no node holds the lease since node-a released"),
                arguments(
                        healthy().withoutHolder(false),
                        "cluster: no primary: no node holds the lease since node-a stopped renewing"),
                arguments(healthy().silent(A), "cluster: no known primary: node-a holds the lease of epoch 7"),
                arguments(healthy().lease(B, 8), "cluster: no primary yet: node-b holds the lease of epoch 8"),
                arguments(healthy().pause(PauseState.Kind.PAUSED), "cluster: the cluster is paused by anna"),
                arguments(
                        healthy().pause(PauseState.Kind.RESUMING),
                        "cluster: the cluster is resuming: node-a has not armed"),
                arguments(healthy().silent(B).silent(C), "cluster: no standby could take over if node-a failed now"),
                arguments(healthy().without(C), "cluster: the cluster has an even number of voters: 2 voters"),
                arguments(
                        healthy().reports(standby().formats(1, 1)),
                        "cluster: the cluster still uses Raft log format 1, because the agent on node-b"),
                arguments(
                        healthy().systemNotRecorded().reports(standby().system(3)),
                        "cluster: the nodes have existing data directories with different system identifiers"),
                arguments(healthy().silent(B), "node-b: the agent has not reported its status for 9.0 s"),
                arguments(healthy().neverReported(B), "node-b: the agent has not reported its status yet"),
                arguments(
                        healthy().lease(B, 8),
                        "node-a: the node reports that it is primary, but it does not hold the lease"),
                arguments(
                        healthy().reports(standby().system(3)),
                        "node-b: the data directory belongs to another cluster: its system identifier is 3"),
                arguments(
                        healthy().reports(StatusBuilder.primary("node-a").guardDown()),
                        "node-a: the node holds the lease, but its guard is not running"),
                arguments(
                        healthy().reports(standby().state(NodeState.CLONING).operation("12 % of 3 GB")),
                        "node-b: does not stream: its state is cloning (12 % of 3 GB)"),
                arguments(
                        healthy().reports(standby().upstream("node-c")),
                        "node-b: the standby is streaming from node-c instead of the primary"),
                arguments(
                        healthy().reports(StatusBuilder.primary("node-a").position(5, 32L << 20)),
                        "node-b: the replication lag is 33544432 bytes"),
                arguments(healthy().reports(standby().replayPaused()), "node-b: WAL replay is paused"),
                arguments(healthy().reports(standby().replayDelay("1h")), "node-b: replays 1h late"),
                arguments(
                        healthy().reports(standby().notElectable("disk full")), "node-b: cannot take over: disk full"),
                arguments(healthy().reports(standby().problem("clock jumps")), "node-b: clock jumps"));
    }

    @Test
    void while_writes_wait_for_no_standby_none_could_take_over() {
        assertFound(
                ProblemFinder.find(healthy().sync(TestCluster.established()).view(), coordinator()),
                "cluster: no standby could take over if node-a failed now");
    }

    @Test
    void why_a_standby_cannot_take_over_is_reported_once() {
        StatusBuilder full = standby().notElectable("disk full").problem("disk full");

        assertThat(ProblemFinder.find(healthy().reports(full).view(), coordinator()))
                .filteredOn(finding -> finding.node().equals(Optional.of(B)))
                .extracting(Finding::what)
                .containsExactly("cannot take over: disk full");
    }

    @Test
    void a_switchover_that_has_just_begun_is_no_problem_and_one_that_does_not_end_is() {
        ClusterView view = healthy().pending(TestCluster.aToB(4)).view();

        assertThat(ProblemFinder.find(view, pendingFor(Duration.ofSeconds(3)))).isEmpty();
        assertFound(
                ProblemFinder.find(view, pendingFor(Duration.ofSeconds(31))),
                "cluster: switchover 4 to node-b has been pending for 31.0 s");
    }

    @Test
    void a_coordinator_without_a_majority_says_so() {
        AnswerSource source = new AnswerSource(C, Optional.of(C), 3, true, false, Optional.empty());

        assertFound(
                ProblemFinder.find(healthy().silent(A).silent(B).view(), source),
                "cluster: the coordinator node-c could not reach a majority");
    }

    @Test
    void a_node_that_knows_no_coordinator_says_so() {
        AnswerSource source = new AnswerSource(B, Optional.empty(), 3, false, false, Optional.empty());

        assertFound(
                ProblemFinder.find(healthy().view(), source),
                "cluster: no coordinator: node-b cannot reach a majority");
    }

    @Test
    void a_node_without_a_coordinator_does_not_advise_waiting_for_a_promotion_or_lease_expiry() {
        AnswerSource source = new AnswerSource(B, Optional.empty(), 3, false, false, Optional.empty());

        for (TestCluster cluster : List.of(healthy().silent(A), healthy().lease(B, 8))) {
            assertThat(ProblemFinder.find(cluster.view(), source))
                    .filteredOn(finding -> finding.severity() == ProblemSeverity.NO_PRIMARY)
                    .noneMatch(finding -> finding.remedy().startsWith("wait"))
                    .anyMatch(finding -> finding.code().equals(ProblemCode.PRIMARY_UNKNOWN.id())
                            && finding.what().contains("the last state that node-b received"));
        }
    }

    @Test
    void a_detach_that_waits_for_an_agent_names_it() {
        assertThat(remedyForDetach(healthy())).startsWith("wait until PostgreSQL on node-a has stopped");
        assertThat(remedyForDetach(healthy().silent(A))).startsWith("start the agent on node-a");
    }

    private static String remedyForDetach(TestCluster cluster) {
        ClusterRelease release = new ClusterRelease(A, new Epoch(1), "alice", false);
        ClusterState state =
                cluster.state().change().release(Optional.of(release)).build();
        return ProblemFinder.find(new ClusterView(state, cluster.statuses(), SeenStatus.FRESH), coordinator()).stream()
                .filter(finding -> finding.code().equals(ProblemCode.DETACHING.id()))
                .map(Finding::remedy)
                .findFirst()
                .orElseThrow();
    }

    private static void assertFound(List<Finding> findings, String expected) {
        assertThat(findings)
                .anySatisfy(finding -> assertThat(text(finding)).startsWith(expected))
                .allSatisfy(finding -> assertThat(finding.remedy()).isNotBlank());
    }

    private static String text(Finding finding) {
        return finding.node().map(Object::toString).orElse("cluster") + ": " + finding.what();
    }

    private static AnswerSource pendingFor(Duration duration) {
        return new AnswerSource(C, Optional.of(C), 3, true, true, Optional.of(duration));
    }

    private static StatusBuilder standby() {
        return StatusBuilder.standby("node-b", "node-a");
    }

    @Test
    void a_fenced_primary_is_not_described_as_waiting_for_its_promotion() {
        ClusterView view = TestCluster.healthy()
                .reports(StatusBuilder.unknown("node-a", NodeState.STOPPED))
                .view();

        Finding first = ProblemFinder.find(view, TestCluster.coordinator()).get(0);

        assertThat(first.what()).contains("node-a was the primary of epoch 7, but is fenced");
        assertThat(first.remedy()).doesNotContain("promotion");
    }
}
