package io.quorate.agent.decision.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.assertj.core.api.AbstractBooleanAssert;
import org.junit.jupiter.api.Test;

/**
 * Checks that all components agree on which node could become the next primary. Each property is tested on thousands of
 * random clusters, against what the coordinator and the state machine actually do ({@link EndOfPrimacy}). The seed in a
 * failure message reproduces the cluster.
 */
final class CandidacyAgreementTest {
    private static final int CLUSTERS = 3000;

    private static void always(LongConsumer claim) {
        LongStream.range(0, CLUSTERS).forEach(claim);
    }

    private static ClusterView view(long seed) {
        return new RandomCluster(seed).view();
    }

    private static EndOfPrimacy end(long seed) {
        return new EndOfPrimacy(new RandomCluster(seed));
    }

    private static AbstractBooleanAssert<?> assertThatIn(long seed, boolean isSo, Object found, EndOfPrimacy end) {
        return assertThat(isSo)
                .as(() -> "cluster " + seed + ": predicted " + found + "; actual outcome " + end.told() + "; " + view(seed));
    }

    private static void assertExplained(long seed, ClusterView view, EndOfPrimacy end) {
        Optional<NodeId> next = end.granted();
        view.state().members().keySet().forEach(node -> {
            NextPrimary answer = NextPrimary.of(view, node);
            assertThatIn(seed, answer.isIt(), node + " " + answer, end).isEqualTo(next.equals(Optional.of(node)));
            assertThat(answer.reasons()).isNotEmpty().doesNotHaveDuplicates();
        });
    }

    @Test
    void explain_names_the_one_who_gets_the_lease_when_the_primary_is_lost_and_nobody_else() {
        always(seed -> assertExplained(seed, view(seed), end(seed).byLoss()));
    }

    @Test
    void in_a_vacancy_explain_names_the_one_who_gets_the_lease_and_nobody_else() {
        always(seed -> {
            EndOfPrimacy end = end(seed).byLoss();
            assertExplained(seed, end.view(), end);
        });
    }

    @Test
    void the_status_says_that_no_standby_could_take_over_exactly_when_none_gets_the_lease() {
        always(seed -> {
            ClusterView now = view(seed);
            if (now.primary().isEmpty() || now.state().pause().holdsDecisions()) {
                return;
            }
            boolean isTold = ProblemFinder.find(now, TestCluster.coordinator()).stream()
                    .anyMatch(problem -> problem.what().startsWith("no standby could take over"));
            EndOfPrimacy end = end(seed).byLoss();
            assertThatIn(seed, isTold, "", end).isEqualTo(end.granted().isEmpty());
        });
    }

    @Test
    void whom_a_dry_run_of_a_switchover_accepts_gets_the_lease_when_the_primary_hands_over() {
        always(seed -> {
            ClusterView now = view(seed);
            boolean isAnybodyReady = false;
            for (NodeId node : now.state().members().keySet()) {
                if (SwitchoverPreflight.check(now, Optional.of(node)) instanceof Preflight.Ready) {
                    isAnybodyReady = true;
                    EndOfPrimacy end = end(seed);
                    boolean isDone = end.isBegun(Switchover.Kind.SWITCHOVER, node)
                            && end.byHandOver(node).granted().equals(Optional.of(node));
                    assertThatIn(seed, isDone, node, end).isTrue();
                }
            }
            Preflight best = SwitchoverPreflight.check(now, Optional.empty());
            assertThatIn(seed, best instanceof Preflight.Ready, best, end(seed)).isEqualTo(isAnybodyReady);
            if (best instanceof Preflight.Ready ready) {
                assertThat(SwitchoverPreflight.check(now, Optional.of(ready.to())))
                        .isInstanceOf(Preflight.Ready.class);
            }
        });
    }

    @Test
    void a_dry_run_of_a_failover_accepts_exactly_those_who_get_the_lease_once_their_servers_are_up() {
        always(seed -> {
            ClusterView now = view(seed);
            boolean isHealthy = now.fresh(RandomCluster.HOLDER)
                    .map(NodeStatus::role)
                    .filter(NodeRole.PRIMARY::equals)
                    .isPresent();
            for (NodeId node : now.state().members().keySet()) {
                if (isHealthy || node.equals(RandomCluster.HOLDER)) {
                    continue;
                }
                Preflight answer = FailoverPreflight.check(now, node);
                EndOfPrimacy end = end(seed).afterAllServersCameUp();
                boolean isDone = end.isBegun(Switchover.Kind.FAILOVER, node)
                        && end.byLoss().granted().equals(Optional.of(node));
                assertThatIn(seed, answer instanceof Preflight.Ready, node + " " + answer, end)
                        .isEqualTo(isDone);
            }
        });
    }

    @Test
    void a_holder_whose_server_died_gives_the_lease_back_only_when_another_gets_it() {
        always(seed -> {
            EndOfPrimacy end = end(seed).whereNothingMoreArrives();
            if (end.isGivenBack()) {
                assertThatIn(seed, end.granted().isPresent(), "", end).isTrue();
            }
        });
    }
}
