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
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class SwitchoverPreflightTest {

    @Test
    void a_healthy_standby_may_take_over() {
        Preflight preflight = SwitchoverPreflight.check(healthy().view(), Optional.of(B));

        assertThat(preflight).isInstanceOfSatisfying(Preflight.Ready.class, ready -> {
            assertThat(ready.from()).contains(A);
            assertThat(ready.to()).isEqualTo(B);
            assertThat(ready.findings())
                    .containsExactly(
                            "node-a is the primary in epoch 7",
                            "node-b streams from node-a, 0 bytes behind, priority 50");
        });
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("refusals")
    void a_switchover_is_refused_with_its_reason(TestCluster cluster, String reason) {
        assertRefused(SwitchoverPreflight.check(cluster.view(), Optional.of(B)), reason);
    }

    static Stream<Arguments> refusals() {
        return Stream.of(
                arguments(healthy().notBootstrapped().member("node-b", MemberKind.DATA, 50), "has not been created"),
                arguments(healthy().withoutHolder(true), "there is no primary"),
                arguments(healthy().silent(A), "node-a holds the lease but is not known to be running as the primary"),
                arguments(
                        healthy().lease(C, 8), "node-c holds the lease but is not known to be running as the primary"),
                arguments(healthy().pause(PauseState.Kind.PAUSED), "paused"),
                arguments(healthy().pause(PauseState.Kind.RESUMING), "resuming"),
                arguments(healthy().pending(TestCluster.aToB(4)), "switchover 4 to node-b is still pending"),
                arguments(healthy().member("node-b", MemberKind.WITNESS, 50), "node-b is a witness"),
                arguments(healthy().silent(B), "node-b has not reported its status for 9.0 s"),
                arguments(healthy().neverReported(B), "node-b has not reported its status yet"),
                arguments(healthy().member("node-b", MemberKind.DATA, 0), "priority 0"),
                arguments(
                        healthy().reports(standby().state(NodeState.CATCHING_UP)),
                        "is not streaming: its state is catching up"),
                arguments(
                        healthy().reports(standby().upstream("node-c")),
                        "not streaming from the primary but from node-c"),
                arguments(healthy().reports(standby().replayPaused()), "WAL replay is paused on node-b"),
                arguments(healthy().reports(standby().replayDelay("1h")), "node-b replays 1h late"),
                arguments(healthy().reports(standby().notElectable("disk full")), "cannot take over: disk full"),
                arguments(healthy().reports(standby().system(3)), "node-b has system identifier 3"),
                arguments(
                        healthy().reports(standby().data(DataDirectory.UNFINISHED)),
                        "does not have a complete data directory"),
                arguments(healthy().reports(standby().noPosition()), "the replication lag of node-b is unknown"),
                arguments(healthy().reports(standby().position(3, 10_000)), "the replication lag of node-b is unknown"),
                arguments(far().reports(standby().position(5, 10)), "node-b has 31 MB to receive"));
    }

    @Test
    void an_obstacle_that_is_both_reported_and_observed_is_listed_once() {
        // This is the reason as an earlier version reports it; its code is derived from the text.
        StatusBuilder paused =
                standby().replayPaused().notElectable("has its replay paused: promoting it would stop the server");

        assertThat(SwitchoverPreflight.check(healthy().reports(paused).view(), Optional.of(B)))
                .isEqualTo(new Preflight.Refused(
                        List.of("WAL replay is paused on node-b: run SELECT pg_wal_replay_resume() on that node")));
    }

    @Test
    void the_primary_itself_is_no_target() {
        assertRefused(SwitchoverPreflight.check(healthy().view(), Optional.of(A)), "node-a is already the primary");
    }

    @Test
    void without_a_target_the_highest_priority_is_chosen() {
        TestCluster cluster = healthy().member("node-c", MemberKind.DATA, 60);

        assertChosen(cluster, C);
    }

    @Test
    void among_equal_priorities_the_one_that_lags_least_is_chosen() {
        TestCluster cluster = healthy().reports(standby().position(5, 9_000));

        assertChosen(cluster, C);
    }

    @Test
    void among_equals_the_name_decides() {
        assertChosen(healthy(), B);
    }

    @Test
    void a_standby_that_could_not_take_over_is_skipped() {
        assertChosen(healthy().silent(B), C);
    }

    @Test
    void when_no_standby_can_take_over_each_one_says_why() {
        Preflight preflight =
                SwitchoverPreflight.check(healthy().silent(B).neverReported(C).view(), Optional.empty());

        assertRefused(preflight, "node-b has not reported its status for");
        assertRefused(preflight, "node-c has not reported its status yet");
    }

    @Test
    void a_cluster_of_one_has_no_standby() {
        assertRefused(
                SwitchoverPreflight.check(healthy().without(B).without(C).view(), Optional.empty()),
                "the cluster has no standby");
    }

    private static void assertChosen(TestCluster cluster, NodeId expected) {
        assertThat(SwitchoverPreflight.check(cluster.view(), Optional.empty()))
                .isInstanceOfSatisfying(
                        Preflight.Ready.class, ready -> assertThat(ready.to()).isEqualTo(expected));
    }

    static void assertRefused(Preflight preflight, String reason) {
        assertThat(preflight)
                .isInstanceOfSatisfying(
                        Preflight.Refused.class,
                        refused -> assertThat(refused.reasons())
                                .anySatisfy(text -> assertThat(text).contains(reason)));
    }

    private static StatusBuilder standby() {
        return StatusBuilder.standby("node-b", "node-a");
    }

    private static TestCluster far() {
        return healthy().reports(StatusBuilder.primary("node-a").position(5, 32L << 20));
    }
}
