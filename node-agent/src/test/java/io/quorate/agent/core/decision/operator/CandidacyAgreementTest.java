package io.quorate.agent.core.decision.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.assertj.core.api.AbstractBooleanAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that all components agree on which node could become the next primary. Each property is tested on thousands of
 * random clusters, against what the coordinator and the state machine actually do ({@link PrimaryChangeSimulation}). The seed in a
 * failure message reproduces the cluster.
 */
@Tag("lengthy")
final class CandidacyAgreementTest {
    private static final int CLUSTERS = 3000;

    private static void always(LongConsumer claim) {
        LongStream.range(0, CLUSTERS).forEach(claim);
    }

    private static ClusterView view(long seed) {
        return new RandomCluster(seed).view();
    }

    private static PrimaryChangeSimulation end(long seed) {
        return new PrimaryChangeSimulation(new RandomCluster(seed));
    }

    private static AbstractBooleanAssert<?> assertThatIn(
            long seed, boolean isTrue, Object found, PrimaryChangeSimulation end) {
        return assertThat(isTrue)
                .as(() -> "cluster " + seed + ": predicted " + found + "; actual outcome " + end.explanation() + "; "
                        + view(seed));
    }

    private static void assertExplained(long seed, ClusterView view, PrimaryChangeSimulation end) {
        Optional<NodeId> next = end.granted();
        view.state().members().keySet().forEach(node -> {
            NextPrimary answer = NextPrimary.of(view, node);
            assertThatIn(seed, answer.wouldBeElected(), node + " " + answer, end)
                    .isEqualTo(next.equals(Optional.of(node)));
            assertThat(answer.reasons()).isNotEmpty().doesNotHaveDuplicates();
        });
    }

    @Test
    void explain_names_exactly_the_node_that_gets_the_lease_when_the_primary_fails() {
        always(seed -> assertExplained(seed, view(seed), end(seed).failPrimary()));
    }

    @Test
    void during_an_election_explain_names_exactly_the_node_that_gets_the_lease() {
        always(seed -> {
            PrimaryChangeSimulation end = end(seed).failPrimary();
            assertExplained(seed, end.view(), end);
        });
    }

    @Test
    void the_status_says_that_no_standby_could_take_over_exactly_when_none_gets_the_lease() {
        always(seed -> {
            ClusterView now = view(seed);
            if (now.primary().isEmpty() || now.state().pause().blocksLeaseChanges()) {
                return;
            }
            boolean isReported = ProblemFinder.find(now, TestCluster.coordinator()).stream()
                    .anyMatch(problem -> problem.what().startsWith("no standby could take over"));
            PrimaryChangeSimulation end = end(seed).failPrimary();
            assertThatIn(seed, isReported, "", end).isEqualTo(end.granted().isEmpty());
        });
    }

    @Test
    void a_target_accepted_by_a_switchover_dry_run_gets_the_lease() {
        always(seed -> {
            ClusterView now = view(seed);
            boolean isAnyNodeReady = false;
            for (NodeId node : now.state().members().keySet()) {
                if (SwitchoverPreflight.check(now, Optional.of(node)) instanceof Preflight.Ready) {
                    isAnyNodeReady = true;
                    PrimaryChangeSimulation end = end(seed);
                    boolean isDone = end.begin(Switchover.Kind.SWITCHOVER, node)
                            && end.handOverTo(node).granted().equals(Optional.of(node));
                    assertThatIn(seed, isDone, node, end).isTrue();
                }
            }
            Preflight best = SwitchoverPreflight.check(now, Optional.empty());
            assertThatIn(seed, best instanceof Preflight.Ready, best, end(seed)).isEqualTo(isAnyNodeReady);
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
                PrimaryChangeSimulation end = end(seed).afterAllServersCameUp();
                boolean isDone = end.begin(Switchover.Kind.FAILOVER, node)
                        && end.failPrimary().granted().equals(Optional.of(node));
                assertThatIn(seed, answer instanceof Preflight.Ready, node + " " + answer, end)
                        .isEqualTo(isDone);
            }
        });
    }

    @Test
    void a_holder_whose_server_crashed_releases_the_lease_only_if_another_node_gets_it() {
        always(seed -> {
            PrimaryChangeSimulation end = end(seed).whereNothingMoreArrives();
            if (end.releasesLeaseAfterCrash()) {
                assertThatIn(seed, end.granted().isPresent(), "", end).isTrue();
            }
        });
    }
}
