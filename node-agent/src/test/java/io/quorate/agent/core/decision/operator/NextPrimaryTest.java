package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Switchover;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class NextPrimaryTest {
    @Test
    void among_standbys_that_stream_priority_decides_and_then_the_name() {
        assertThat(NextPrimary.of(healthy().view(), B).wouldBeElected()).isTrue();
        assertThat(NextPrimary.of(
                                healthy().member("node-c", MemberKind.DATA, 60).view(), C)
                        .wouldBeElected())
                .isTrue();
    }

    @Test
    void with_async_the_only_standby_is_not_chosen_when_it_lacks_more_than_a_failover_may_give_up() {
        TestCluster cluster = healthy()
                .without(C)
                .async()
                .reports(StatusBuilder.primary("node-a").position(5, 2L << 30))
                .reports(StatusBuilder.standby("node-b", "node-a").position(5, 1L << 30));

        NextPrimary choice = NextPrimary.of(cluster.view(), B);

        assertThat(choice.wouldBeElected()).isFalse();
        assertThat(choice.reasons())
                .containsExactly(
                        "node-b has a replication lag of 1073741824 bytes, but max_lag_on_failover is 16777216 bytes");
    }

    @ParameterizedTest(name = "{2}")
    @MethodSource("others")
    void reports_why_a_node_would_not_be_chosen(TestCluster cluster, NodeId node, String reason) {
        NextPrimary choice = NextPrimary.of(cluster.view(), node);

        assertThat(choice.wouldBeElected()).isFalse();
        assertThat(choice.reasons()).anyMatch(text -> text.contains(reason), reason);
    }

    private static Switchover failoverTo(NodeId node) {
        return new Switchover(4, Switchover.Kind.FAILOVER, Optional.of(A), node, "anna");
    }

    @Test
    void the_operators_target_is_chosen_whatever_its_priority() {
        TestCluster cluster = healthy().member("node-c", MemberKind.DATA, 0).pending(failoverTo(C));

        assertThat(NextPrimary.of(cluster.view(), C).wouldBeElected()).isTrue();
    }

    @Test
    void before_the_first_primary_the_rules_for_choosing_it_apply() {
        TestCluster cluster = healthy().neverPrimary();
        assertThat(NextPrimary.of(cluster.view(), B).reasons())
                .singleElement()
                .asString()
                .startsWith("more than one node has existing data");

        cluster.reports(StatusBuilder.unknown("node-a", NodeState.STOPPED).data(DataDirectory.EMPTY))
                .reports(StatusBuilder.unknown("node-c", NodeState.STOPPED).data(DataDirectory.EMPTY));
        assertThat(NextPrimary.of(cluster.view(), B))
                .isEqualTo(new NextPrimary(true, List.of("node-b would be elected: the only node that brings data")));
        assertThat(NextPrimary.of(cluster.view(), C).wouldBeElected()).isFalse();
    }

    static Stream<Arguments> others() {
        StatusBuilder stopped =
                StatusBuilder.standby("node-b", "node-a").position(5, 1).state(NodeState.STOPPED);
        return Stream.of(
                arguments(healthy(), A, "node-a is the current primary"),
                arguments(healthy(), C, "node-b would be preferred: both nodes have priority 50"),
                arguments(healthy().member("node-c", MemberKind.DATA, 60), B, "it has priority 60"),
                arguments(healthy().member("node-b", MemberKind.DATA, 0), B, "priority 0 and is never elected"),
                arguments(healthy().member("node-b", MemberKind.WITNESS, 50), B, "is a witness"),
                arguments(healthy().silent(B), B, "has not reported its status for"),
                arguments(healthy().reports(stopped), B, "node-c would be preferred: it has more WAL"),
                arguments(healthy().pause(PauseState.Kind.PAUSED), B, "paused"),
                arguments(
                        healthy()
                                .member("node-b", MemberKind.DATA, 90)
                                .reports(StatusBuilder.primary("node-a").position(5, 32L << 20))
                                .reports(StatusBuilder.standby("node-c", "node-a")
                                        .position(5, 32L << 20)),
                        B,
                        "node-c would be preferred: it has more WAL than node-b"),
                arguments(healthy().pending(failoverTo(C)), B, "failover 4 to node-c is still pending"),
                arguments(
                        healthy().notEstablished(),
                        B,
                        "only node-a can be elected, because no epoch has been established"),
                arguments(healthy().sync(TestCluster.established()), B, "only node-a has every acknowledged write"),
                arguments(
                        healthy().silent(C),
                        B,
                        "needs promises from 2 of node-b, node-c, and the reachable standbys are: node-b"),
                arguments(
                        healthy().reports(StatusBuilder.unknown("node-b", NodeState.STARTING)),
                        B,
                        "its state is starting"),
                arguments(
                        healthy()
                                .reports(StatusBuilder.standby("node-b", "node-a")
                                        .position(9, 1)),
                        B,
                        "on timeline 9, which no promotion of this cluster created"));
    }
}
